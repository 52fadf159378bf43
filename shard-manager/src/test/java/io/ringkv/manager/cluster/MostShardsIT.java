package io.ringkv.manager.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.Await;
import io.ringkv.common.limit.Limits;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.rpc.BootstrapRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.DigestAt;
import io.ringkv.rpc.GetShardMapRequest;
import io.ringkv.rpc.GetStatusRequest;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ManagerGrpc;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ShardMap;
import io.ringkv.rpc.ShardRecord;
import io.ringkv.rpc.support.HostPort;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every message that grows with the shards fits, with the most shards and replicas that bootstrap allows. */
@Tag("system")
class MostShardsIT {

    private static final int SHARDS = ClusterSettings.MAX_FIRST_SHARDS;
    private static final int SERVERS = Limits.MAX_REPLICATION_FACTOR;
    private static final String LONGEST_FAILURE = "x".repeat(500);

    @Test
    void placesTheShardsTakesTheHeartbeatsAndReportsTheStatus(@TempDir Path directory) {
        try (ManagerGroup managers = new ManagerGroup(directory, 1)) {
            var unused = ManagerGrpc.newBlockingStub(managers.channels()
                            .to(HostPort.parse(managers.addresses().get(0))))
                    .bootstrap(BootstrapRequest.newBuilder()
                            .addAllManagerAddresses(managers.addresses())
                            .setSettings(io.ringkv.rpc.ClusterSettings.newBuilder()
                                    .setExpectedServers(SERVERS)
                                    .setShards(SHARDS)
                                    .setReplicationFactor(SERVERS))
                            .build());
            List<FakeServer> servers = IntStream.rangeClosed(1, SERVERS)
                    .mapToObj(number -> FakeServer.of(managers, number))
                    .toList();
            servers.forEach(server -> server.register(0));
            Await.until("placed", () -> {
                servers.forEach(FakeServer::heartbeat);
                return map(managers).getShardsCount() == SHARDS;
            });

            List<ShardRecord> shards = map(managers).getShardsList();
            assertThat(shards.get(0).getReplicasCount()).isEqualTo(SERVERS);
            // A manager that a long pause has deposed forgets the heartbeats.
            AtomicReference<ClusterStatus> last = new AtomicReference<>();
            Await.until("all replicas are reported", () -> {
                last.set(statusAfterHeartbeats(managers, servers, shards));
                return replicas(Objects.requireNonNull(last.get()))
                                .filter(ReplicaStatus::getReported)
                                .count()
                        == (long) SHARDS * SERVERS;
            });
            ClusterStatus status = Objects.requireNonNull(last.get());

            assertThat(status.getSerializedSize())
                    .isBetween(Limits.MAX_FRAME_BYTES, Limits.MAX_CLUSTER_MESSAGE_BYTES / 2);
            assertThat(replicas(status).map(ReplicaStatus::getFailure).distinct())
                    .containsExactlyInAnyOrder("", LONGEST_FAILURE, "see the server's log");
        }
    }

    private static ClusterStatus statusAfterHeartbeats(
            ManagerGroup managers, List<FakeServer> servers, List<ShardRecord> shards) {
        for (FakeServer server : servers) {
            String failure = server == servers.get(0) ? LONGEST_FAILURE : "";
            shards.forEach(shard -> server.replicas().put(shard.getShard(), report(shard, failure)));
            assertThat(server.heartbeat().hasRefusal()).isFalse();
            server.replicas().clear();
        }
        return managers.cluster(0).getStatus(GetStatusRequest.getDefaultInstance());
    }

    private static Stream<ReplicaStatus> replicas(ClusterStatus status) {
        return status.getShardsList().stream().flatMap(shard -> shard.getReplicasList().stream());
    }

    private static ShardMap map(ManagerGroup managers) {
        return managers.cluster(0)
                .getShardMap(GetShardMapRequest.getDefaultInstance())
                .getShardMap();
    }

    private static ReplicaReport report(ShardRecord shard, String failure) {
        DigestAt digest = DigestAt.newBuilder()
                .setIndex(1L << 40)
                .setDigest(ByteString.copyFrom(new byte[16]))
                .build();
        return ReplicaReport.newBuilder()
                .setShard(shard.getShard())
                .setGroupId(shard.getGroupId())
                .setIncarnation(shard.getIncarnation())
                .setLedgerState(LedgerState.LEDGER_STATE_MEMBER)
                .setLifeCycle("RUNNING")
                .setRole("FOLLOWER")
                .setAppliedIndex(digest.getIndex())
                .setCommitIndex(digest.getIndex())
                .setStateDigest(digest)
                .setMarkDigest(digest)
                .setFailure(failure)
                .build();
    }
}

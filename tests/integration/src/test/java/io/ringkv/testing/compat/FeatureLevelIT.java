package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.AttendReply;
import io.ringkv.rpc.AttendRequest;
import io.ringkv.rpc.CoordinationGrpc;
import io.ringkv.rpc.DigestAt;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A new cluster runs at the highest feature level, and its managers compare their states. */
final class FeatureLevelIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Test
    void aNewClusterReachesTheHighestLevelAndComparesItsManagers(@TempDir Path directory) {
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1).withDirectory(directory))) {
            String endpoints = " --endpoints " + cluster.endpoints();
            Commands.awaitOutput("status" + endpoints, "Features  level " + FeatureLevel.HIGHEST + "\n");
            EmbeddedCluster.await(
                    PATIENCE,
                    () -> cluster.server("s1").replicas().reports().stream()
                            .map(ReplicaReport::getLevel)
                            .allMatch(level -> level == FeatureLevel.HIGHEST),
                    () -> cluster.server("s1").replicas().reports().toString());
            assertThat(directory.resolve("s1/identity")).content().contains("format: " + FeatureLevel.HIGHEST);
            Commands.awaitOutput("doctor" + endpoints, "compared with the leader's: 2; none differs");

            // The test speaks for a follower that it has stopped.
            String name = cluster.runningManagers().stream()
                    .filter(other -> !other.equals(cluster.managerLeader()))
                    .findFirst()
                    .orElseThrow();
            ManagerRecord follower = cluster.manager(name).self();
            cluster.stop(name);
            AttendRequest.Builder heartbeat = AttendRequest.newBuilder()
                    .setManager(ShardMapMessages.toMessage(follower))
                    .setPrepared(true);
            assertThat(attend(cluster, heartbeat.build()).getRefusal().getCode())
                    .as("a manager of the first release")
                    .isEqualTo(ErrorCode.SAFETY_REFUSED.number());

            heartbeat.setLevelHighest(FeatureLevel.HIGHEST);
            EmbeddedCluster.await(
                    PATIENCE,
                    () -> {
                        heartbeat.setStateDigest(wrongDigest(cluster));
                        AttendReply unused = attend(cluster, heartbeat.build());
                        return Commands.run("status" + endpoints)
                                .output()
                                .contains("manager " + follower.label() + " has a different state");
                    },
                    () -> Commands.run("status" + endpoints).output());
        }
    }

    private static DigestAt wrongDigest(EmbeddedCluster cluster) {
        List<ManagerStatus> managers =
                cluster.client().blocking().status(LongTimeouts.READ).getManagersList();
        return DigestAt.newBuilder()
                .setIndex(managers.stream()
                        .mapToLong(ManagerStatus::getComparedIndex)
                        .max()
                        .orElse(0))
                .setDigest(ByteString.copyFromUtf8("wrong"))
                .build();
    }

    /** Sends a heartbeat to the running managers, one of which leads. */
    private static AttendReply attend(EmbeddedCluster cluster, AttendRequest request) {
        AttendReply reply = AttendReply.getDefaultInstance();
        try (EventLoops loops = EventLoops.start(1, "test-loop")) {
            for (String name : cluster.runningManagers()) {
                HostPort address = HostPort.parse(cluster.manager(name).self().peerAddress());
                ManagedChannel channel = Channels.open(address, loops, loops.group());
                try {
                    reply = CoordinationGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(60, TimeUnit.SECONDS)
                            .attend(request);
                } finally {
                    channel.shutdownNow();
                }
            }
        }
        return reply;
    }
}

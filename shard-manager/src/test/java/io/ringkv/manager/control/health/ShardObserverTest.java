package io.ringkv.manager.control.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.operation.LeaderObservation;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.FollowerReport;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.ReplicaReport;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ShardObserverTest {
    private static final long COMMITTED = 100_000;

    private final ManagedShard shard = new Clusters.Log()
            .placed(Clusters.bootstrapRecord(3, 1, 3))
            .state()
            .shards()
            .values()
            .iterator()
            .next();
    private final HeartbeatCache heartbeats = new HeartbeatCache();
    private final ServerId leader = shard.record().voters().get(0);
    private final ServerId follower = shard.record().voters().get(1);
    private long sequence;

    /**
     * Guards against: Raft counts a snapshot as received before it is loaded, and the replica that it shall replace is
     * deleted.
     */
    @Test
    void aReplicaWithoutStateLacksEverything() {
        reports(
                leader,
                ReplicaReport.newBuilder()
                        .setLeaderReady(true)
                        .setTerm(1)
                        .setCommitIndex(COMMITTED)
                        .addVoters(leader.value())
                        .addFollowers(FollowerReport.newBuilder()
                                .setServerId(follower.value())
                                .setMatchIndex(COMMITTED - 5)));

        reports(follower, ReplicaReport.newBuilder());
        assertThat(lacks()).isEqualTo(COMMITTED);

        reports(follower, ReplicaReport.newBuilder().setAppliedIndex(COMMITTED - 50));
        assertThat(lacks()).isEqualTo(5);
    }

    private long lacks() {
        LeaderObservation seen = Objects.requireNonNull(
                new ShardObserver(heartbeats, server -> true, (voter, of) -> true).leader(shard));
        return Objects.requireNonNull(seen.followers().get(follower)).behindEntries();
    }

    private void reports(ServerId server, ReplicaReport.Builder report) {
        sequence++;
        HeartbeatCache.Reception unused = heartbeats.receive(
                server,
                HeartbeatRequest.newBuilder()
                        .setBootId(1)
                        .setSequence(sequence)
                        .addReplicas(report.setShard(1)
                                .setLifeCycle("RUNNING")
                                .setGroupId(IdMessages.toBytes(shard.record().group())))
                        .build());
    }
}

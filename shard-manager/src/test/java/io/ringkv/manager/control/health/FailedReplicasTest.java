package io.ringkv.manager.control.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.FollowerReport;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailedReplicasTest {
    private static final long DOWN_MILLIS = 60_000;
    private static final long TIMEOUT_MILLIS = 150_000;
    private static final long VOTING_MILLIS = 600_000;

    private final ManagedShard shard = List.copyOf(new Clusters.Log()
                    .placed(Clusters.bootstrapRecord(3, 1, 3))
                    .state()
                    .shards()
                    .values())
            .get(0);
    private final ServerId voter = shard.record().voters().get(0);
    private final HeartbeatCache heartbeats = new HeartbeatCache();
    private boolean isHeard = true;
    private final FailedReplicas failed = new FailedReplicas(heartbeats, server -> isHeard, DOWN_MILLIS);
    private String lifeCycle = "WAITING";
    private long sequence;

    @Test
    void countsOneThatHasFailedForLong() {
        report("no space left");
        assertThat(failedAt(0)).isFalse();
        assertThat(failedAt(TIMEOUT_MILLIS - 1)).isFalse();
        assertThat(failedAt(TIMEOUT_MILLIS)).isTrue();

        report("");
        assertThat(failedAt(TIMEOUT_MILLIS + 1)).isFalse();
    }

    @Test
    void countsOneThatFailsAgainAndAgain() {
        for (long at = 0; at < TIMEOUT_MILLIS; at += 10_000) {
            report("closed by itself");
            assertThat(failedAt(at)).isFalse();
            report("");
            assertThat(failedAt(at + 5_000)).isFalse();
        }
        report("closed by itself");
        assertThat(failedAt(TIMEOUT_MILLIS)).isTrue();

        report("");
        assertThat(failedAt(2 * TIMEOUT_MILLIS)).isFalse();
        report("closed by itself");
        assertThat(failedAt(2 * TIMEOUT_MILLIS + 1)).as("it was well for long").isFalse();
    }

    /** Its state has failed, but the shard can count on its vote and its log. */
    @Test
    void waitsLongerForAReplicaThatStillVotes() {
        lifeCycle = "RUNNING";
        report("an entry cannot be applied");
        assertThat(failedAt(0)).isFalse();
        assertThat(failedAt(VOTING_MILLIS - 1)).isFalse();
        assertThat(failedAt(VOTING_MILLIS)).isTrue();
    }

    /**
     * Guards against: a firewall lets its heartbeats to the manager pass, and the shard has a replica less
     * indefinitely.
     */
    @Test
    void countsOneThatGivesItsLeaderNoAnswer() {
        ServerId leader = shard.record().voters().get(1);
        report("");
        lead(leader, 59_999);
        assertThat(failedAt(0)).isFalse();
        lead(leader, 60_000);
        assertThat(failedAt(1)).isFalse();
        assertThat(failedAt(VOTING_MILLIS)).isFalse();
        assertThat(failedAt(VOTING_MILLIS + 1)).isTrue();

        lead(leader, 0);
        assertThat(failedAt(VOTING_MILLIS + 2)).isFalse();
    }

    /** A silent server is judged by its silence, and lost files are rebuilt by another rule. */
    @Test
    void leavesOthersToTheirOwnRules() {
        report("no space left");
        assertThat(failedAt(0)).isFalse();
        isHeard = false;
        assertThat(failedAt(TIMEOUT_MILLIS)).isFalse();

        isHeard = true;
        report("damaged", LedgerState.LEDGER_STATE_LOST);
        assertThat(failedAt(3 * TIMEOUT_MILLIS)).isFalse();
        assertThat(failedAt(5 * TIMEOUT_MILLIS)).isFalse();
    }

    private boolean failedAt(long nowMillis) {
        failed.tick(List.of(shard), nowMillis);
        return failed.of(shard).contains(voter);
    }

    /** Another server leads, which has had no answer from the voter for a time. */
    private void lead(ServerId leader, long silentMillis) {
        receive(
                leader,
                ReplicaReport.newBuilder()
                        .setLeaderReady(true)
                        .setTerm(5)
                        .addFollowers(FollowerReport.newBuilder()
                                .setServerId(voter.value())
                                .setSilentMillis(silentMillis)));
    }

    private void report(String failure) {
        report(failure, LedgerState.LEDGER_STATE_MEMBER);
    }

    private void report(String failure, LedgerState state) {
        receive(
                voter,
                ReplicaReport.newBuilder()
                        .setLedgerState(state)
                        .setLifeCycle(lifeCycle)
                        .setFailure(failure));
    }

    private void receive(ServerId server, ReplicaReport.Builder report) {
        HeartbeatCache.Reception unused = heartbeats.receive(
                server,
                HeartbeatRequest.newBuilder()
                        .setServerId(server.value())
                        .setBootId(1)
                        .setSequence(++sequence)
                        .addReplicas(report.setGroupId(
                                IdMessages.toBytes(shard.record().group())))
                        .build());
    }
}

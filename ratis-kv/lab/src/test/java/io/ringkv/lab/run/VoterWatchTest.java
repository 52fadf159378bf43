package io.ringkv.lab.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.Replica;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ShardStatus;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each rule is seen broken, and what only looks so is not. The replica of s3 moves to s4; all happens in term 5. */
final class VoterWatchTest {
    private static final List<Long> BEFORE = List.of(1L, 2L, 3L);
    private static final List<Long> BOTH = List.of(1L, 2L, 3L, 4L);
    private static final List<Long> AFTER = List.of(1L, 2L, 4L);

    private final VoterWatch watch = new VoterWatch();
    private long nowNanos;

    @BeforeEach
    void seeTheShardAtRest() {
        assertThat(lasting(shard(BEFORE, BEFORE, 10))).isEmpty();
    }

    @Test
    void aMoveByTheRulesBreaksNone() {
        assertThat(lasting(shard(BEFORE, BOTH, 20), moveAt("ADD"))).isEmpty();
        assertThat(lasting(shard(BOTH, BOTH, 20), moveAt("FENCE_REMOVE"))).isEmpty();
        assertThat(lasting(shard(BOTH, AFTER, 30), moveAt("REMOVE"))).isEmpty();
        assertThat(lasting(shard(AFTER, AFTER, 30))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"UNDO_FENCE", "UNDO_SETTLE"})
    void whatIsBeingUndoneMayHaveBeenDone(String step) {
        assertThat(lasting(shard(BEFORE, BOTH, 20), moveAt(step))).isEmpty();
    }

    @Test
    void seesAnAdditionAfterItWasUndone() {
        String breach = "its voters changed from [s1, s2, s3] to [s1, s2, s3, s4], which no operation requested";

        assertThat(lasting(shard(BEFORE, BOTH, 20), moveAt("CLEAN"))).containsExactly(breach);
        assertThat(lasting(shard(BEFORE, BOTH, 20))).containsExactly(breach);
    }

    @Test
    void seesTwoChangesAtOnce() {
        assertThat(lasting(shard(BEFORE, AFTER, 20), moveAt("ADD")))
                .containsExactly(
                        "its voters changed from [s1, s2, s3] to [s1, s2, s4], more than one change at a time");
    }

    @Test
    void aDeposedLeaderMayReportFormerVoters() {
        assertThat(lasting(shard(AFTER, BEFORE, 10))).isEmpty();
        assertThat(lasting(shard(AFTER, AFTER, 30))).isEmpty();
        assertThat(lasting(shard(AFTER, BOTH, 20))).isEmpty();
    }

    @Test
    void aDeposedManagerMayBeBehindForAMoment() {
        assertThat(once(shard(BEFORE, AFTER, 30))).isEmpty();
        assertThat(lasting(shard(AFTER, AFTER, 30))).isEmpty();
    }

    @Test
    void seesAVoterThatHasDeletedItsReplicaButNotOneThatHasLostIt() {
        ShardStatus.Builder shard = shard(BEFORE, BEFORE, 10);
        shard.getReplicasBuilder(1).setLedgerState(LedgerState.LEDGER_STATE_LOST);
        shard.getReplicasBuilder(2).setLedgerState(LedgerState.LEDGER_STATE_REMOVED);

        assertThat(lasting(shard)).containsExactly("s3 is a voter but has deleted its replica");
    }

    @Test
    void seesANewReplicaThatHasForgottenItsTerm() {
        assertThat(once(returning(LedgerState.LEDGER_STATE_PREPARED, 5))).isEmpty();
        assertThat(once(returning(LedgerState.LEDGER_STATE_PREPARED, 0)))
                .as("not open yet")
                .isEmpty();
        assertThat(once(returning(LedgerState.LEDGER_STATE_MEMBER, 4)))
                .as("the former one")
                .isEmpty();
        assertThat(once(returning(LedgerState.LEDGER_STATE_PREPARED, 4)))
                .containsExactly("s3 was a voter in term 5, and its new replica would obey a leader of term 4");
    }

    private static ShardStatus.Builder returning(LedgerState state, long term) {
        return shard(AFTER, AFTER, 30)
                .setJoining(ReplicaStatus.newBuilder()
                        .setServerId(3)
                        .setLedgerState(state)
                        .setTerm(term));
    }

    private List<String> once(ShardStatus.Builder shard, OperationStatus... operations) {
        return watch.see(shard.build(), List.of(operations), server -> "s" + server, nowNanos);
    }

    private List<String> lasting(ShardStatus.Builder shard, OperationStatus... operations) {
        List<String> unused = once(shard, operations);
        nowNanos += TimeUnit.SECONDS.toNanos(2);
        return once(shard, operations);
    }

    private static OperationStatus moveAt(String step) {
        return OperationStatus.newBuilder()
                .setShard(1)
                .setSource(3)
                .setTarget(4)
                .setStep(step)
                .build();
    }

    private static ShardStatus.Builder shard(List<Long> published, List<Long> committed, long index) {
        ShardStatus.Builder shard = ShardStatus.newBuilder()
                .setTerm(5)
                .addAllCommittedVoters(committed)
                .setConfigurationIndex(index);
        for (long server : published) {
            shard.getRecordBuilder()
                    .setShard(1)
                    .addReplicas(Replica.newBuilder().setServerId(server));
            shard.addReplicas(
                    ReplicaStatus.newBuilder().setServerId(server).setLedgerState(LedgerState.LEDGER_STATE_MEMBER));
        }
        return shard;
    }
}

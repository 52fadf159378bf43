package io.ringkv.server.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReplicaConditionTest {
    private final ReplicaCondition condition = new ReplicaCondition();

    /** Guards against: a disk that was full for a while costs a replica until its server is restarted. */
    @Test
    void keepsRebuildingAFailedState() {
        for (int rebuild = 1; rebuild <= SupervisorRules.MAX_REBUILDS; rebuild++) {
            assertThat(condition.mayRebuild(7, () -> true)).isTrue();
            reopen();
        }
        for (int round = 1; round <= 3; round++) {
            for (int tick = 1; tick < SupervisorRules.TICKS_UNTIL_NEXT_REBUILD; tick++) {
                assertThat(condition.mayRebuild(7, () -> true))
                        .as("tick %d of round %d", tick, round)
                        .isFalse();
            }
            assertThat(condition.mayRebuild(7, () -> true)).isTrue();
            reopen();
        }
    }

    /** Guards against: a replica is closed for lack of space, and its shard lacks a vote that it could have had. */
    @Test
    void keepsItsVoteWhileItCouldNotBeOpenedAgain() {
        for (int rebuild = 1; rebuild <= SupervisorRules.MAX_REBUILDS; rebuild++) {
            assertThat(condition.mayRebuild(7, () -> false)).as("at first").isTrue();
            reopen();
        }
        for (int tick = 1; tick <= 2 * SupervisorRules.TICKS_UNTIL_NEXT_REBUILD; tick++) {
            assertThat(condition.mayRebuild(7, () -> false)).isFalse();
        }
        assertThat(condition.mayRebuild(7, () -> true)).isTrue();
    }

    private void reopen() {
        condition.enter(ReplicaCondition.Phase.OPENING, "");
        condition.enterOpen();
    }
}

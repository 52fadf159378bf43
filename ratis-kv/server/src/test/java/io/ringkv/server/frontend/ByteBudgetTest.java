package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ByteBudgetTest {
    private static final int LIMIT = 100;

    private final ByteBudget budget = new ByteBudget(LIMIT);

    @Test
    void leavesAsMuchForOthersAsOneMayHold() {
        budget.take(60);

        assertThat(budget.leavesRoom(39, LIMIT)).isTrue();
        assertThat(budget.leavesRoom(40, LIMIT)).isFalse();
        assertThat(budget.leavesRoom(39, 39)).isFalse();
    }

    @Test
    void letsThoseWhoHoldNothingExceedTheLimitByAsMuchAgain() {
        budget.take(2 * LIMIT - 1);

        assertThat(budget.leavesRoom(1, LIMIT)).isFalse();
        assertThat(budget.leavesRoom(0, LIMIT)).isTrue();
        budget.take(1);
        assertThat(budget.leavesRoom(0, LIMIT)).isFalse();
        budget.release(1);
        assertThat(budget.leavesRoom(0, LIMIT)).isTrue();
    }
}

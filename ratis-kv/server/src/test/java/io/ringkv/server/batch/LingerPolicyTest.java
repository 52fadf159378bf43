package io.ringkv.server.batch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LingerPolicyTest {
    private static final BatchLimits LIMITS = new BatchLimits(256, 1000, 400, 4096, 1 << 20, 1 << 20);
    private static final long START = Long.MAX_VALUE - 100;
    /** After the turn-over of the clock. */
    private static final long LATER = Long.MIN_VALUE + 49;

    @ParameterizedTest(name = "{0} done, {1} waited then: with {2} waiting after {3} ns wait {4}")
    @CsvSource({
        // A lone caller never waits.
        "1, 0, 0, 0, -1",
        "1, 0, 1, 0, 0",
        // Nor do a few.
        "4, 3, 1, 0, 0",
        "4, 4, 1, 0, 400",
        // All callers came back.
        "64, 0, 64, 50, 0",
        "40, 24, 64, 50, 0",
        // Some are missing: wait, but not beyond the linger.
        "40, 24, 63, 0, 400",
        "40, 24, 63, 399, 1",
        "40, 24, 63, 400, 0",
        "40, 24, 63, 5000, 0",
        // Nothing to propose, however long it took.
        "40, 24, 0, 5000, -1",
        // An entry that is large enough does not wait for more.
        "1000, 1000, 127, 0, 400",
        "1000, 1000, 128, 0, 0",
    })
    void waitsForAsManyAsAreExpected(int completed, int waitingThen, int waiting, long laterNanos, long expectedDelay) {
        LingerPolicy policy = LingerPolicy.afterRound(1, completed, waitingThen, 1_000, LIMITS, START);

        assertThat(policy.delayNanos(waiting, START + laterNanos)).isEqualTo(expectedDelay);
    }

    @Test
    void anEntryIsLargeByItsOperationsOrItsBytes() {
        assertThat(LingerPolicy.isLarge(127, 999, LIMITS)).isFalse();
        assertThat(LingerPolicy.isLarge(128, 999, LIMITS)).isTrue();
        assertThat(LingerPolicy.isLarge(2, 1000, LIMITS)).isTrue();
    }

    @Test
    void proposesTheFirstOperationAtOnceWhenNothingIsKnown() {
        LingerPolicy policy = LingerPolicy.eager(START);

        assertThat(policy.delayNanos(1, START)).isEqualTo(LingerPolicy.NOW);
    }

    @Test
    void neverWaitsWithALingerOfZero() {
        BatchLimits limits = new BatchLimits(256, 1000, 0, 4096, 1 << 20, 1 << 20);

        LingerPolicy policy = LingerPolicy.afterRound(1, 64, 64, 1_000, limits, START);

        assertThat(policy.delayNanos(1, START)).isEqualTo(LingerPolicy.NOW);
    }

    @Test
    void neverWaitsLongerThanTheLastEntryTook() {
        LingerPolicy policy = LingerPolicy.afterRound(1, 40, 24, 150, LIMITS, START);

        assertThat(policy.delayNanos(63, START + 20)).isEqualTo(130);
        assertThat(policy.delayNanos(63, LATER)).isEqualTo(LingerPolicy.NOW);
    }

    @Test
    void waitsNotAtAllWhenTheClockRanBackwards() {
        LingerPolicy policy = LingerPolicy.afterRound(1, 40, 24, -5, LIMITS, START);

        assertThat(policy.delayNanos(63, START)).isEqualTo(LingerPolicy.NOW);
    }

    @Test
    void doesNotWaitForOperationsThatWouldNotFit() {
        BatchLimits limits = new BatchLimits(16, 1000, 400, 4096, 1 << 20, 1 << 20);

        LingerPolicy policy = LingerPolicy.afterRound(1, 16, 100, 1_000, limits, START);

        assertThat(policy.delayNanos(16, START)).isEqualTo(LingerPolicy.NOW);
    }
}

package io.ringkv.server.barrier;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Seeds;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.server.barrier.ModelCluster.Result;
import org.junit.jupiter.api.Test;

/**
 * The argument of {@link TermBarrier}, tried on a model of Raft under faults: a served read sees all that was committed
 * before it arrived. That the model would show it if it did not is proven by {@link BarrierMutantsTest}.
 */
class BarrierSimulationTest {
    private static final int FIXED_SEEDS = 200;

    @Test
    void noServedReadIsStale() {
        for (long seed : Seeds.of(2_000)) {
            Result result = ModelCluster.play(seed, BarrierMutant::new);

            assertThat(result.staleReads()).as("stale reads of seed %d", seed).isEmpty();
        }
    }

    /** Fixed seeds, because a small sample may miss these shares by chance. */
    @Test
    void reachesStatesWorthTesting() {
        long served = 0;
        long deposed = 0;
        long unconfirmed = 0;
        for (long seed = 0; seed < FIXED_SEEDS; seed++) {
            Result result = ModelCluster.play(seed, BarrierMutant::new);
            served += result.served();
            deposed += result.refused().getOrDefault(ErrorCode.NOT_LEADER, 0);
            unconfirmed += result.refused().getOrDefault(ErrorCode.READ_NOT_CONFIRMED, 0);
        }
        // The model makes progress and reaches the relevant states.
        assertThat(served).isGreaterThan(50L * FIXED_SEEDS);
        assertThat(deposed).isGreaterThan(FIXED_SEEDS);
        assertThat(unconfirmed).isGreaterThan(FIXED_SEEDS);
    }
}

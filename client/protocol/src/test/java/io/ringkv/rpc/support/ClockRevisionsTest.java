package io.ringkv.rpc.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

final class ClockRevisionsTest {
    private static final Instant NOW = Instant.parse("2028-01-01T00:00:00Z");

    @Test
    void aLiftedFenceSkipsTheWritesOfASuccessorThatWasForcedOpenSoonAfterARestore() {
        long restored = ClockRevisions.ofKeyspace(NOW);
        long successor = restored + ClockRevisions.FAILOVER_GAP + 100_000_000;

        assertThat(ClockRevisions.ofLiftedFence(NOW.plusSeconds(3600), restored))
                .isGreaterThan(successor);
    }

    @Test
    void aLiftedFenceSkipsTheRevisionsOfASuccessorThatWasRestored() {
        assertThat(ClockRevisions.ofLiftedFence(NOW.plusSeconds(1), 5)).isGreaterThan(ClockRevisions.ofKeyspace(NOW));
    }
}

package io.ringkv.raft.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class UnansweredCallsTest {
    private final UnansweredCalls calls = new UnansweredCalls();

    /** The fear: a replica rests for days, and the leader's heap fills with calls to it. */
    @Test
    void renewsAConnectionEveryHalfHour() {
        for (int round = 0; round < 3; round++) {
            for (int look = 1; look < UnansweredCalls.LOOKS; look++) {
                assertThat(calls.look(Set.of(1L))).isEmpty();
            }
            assertThat(calls.look(Set.of(1L))).containsExactly(1L);
        }
    }

    @Test
    void forgetsWhoAnsweredMeanwhile() {
        for (int look = 1; look < UnansweredCalls.LOOKS; look++) {
            assertThat(calls.look(Set.of(1L, 2L))).isEmpty();
        }
        assertThat(calls.look(Set.of(2L))).containsExactly(2L);
        assertThat(calls.look(Set.of(1L))).isEmpty();
    }
}

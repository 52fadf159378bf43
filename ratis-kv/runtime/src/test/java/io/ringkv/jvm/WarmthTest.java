package io.ringkv.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class WarmthTest {
    private static Set<Long> cold(Long... seconds) {
        return Warmth.coldAmong(List.of(seconds), uptime -> uptime * 1_000);
    }

    @Test
    void aRestartedServerIsColdForTwoMinutes() {
        assertThat(cold(119L, 3_600L, 7_200L)).containsExactly(119L);
        assertThat(cold(120L, 3_600L, 7_200L)).isEmpty();
    }

    @Test
    void serversThatStartedTogetherAreEqual() {
        assertThat(cold(1L, 5L, 10L)).isEmpty();
    }

    @Test
    void inARollingRestartTheFirstServerIsTheWarmOne() {
        assertThat(cold(26L, 13L)).containsExactly(13L);
    }

    @Test
    void aServerOfAnEarlierReleaseIsWarm() {
        assertThat(Warmth.coldAmong(List.of(Warmth.UNKNOWN_MILLIS, 0L), uptime -> uptime))
                .containsExactly(0L);
    }

    @Test
    void theOldestIsNeverColdAndNobodyBecomesColdAgain() {
        Random random = new Random(1);
        for (int round = 0; round < 200; round++) {
            List<Long> started = random.longs(3, 0, 200_000).sorted().boxed().toList();
            Set<Long> before = Set.copyOf(started);
            for (long millis = 200_000; millis < 330_000; millis += 1_000) {
                long now = millis;
                Set<Long> cold = Warmth.coldAmong(started, start -> now - start);
                assertThat(cold).doesNotContain(started.get(0)).isSubsetOf(before);
                before = cold;
            }
            assertThat(before).isEmpty();
        }
    }
}

package io.ringkv.lab.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.lab.schedule.ScheduleShrinker.Trial;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The shrunk schedule still causes the violation, and is minimal. */
final class ScheduleShrinkerTest {
    private static final long TIME = 120_000;
    private static final long NEVER = -1;
    private static final int MOST_TRIALS = 200;

    private int trials;

    /** Searches as the lab does; the store answers with the time of the violation, or NEVER. */
    private Trial shrink(List<Fault> faults, int tries, ToLongFunction<Trial> store) {
        Trial all = new Trial(faults, TIME);
        ScheduleShrinker shrinker = new ScheduleShrinker(all, store.applyAsLong(all), tries);
        for (Optional<Trial> next = shrinker.next(); next.isPresent(); next = shrinker.next()) {
            long broken = store.applyAsLong(next.get());
            if (broken == NEVER) {
                shrinker.kept();
            } else {
                shrinker.broke(broken);
            }
            assertThat(++trials).isLessThan(MOST_TRIALS);
        }
        return shrinker.smallest();
    }

    private static List<Fault> schedule(long seed) {
        return FaultSchedule.plan(
                List.of(FaultKind.KILL, FaultKind.PAUSE, FaultKind.STOP), EnumSet.allOf(Target.class), seed, TIME, 0);
    }

    /** Breaks when a pause of 2 s or more follows, whenever, on a kill. */
    private static long pauseAfterKill(Trial trial) {
        boolean killed = false;
        for (Fault fault : trial.faults()) {
            killed |= fault.kind() == FaultKind.KILL;
            if (killed && fault.kind() == FaultKind.PAUSE && fault.lengthMillis() >= 2_000) {
                return fault.toMillis() <= trial.timeMillis() ? fault.toMillis() : NEVER;
            }
        }
        return NEVER;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
    void keepsTheTwoFaultsThatItTakes(long seed) {
        List<Fault> faults = schedule(seed);
        Trial smallest = shrink(faults, 1, ScheduleShrinkerTest::pauseAfterKill);

        assertThat(pauseAfterKill(smallest)).isNotEqualTo(NEVER);
        assertThat(smallest.faults()).extracting(Fault::kind).containsExactly(FaultKind.KILL, FaultKind.PAUSE);
        assertThat(smallest.faults().get(1).lengthMillis()).isBetween(2_000L, 3_999L);
        assertThat(smallest.timeMillis()).isLessThan(15_000);
    }

    @Test
    void findsThatNoFaultIsNeeded() {
        Trial smallest = shrink(schedule(1), 1, trial -> 500);

        assertThat(smallest.faults()).isEmpty();
        assertThat(smallest.timeMillis()).isEqualTo(500 + ScheduleShrinker.AFTER_MILLIS);
    }

    @Test
    void triesAgainWhatFailsOnlyNowAndThen() {
        int[] runs = {0};
        Trial smallest = shrink(schedule(3), 2, trial -> runs[0]++ % 2 == 0 ? pauseAfterKill(trial) : NEVER);

        assertThat(smallest.faults()).extracting(Fault::kind).containsExactly(FaultKind.KILL, FaultKind.PAUSE);
    }

    @Test
    void keepsTheOriginalIfNothingSmallerFails() {
        List<Fault> faults = schedule(4);
        Trial smallest =
                shrink(faults, 1, trial -> trial.faults().equals(faults) && trial.timeMillis() == TIME ? TIME : NEVER);

        assertThat(smallest).isEqualTo(new Trial(faults, TIME));
    }
}

package io.ringkv.lab.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Schedules are repeatable, leave time to recover, and end before the load does. */
final class FaultScheduleTest {
    private static final List<FaultKind> ALL = Arrays.asList(FaultKind.values());
    private static final long MINUTE = 60_000;

    @Test
    void theSameSeedGivesTheSameSchedule() {
        assertThat(FaultSchedule.plan(ALL, EnumSet.allOf(Target.class), 7, MINUTE, 0))
                .isEqualTo(FaultSchedule.plan(ALL, EnumSet.allOf(Target.class), 7, MINUTE, 0));
        assertThat(FaultSchedule.plan(ALL, EnumSet.allOf(Target.class), 7, MINUTE, 0))
                .isNotEqualTo(FaultSchedule.plan(ALL, EnumSet.allOf(Target.class), 8, MINUTE, 0));
    }

    @Test
    void oneFaultAtATimeWithTimeBetweenAndAtTheEnd() {
        for (long seed = 0; seed < 1_000; seed++) {
            List<Fault> faults = FaultSchedule.plan(ALL, EnumSet.allOf(Target.class), seed, MINUTE, 0);
            assertThat(faults).as("seed %d", seed).hasSizeBetween(2, 30);
            long free = 0;
            for (Fault fault : faults) {
                assertThat(fault.fromMillis()).as("seed %d: %s", seed, faults).isGreaterThanOrEqualTo(free + 1_500);
                free = fault.toMillis();
            }
            assertThat(free).isLessThanOrEqualTo(MINUTE - 3_000);
        }
    }

    @Test
    void coversEveryKindAndEveryTargetInALongRun() {
        Set<FaultKind> kinds = new HashSet<>();
        Set<Target> targets = new HashSet<>();
        for (Fault fault : FaultSchedule.plan(ALL, EnumSet.allOf(Target.class), 1, 600 * MINUTE, 0)) {
            kinds.add(fault.kind());
            targets.add(fault.target());
        }
        assertThat(kinds).containsExactlyInAnyOrder(FaultKind.values());
        assertThat(targets).containsExactlyInAnyOrder(Target.values());
    }

    /** A short run must cover all partition shapes instead of repeating the same two. */
    @Test
    void doesWhatCanBeDoneInSeveralWaysInAllOfThemBeforeAnyComesAgain() {
        for (FaultKind kind : FaultKind.values()) {
            List<String> ways = kind.variants().isEmpty() ? List.of("") : kind.variants();
            for (long seed = 0; seed < 100; seed++) {
                List<String> done =
                        FaultSchedule.plan(List.of(kind), EnumSet.allOf(Target.class), seed, 10 * MINUTE, 0).stream()
                                .map(Fault::variant)
                                .toList();
                for (int from = 0; from + ways.size() <= done.size(); from += ways.size()) {
                    assertThat(done.subList(from, from + ways.size()))
                            .as("%s, seed %d", kind, seed)
                            .containsExactlyInAnyOrderElementsOf(ways);
                }
                assertThat(done).as("%s, seed %d", kind, seed).hasSizeGreaterThanOrEqualTo(ways.size());
            }
        }
    }

    @Test
    void eachFaultLastsAsLongAsItIsTold() {
        assertThat(FaultSchedule.plan(ALL, Set.of(Target.LEADER), 1, 10 * MINUTE, 3_000))
                .hasSizeGreaterThan(70)
                .allMatch(fault -> fault.lengthMillis() == 3_000);
    }

    @Test
    void targetsOnlyTheAllowedRoles() {
        List<Fault> faults = FaultSchedule.plan(ALL, Set.of(Target.MANAGER_MAJORITY), 1, 10 * MINUTE, 0);

        assertThat(faults).isNotEmpty().allSatisfy(fault -> {
            assertThat(fault.target()).isEqualTo(Target.MANAGER_MAJORITY);
            assertThat(fault.kind()).isEqualTo(FaultKind.KILL);
        });
    }

    @Test
    void thereIsNoFaultWithoutANemesisOrWithoutTime() {
        assertThat(FaultSchedule.plan(List.of(), EnumSet.allOf(Target.class), 1, MINUTE, 0))
                .isEmpty();
        assertThat(FaultSchedule.plan(ALL, EnumSet.allOf(Target.class), 1, 3_000, 0))
                .isEmpty();
    }
}

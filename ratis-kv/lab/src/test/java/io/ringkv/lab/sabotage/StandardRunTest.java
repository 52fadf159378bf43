package io.ringkv.lab.sabotage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.lab.schedule.Fault;
import io.ringkv.lab.schedule.FaultKind;
import io.ringkv.lab.schedule.FaultSchedule;
import io.ringkv.lab.schedule.Target;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** That a sabotage is seen must not be a matter of the seed. */
final class StandardRunTest {
    private static final int SEEDS = 1_000;

    /** Among three servers these leave one that leads without the other two. */
    private static final Set<String> CUTTING_OFF = Set.of("minority", "deaf", "mute", "swizzle");

    /** Twice the longest election timeout. */
    private static final long REPLACED_WITHIN_MILLIS = 2_000;

    @Test
    void cutsOffALeaderThatAnswersEarlyUntilAnotherIsElected() {
        StandardRun run = Sabotage.EARLY_ANSWER.run();
        List<FaultKind> kinds = List.of(Objects.requireNonNull(FaultKind.named(run.nemesis()), "nemesis"));

        for (long seed = 0; seed < SEEDS; seed++) {
            List<Fault> faults = FaultSchedule.plan(
                    kinds, Set.copyOf(run.targets()), seed, TimeUnit.SECONDS.toMillis(run.seconds()), 0);

            assertThat(faults)
                    .as("seed %d", seed)
                    .anyMatch(fault -> fault.target() == Target.LEADER
                            && CUTTING_OFF.contains(fault.variant())
                            && fault.lengthMillis() >= REPLACED_WITHIN_MILLIS);
        }
    }
}

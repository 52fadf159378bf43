package io.ringkv.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Seeds;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** See {@link MirrorSimulation} for what a seed does, and {@link MirrorRules} for what must hold. */
final class MirrorSimulationTest {
    /** What the commands must have said in some seed, so that the rules cannot hold merely because nothing happens. */
    private static final List<String> SITUATIONS = List.of(
            "was copied and verified",
            "continues after revision",
            "The source has compacted",
            "The admin has accepted this source",
            "with --accept-source",
            "have diverged, so each",
            "was promoted at revision",
            "has all writes up to",
            "could not take writes here",
            "may have opened",
            "NOT_MIRRORED",
            "NO_WRITER",
            "DIVERGED");

    @Test
    @Timeout(1_200)
    void oneSideTakesWritesNoWriteIsDiscardedAndEachReportIsTrue() {
        List<String> unseen = new ArrayList<>(SITUATIONS);
        for (long seed : Seeds.of(10_000)) {
            MirrorSimulation simulation = new MirrorSimulation(seed, text -> unseen.removeIf(text::contains));
            simulation.run();
            assertThat(simulation.rules.violations)
                    .as(() -> "seed " + seed + "\n" + String.join("\n", simulation.trace))
                    .isEmpty();
        }
        assertThat(unseen).isEmpty();
    }
}

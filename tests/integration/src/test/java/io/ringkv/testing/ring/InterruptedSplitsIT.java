package io.ringkv.testing.ring;

import io.ringkv.common.Rotation;
import io.ringkv.testing.ring.InterruptedSplits.Victim;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Whichever member is killed at whichever step of a split, the split ends done or undone, and nothing is left behind.
 */
@Tag("system")
final class InterruptedSplitsIT {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    @Test
    void aSplitEndsWhenAServerIsKilledInItsMiddle() {
        try (InterruptedSplits splits = new InterruptedSplits(root)) {
            splits.interrupt(SplitStep.AFTER_SPLIT, Victim.PARENT_LEADER);
            splits.interrupt(SplitStep.DIRECTORY_MADE, Victim.FOLLOWER);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("soak")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void aSplitEndsAtWhicheverStepItLoses(Victim victim) {
        try (InterruptedSplits splits = new InterruptedSplits(root)) {
            for (SplitStep step : Rotation.share(List.of(SplitStep.values()), 2)) {
                splits.interrupt(step, victim);
            }
        }
    }

    @Test
    @Tag("soak")
    void aVoterThatGetsTheSplitByASnapshotMakesTheSameChild() throws IOException {
        try (InterruptedSplits splits = new InterruptedSplits(root)) {
            splits.splitWithoutAVoter();
        }
    }
}

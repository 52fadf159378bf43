package io.ringkv.testing.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Rotation;
import io.ringkv.testing.ring.InterruptedMoves.Moment;
import io.ringkv.testing.ring.InterruptedMoves.Victim;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Whichever process is killed at whichever step of a move, the move ends, and nothing is left behind. */
@Tag("system")
final class InterruptedMovesIT {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    /** Of each kind of interruption the one that leaves most to do for those who go on; in one JVM. */
    @Test
    void aMoveEndsWhicheverMemberIsKilledInItsMiddle() {
        try (InterruptedMoves moves = new InterruptedMoves(root, new EmbeddedLauncher())) {
            moves.interrupt(InterruptedStep.ADD, Moment.BEFORE, Victim.TARGET);
            moves.interrupt(InterruptedStep.REMOVE, Moment.AFTER, Victim.SHARD_LEADER);
            moves.interrupt(InterruptedStep.FENCE_REMOVE, Moment.AFTER, Victim.MANAGER_LEADER);
            moves.interrupt(InterruptedStep.CLEAN, Moment.BEFORE, Victim.SOURCE);
            print(moves);
        }
    }

    /** Each step, moment and victim; in one JVM, which takes a quarter of the time of processes. */
    @ParameterizedTest
    @MethodSource("cases")
    @Tag("soak")
    void aMoveEndsWhicheverMemberIsKilledAt(InterruptedStep step, Moment moment) {
        interruptAll(step, moment, new EmbeddedLauncher());
    }

    @ParameterizedTest
    @MethodSource("cases")
    @Tag("soak")
    void aMoveEndsWhicheverProcessIsKilledAt(InterruptedStep step, Moment moment) {
        interruptAll(step, moment, new ProcessLauncher(root));
    }

    static List<Arguments> cases() {
        return Rotation.share(
                Stream.of(InterruptedStep.values())
                        .flatMap(step -> Stream.of(Moment.values()).map(moment -> Arguments.of(step, moment)))
                        .toList(),
                1);
    }

    private void interruptAll(InterruptedStep step, Moment moment, Launcher launcher) {
        try (InterruptedMoves moves = new InterruptedMoves(root, launcher)) {
            try {

                for (Victim victim : Victim.values()) {
                    moves.interrupt(step, moment, victim);
                }
            } finally {
                print(moves);
            }
            assertThat(moves.outcomes()).hasSize(Victim.values().length);
        }
    }

    private static void print(InterruptedMoves moves) {
        moves.outcomes().forEach(System.out::println);
    }
}

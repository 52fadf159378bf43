package io.ringkv.lab.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ShardId;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The numbers of a run are those of its load, second by second and shard by shard. */
final class RunFiguresTest {
    private static final long SECOND = 1_000_000_000;
    private static final long MILLI = 1_000_000;

    @Test
    void countsWhatBeganUnderLoad() {
        RunFigures figures = figures(
                write(-MILLI, 0, Outcome.OK, ""), // prepared before
                write(0, MILLI, Outcome.OK, ""),
                write(0, MILLI, Outcome.FAIL, Operation.REFUSED),
                write(0, MILLI, Outcome.FAIL, "NO_LEADER"),
                write(0, MILLI, Outcome.INFO, "OUTCOME_UNKNOWN"),
                write(3 * SECOND, 3 * SECOND + 1, Outcome.OK, "")); // read afterwards

        assertThat(figures.operations()).isEqualTo(4);
        assertThat(figures.succeeded()).isEqualTo(2);
        assertThat(figures.failed()).isEqualTo(1);
        assertThat(figures.unknown()).isEqualTo(1);
        assertThat(figures.successRate()).isEqualTo(0.5);
        assertThat(figures.errors()).containsOnlyKeys("NO_LEADER", "OUTCOME_UNKNOWN");
        assertThat(figures.worstShard()).hasValueSatisfying(worst -> {
            assertThat(worst.getKey()).isEqualTo(new ShardId(1));
            assertThat(worst.getValue()).isEqualTo(new RunFigures.Availability(4, 2));
        });
    }

    @ParameterizedTest
    @CsvSource({
        "kill, n1 n2 n3, true",
        "slow, 64kbit s1 s2, true",
        "partition, swizzle n1 n2, true",
        "kill, n1 tolerated, false",
        "kill, m1 m2, false",
        "partition, majority n1, false",
        "restart, n1 n2 n3, false",
        "cut-link, n1 n2, false"
    })
    void onlyAFaultOfSeveralServersExcusesAnError(String kind, String words, boolean excuses) {
        Datum members = Datum.ofTexts(List.of(words.split(" ", -1)));
        History history = History.ofTimed(
                List.of(
                        write(0, SECOND, Outcome.FAIL, "before"),
                        write(2 * SECOND, 4 * SECOND, Outcome.INFO, "in flight"),
                        write(19 * SECOND, 20 * SECOND, Outcome.FAIL, "recovering"),
                        write(21 * SECOND, 22 * SECOND, Outcome.FAIL, "after")),
                List.of(
                        new FaultEvent(3 * SECOND, kind, members),
                        new FaultEvent(5 * SECOND, kind + FaultEvent.UNDONE, members)));

        RunFigures figures = RunFigures.of(history, 0, 30 * SECOND, operation -> Optional.empty());

        assertThat(figures.errors()).hasSize(4);
        assertThat(figures.errorsWithMajority()).containsKeys("before", "after").hasSize(excuses ? 2 : 4);
    }

    @Test
    void tellsTheWorstSecondAndTheLongestGap() {
        List<Operation> operations = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            operations.add(write(50 * MILLI * i, 50 * MILLI * i + MILLI, Outcome.OK, ""));
        }
        operations.add(write(500 * MILLI, 2 * SECOND + 5 * MILLI, Outcome.OK, ""));

        RunFigures figures = figures(operations.toArray(Operation[]::new));

        assertThat(figures.seconds()).extracting(RunFigures.Second::succeeded).containsExactly(10L, 0L, 1L);
        assertThat(figures.lowestSecond()).isZero();
        assertThat(figures.longestGap()).hasValueSatisfying(gap -> {
            assertThat(gap.getKey()).isEqualTo(new ShardId(1));
            assertThat(gap.getValue().fromNanos()).isEqualTo(500 * MILLI);
            assertThat(gap.getValue().toNanos()).isEqualTo(2 * SECOND + 5 * MILLI);
        });
    }

    /** A shard that gets no writes must not be reported as refusing them. */
    @Test
    void ignoresTimeWithoutWriteAttempts() {
        RunFigures figures = figures(
                write(0, MILLI, Outcome.OK, ""),
                write(SECOND, SECOND + 7 * MILLI, Outcome.OK, ""),
                write(2 * SECOND, 2 * SECOND + MILLI, Outcome.FAIL, "OVERLOADED"));

        assertThat(figures.longestGap())
                .hasValueSatisfying(gap -> assertThat(gap.getValue().millis()).isEqualTo(7));
    }

    /** A shard that accepted no write at all must still have a gap. */
    @Test
    void knowsTheGapOfAShardThatTookNoWrite() {
        RunFigures figures = figures(
                write(0, SECOND, Outcome.INFO, "OUTCOME_UNKNOWN"),
                write(SECOND + 500 * MILLI, 4 * SECOND, Outcome.FAIL, "NO_LEADER"));

        assertThat(figures.gaps()).containsOnlyKeys(new ShardId(1));
        assertThat(figures.longestGap())
                .hasValueSatisfying(gap -> assertThat(gap.getValue().millis()).isEqualTo(3_000));
    }

    /** The statistics of a long run must fit into memory, or its findings are lost. */
    @Test
    void aDayFitsIntoMemory() {
        long day = 86_400 * SECOND;

        RunFigures figures = figures(
                day,
                write(0, 3 * MILLI, Outcome.OK, ""),
                write(day - 2 * MILLI, day - MILLI, Outcome.OK, ""),
                write(day - 2 * MILLI, day - MILLI, Outcome.INFO, "OUTCOME_UNKNOWN"));

        assertThat(figures.seconds()).hasSize(86_400);
        assertThat(figures.seconds().get(1)).isEqualTo(new RunFigures.Second(0, 0, 0, 0, 0));
        assertThat(figures.seconds().get(86_399)).satisfies(last -> {
            assertThat(last.succeeded()).isEqualTo(1);
            assertThat(last.errors()).isEqualTo(1);
            assertThat(last.maxMillis()).isBetween(0.9, 1.1);
        });
    }

    private static RunFigures figures(Operation... operations) {
        return figures(3 * SECOND, operations);
    }

    private static RunFigures figures(long length, Operation... operations) {
        return RunFigures.of(
                History.ofTimed(List.of(operations), List.of()), 0, length, operation -> Optional.of(new ShardId(1)));
    }

    private static Operation write(long start, long end, Outcome outcome, String error) {
        return Operation.unplaced(0, Function.WRITE, "k", Datum.of(1), Datum.nothing(), outcome, error, start, end);
    }
}

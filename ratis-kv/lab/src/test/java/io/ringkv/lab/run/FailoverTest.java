package io.ringkv.lab.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.ringkv.common.id.ShardId;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A failover lasts as long as writes are attempted without success, on the affected shards only. */
final class FailoverTest {
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;

    private final List<Operation> operations = new ArrayList<>();

    @Test
    void measuresTheShardsThatLostTheirLeaderAndThoseThatDidNot() {
        // Both shards are written to every 10 ms. s1 leads shard 1 and dies after 1 s: the next write takes 700 ms.
        for (long at = 0; at < 3 * SECOND; at += 10 * MILLI) {
            if (at <= SECOND || at > 1_700 * MILLI) {
                write(1, at, at == SECOND ? 700 * MILLI : MILLI);
            }
            write(2, at, at >= SECOND && at < 2 * SECOND ? 5 * MILLI : MILLI);
        }

        Map<String, Failover> failovers = failovers(
                List.of(fault(SECOND, "kill", "s1"), fault(2 * SECOND, "kill" + FaultEvent.UNDONE, "s1")),
                new Leadership(1, "s1", 0, 1_600 * MILLI),
                new Leadership(1, "s2", 1_600 * MILLI, 3 * SECOND),
                new Leadership(2, "s2", 0, 3 * SECOND));

        assertThat(failovers).containsOnlyKeys("kill");
        Failover kill = Objects.requireNonNull(failovers.get("kill"));
        assertThat(kill.count()).isEqualTo(1);
        assertThat(kill.gapMillis(50)).isCloseTo(700, within(1.0));
        assertThat(kill.otherMillis(99)).isCloseTo(5, within(0.1));
        assertThat(kill.others()).isEqualTo(70);
        assertThat(kill.othersFailed()).isZero();
        assertThat(kill.usualGapMillis(100)).as("shard 2").isCloseTo(5, within(0.1));
        assertThat(kill.unended()).isZero();
    }

    @Test
    void countsOnlyUntilTheNextFault() {
        write(1, 0, MILLI);
        write(1, 500 * MILLI, 1_500 * MILLI);

        Map<String, Failover> failovers = failovers(
                List.of(fault(500 * MILLI, "pause", "s1"), fault(SECOND, "lossy", "30", "s1")),
                new Leadership(1, "s1", 0, 3 * SECOND));

        Failover pause = Objects.requireNonNull(failovers.get("pause"));
        assertThat(pause.gapMillis(100)).isCloseTo(500, within(1.0));
        assertThat(pause.unended()).isEqualTo(1);
    }

    /** The server's return may block writes for longer than the failover did; that must not count. */
    @Test
    void countsNoLaterGaps() {
        write(1, SECOND, 200 * MILLI);
        for (long at = 1_200 * MILLI; at < 2_100 * MILLI; at += 10 * MILLI) {
            write(1, at, MILLI);
        }
        write(1, 2_100 * MILLI, 800 * MILLI);

        Map<String, Failover> failovers =
                failovers(List.of(fault(SECOND, "kill", "s1")), new Leadership(1, "s1", 0, 3 * SECOND));

        assertThat(Objects.requireNonNull(failovers.get("kill")).gapMillis(100)).isCloseTo(200, within(1.0));
    }

    /**
     * All callers soon block on one shard without a leader. The other shards get no writes, which must count neither as
     * an outage nor, if they lost their leader too, as a free failover.
     */
    @Test
    void ignoresShardsWithoutWriteAttempts() {
        for (long at = 0; at < 3 * SECOND; at += 10 * MILLI) {
            if (at <= SECOND || at >= 2 * SECOND) {
                write(1, at, at == SECOND ? SECOND : MILLI);
                write(2, at, MILLI);
                write(3, at, MILLI);
            }
        }

        Failover kill = Objects.requireNonNull(failovers(
                        List.of(fault(SECOND, "kill", "s1")),
                        new Leadership(1, "s1", 0, 3 * SECOND),
                        new Leadership(2, "s1", 0, 3 * SECOND),
                        new Leadership(3, "s3", 0, 3 * SECOND))
                .get("kill"));

        assertThat(kill.count()).isEqualTo(1);
        assertThat(kill.gapMillis(0)).isCloseTo(1_000, within(1.0));
        assertThat(kill.usualGapMillis(100)).as("shard 3").isCloseTo(1, within(0.1));
    }

    @Test
    void seesThatWritersGaveUpAndCameBack() {
        write(1, SECOND, 400 * MILLI, Outcome.INFO);
        write(1, 1_900 * MILLI, MILLI, Outcome.FAIL);
        write(1, 2_500 * MILLI, 100 * MILLI);

        Failover kill = Objects.requireNonNull(
                failovers(List.of(fault(SECOND, "kill", "s1")), new Leadership(1, "s1", 0, 3 * SECOND))
                        .get("kill"));

        assertThat(kill.gapMillis(100)).isCloseTo(1_001, within(1.0));
    }

    /** Leaders are observed with a delay; a shard that was just handed over must not count as a failover. */
    @Test
    void leavesOutShardsWhoseLeaderCameOrWentAtThatMoment() {
        for (long at = 0; at < 3 * SECOND; at += 10 * MILLI) {
            write(1, at, MILLI);
            write(2, at, MILLI);
            write(3, at, MILLI);
        }

        Map<String, Failover> failovers = failovers(
                List.of(fault(SECOND, "kill", "s1")),
                new Leadership(1, "s1", 0, 1_800 * MILLI),
                new Leadership(2, "s1", 0, 1_200 * MILLI),
                new Leadership(3, "s1", 1_300 * MILLI, 1_900 * MILLI));

        Failover kill = Objects.requireNonNull(failovers.get("kill"));
        assertThat(kill.count()).isEqualTo(1);
        assertThat(kill.usualGapMillis(100)).as("none counts").isZero();
    }

    @Test
    void reportsNoFailoverIfNoLeaderWasLost() {
        write(1, 0, MILLI);

        assertThat(failovers(
                        List.of(fault(SECOND, "kill", "s3"), fault(SECOND, "slow", "64kbit", "s1")),
                        new Leadership(1, "s1", 0, 3 * SECOND)))
                .isEmpty();
    }

    private Map<String, Failover> failovers(List<FaultEvent> faults, Leadership... leaders) {
        return Failover.of(
                History.ofTimed(operations, faults),
                0,
                3 * SECOND,
                List.of(leaders),
                operation -> Optional.of(new ShardId(Integer.parseInt(operation.key()))));
    }

    private void write(int shard, long start, long length) {
        write(shard, start, length, Outcome.OK);
    }

    private void write(int shard, long start, long length, Outcome outcome) {
        operations.add(Operation.unplaced(
                0,
                Function.WRITE,
                Integer.toString(shard),
                Datum.of(1),
                Datum.nothing(),
                outcome,
                outcome == Outcome.OK ? "" : "NO_LEADER",
                start,
                start + length));
    }

    private static FaultEvent fault(long at, String kind, String... words) {
        return new FaultEvent(at, kind, Datum.ofTexts(List.of(words)));
    }
}

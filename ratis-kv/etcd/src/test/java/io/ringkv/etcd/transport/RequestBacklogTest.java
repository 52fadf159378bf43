package io.ringkv.etcd.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A server that reads one request per millisecond, and a client whose calls time out after 5 s. */
final class RequestBacklogTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private record Call(int stream, long nanos) {}

    private record Failures(int refused, int expired) {}

    private final RequestBacklog backlog = new RequestBacklog();
    private BooleanSupplier mayShed = () -> true;
    private int servedPerMilli = 1;
    private final Deque<Call> queue = new ArrayDeque<>();
    private long now;
    private int streams;

    private Failures run(int seconds, int callsPerMilli) {
        int refused = 0;
        int expired = 0;
        for (int milli = 0; milli < 1_000 * seconds; milli++) {
            now += 1_000_000;
            for (int call = 0; call < callsPerMilli; call++) {
                if (!mayShed.getAsBoolean() || backlog.admits(TIMEOUT, now)) {
                    backlog.add(++streams, now);
                    queue.add(new Call(streams, now));
                } else {
                    refused++;
                }
            }
            while (!queue.isEmpty() && now - queue.getFirst().nanos > TIMEOUT.toNanos()) {
                backlog.remove(queue.removeFirst().stream);
                expired++;
            }
            for (int call = 0; call < servedPerMilli && !queue.isEmpty(); call++) {
                backlog.serve(queue.removeFirst().stream, now);
            }
        }
        return new Failures(refused, expired);
    }

    @Test
    void refusesNoCallDuringOrAfterAnOutageThatOutlastsTheTimeout() {
        mayShed = () -> backlog.isOverloaded(TIMEOUT, () -> true, now);
        assertThat(run(2, 1)).isEqualTo(new Failures(0, 0));
        servedPerMilli = 0;
        assertThat(run(8, 1)).isEqualTo(new Failures(0, 2_999));
        servedPerMilli = 3;
        assertThat(run(6, 1).refused).isZero();
    }

    @Test
    void refusesNoCallOfASlowStartThatDrainsInTime() {
        mayShed = () -> backlog.isOverloaded(TIMEOUT, () -> true, now);
        assertThat(run(3, 4)).isEqualTo(new Failures(0, 0));
        servedPerMilli = 8;
        assertThat(run(6, 4)).isEqualTo(new Failures(0, 0));
    }

    /**
     * Twice as many calls arrive as the server answers. A transcript has the refused and the expired calls of each
     * second.
     */
    @Test
    void shedsEarlierIfTheCpuOfThisServerIsShortThanIfOnlyTheWaitsShowTheOverload() {
        mayShed = () -> backlog.isOverloaded(TIMEOUT, () -> true, now);
        assertThat(transcript())
                .isEqualTo("0/0 0/0 0/0 0/0 0/0 0/0 1999/0 2000/0 2000/0 2000/0 1448/999 997/1 1000/0 1000/0");
        run(10, 0);
        mayShed = () -> backlog.isOverloaded(TIMEOUT, () -> false, now);
        assertThat(transcript())
                .isEqualTo("0/0 0/0 0/0 0/0 0/0 0/0 0/0 0/0 1999/0 2000/0 2000/999 2000/1000 1448/1000 997/1");
    }

    private String transcript() {
        return IntStream.range(0, 14)
                .mapToObj(second -> run(1, 2))
                .map(failures -> failures.refused + "/" + failures.expired)
                .collect(Collectors.joining(" "));
    }

    @Test
    void shedsOnlyTheExcessOfALastingOverloadAndThenTakesBurstsAgain() {
        assertThat(run(2, 2).refused).isPositive();
        assertThat(run(13, 2).expired).isZero();
        Failures lasting = run(20, 2);
        assertThat(lasting.expired).isZero();
        assertThat(lasting.refused).isBetween(19_900, 20_100);

        run(6, 0);
        assertThat(List.of(run(1, 4), run(5, 1))).containsOnly(new Failures(0, 0));
    }
}

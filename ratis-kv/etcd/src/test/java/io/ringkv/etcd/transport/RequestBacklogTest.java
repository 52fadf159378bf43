package io.ringkv.etcd.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A server that reads one request per millisecond, and a client whose calls time out after 5 s. */
final class RequestBacklogTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private record Call(int stream, long nanos) {}

    private record Failures(int refused, int expired) {}

    private RequestBacklog backlog = RequestBacklog.ofUnread();
    private final Deque<Call> queue = new ArrayDeque<>();
    private long now;
    private int streams;

    private Failures run(int seconds, int callsPerMilli) {
        int refused = 0;
        int expired = 0;
        for (int milli = 0; milli < 1_000 * seconds; milli++) {
            now += 1_000_000;
            for (int call = 0; call < callsPerMilli; call++) {
                if (backlog.admits(TIMEOUT, now)) {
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
            if (!queue.isEmpty()) {
                backlog.serve(queue.removeFirst().stream);
            }
        }
        return new Failures(refused, expired);
    }

    @Test
    void callsWaitForAnElectionUntilTheyAreVeryMany() {
        backlog = RequestBacklog.ofUnanswered();
        for (; streams < 1_024; now += 4_000_000) {
            assertThat(backlog.admits(TIMEOUT, now)).isTrue();
            backlog.add(++streams, now);
        }
        assertThat(backlog.admits(TIMEOUT, now)).isFalse();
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

package io.ringkv.etcd.transport;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Calls of one connection that wait for the server. Under a lasting overload such a queue would grow until every call is served just after
 * its caller has left. Pure.
 */
final class RequestBacklog {

    /** A shorter wait says too little about the server's rate, however short the timeouts are. */
    private static final long MEASURED_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

    /** Refusals empty the backlog for moments. If that ended them, it would grow up to the timeout again and again. */
    private static final long SHEDDING_NANOS = TimeUnit.SECONDS.toNanos(2);

    private record Arrival(long nanos, long servedBefore) {}

    private final Map<Integer, Arrival> waiting = new LinkedHashMap<>();
    private final int callsMin;
    private long served;
    private long measuredNanos;
    private int measuredCalls;
    private long growingSinceNanos;
    private @Nullable Long refusedNanos;

    private RequestBacklog(int callsMin) {
        this.callsMin = callsMin;
    }

    /** For calls whose requests wait in the client for the {@link ReceiveWindow}. Fewer than its minimum point to a stalled client. */
    static RequestBacklog ofUnread() {
        return new RequestBacklog(64);
    }

    /** For calls until their replies. Fewer than its minimum may only be slow calls, or wait for an election. */
    static RequestBacklog ofUnanswered() {
        return new RequestBacklog(1_024);
    }

    void add(int stream, long nowNanos) {
        if (waiting.isEmpty() || nowNanos - measuredNanos >= MEASURED_NANOS_MIN) {
            if (waiting.size() <= measuredCalls) {
                growingSinceNanos = nowNanos;
            }
            measuredCalls = waiting.size();
            measuredNanos = nowNanos;
        }
        waiting.put(stream, new Arrival(nowNanos, served));
    }

    /** Notes that the server has ended the wait of a call. */
    void serve(int stream) {
        served += waiting.remove(stream) == null ? 0 : 1;
    }

    void remove(int stream) {
        waiting.remove(stream);
    }

    /**
     * Decides whether a new call may join the backlog. Its expected wait is the number of waiting calls divided by the rate at
     * which the server has served calls since the oldest one arrived.
     *
     * <p>A burst or a cold start often drains in time, so the first call is refused only if all of this holds:
     *
     * <ul>
     *   <li>The expected wait exceeds a third of the call's timeout.
     *   <li>The oldest call has waited for more than 500 ms.
     *   <li>The backlog has grown for a third of the timeout, or the oldest call has waited for two thirds of it.
     * </ul>
     *
     * <p>For 2 s after each refusal, a call is refused as soon as its expected wait exceeds a ninth of its timeout, because
     * waiting calls cost both sides memory and CPU time. A backlog of fewer than {@code callsMin} calls admits every call.
     */
    boolean admits(Duration timeout, long nowNanos) {
        if (waiting.size() < callsMin) {

            return true;
        }
        Arrival oldest = waiting.values().iterator().next();
        long nanos = nowNanos - oldest.nanos;
        long third = TimeUnit.NANOSECONDS.convert(timeout) / 3;
        long expectedNanos = nanos / (served - oldest.servedBefore + 1) * waiting.size();
        boolean grows = waiting.size() > measuredCalls && nowNanos - measuredNanos < 2 * MEASURED_NANOS_MIN;
        boolean lasts =
                nanos > MEASURED_NANOS_MIN && (nanos > 2 * third || (grows && nowNanos - growingSinceNanos > third));
        boolean isShedding = refusedNanos != null && nowNanos - refusedNanos < SHEDDING_NANOS;
        if (isShedding ? expectedNanos > third / 3 : lasts && expectedNanos > third) {
            refusedNanos = nowNanos;
            return false;
        }
        return true;
    }
}

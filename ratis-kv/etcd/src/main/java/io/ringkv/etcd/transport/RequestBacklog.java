package io.ringkv.etcd.transport;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Calls of one connection that wait for the server. Under a lasting overload such a queue would grow until every call
 * is served just after its caller has left. Pure.
 */
final class RequestBacklog {

    /** A shorter wait says too little about the server's rate, however short the timeouts are. */
    private static final long MEASURED_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

    /** Refusals empty the backlog for moments. If that ended them, it would grow up to the timeout again and again. */
    private static final long SHEDDING_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Fewer calls are no queue: they are slow by themselves, or their client has stalled. */
    private static final int CALLS_MIN = 64;

    private record Arrival(long nanos, long servedBefore) {}

    private final Map<Integer, Arrival> waiting = new LinkedHashMap<>();
    private long served;
    private long measuredNanos;
    private int measuredCalls;
    private long growingSinceNanos;
    private @Nullable Long refusedNanos;

    /**
     * The shortest wait of the calls that were served in this period of measurement, and in the one before; 0 if none
     * was.
     */
    private long leastWaitNanos;

    private long earlierLeastWaitNanos;

    /** How long every served call of the last two periods has waited at least; 0 if the waits were falling. */
    private long standingWaitNanos;

    void add(int stream, long nowNanos) {
        if (waiting.isEmpty() || nowNanos - measuredNanos >= MEASURED_NANOS_MIN) {
            if (waiting.size() <= measuredCalls) {
                growingSinceNanos = nowNanos;
            }
            measuredCalls = waiting.size();
            measuredNanos = nowNanos;
            standingWaitNanos = leastWaitNanos < earlierLeastWaitNanos * 9 / 10
                    ? 0
                    : Math.min(leastWaitNanos, earlierLeastWaitNanos);
            earlierLeastWaitNanos = leastWaitNanos;
            leastWaitNanos = 0;
        }
        waiting.put(stream, new Arrival(nowNanos, served));
    }

    /** Notes that the server has ended the wait of a call. */
    void serve(int stream, long nowNanos) {
        Arrival arrival = waiting.remove(stream);
        if (arrival != null) {
            served++;
            long waitNanos = Math.max(1, nowNanos - arrival.nanos);
            leastWaitNanos = leastWaitNanos == 0 ? waitNanos : Math.min(leastWaitNanos, waitNanos);
        }
    }

    void remove(int stream) {
        waiting.remove(stream);
    }

    /**
     * Whether the calls wait because of an overload that will not drain in time. A refusal fails a call, so the
     * evidence has to be strong: even the quickest served calls have waited for two thirds of this timeout, or for half
     * of it while the CPU of this server is short, and their waits do not fall. The least wait is the measure of CoDel
     * (RFC 8289).
     *
     * <p>During an election or an outage no call is served, and afterwards the waits fall. So neither counts as an
     * overload.
     */
    boolean isOverloaded(Duration timeout, BooleanSupplier isCpuShort, long nowNanos) {
        long sixth = TimeUnit.NANOSECONDS.convert(timeout) / 6;
        return waiting.size() >= CALLS_MIN
                && (isShedding(nowNanos)
                        || standingWaitNanos > 4 * sixth
                        || (standingWaitNanos > 3 * sixth && isCpuShort.getAsBoolean()));
    }

    private boolean isShedding(long nowNanos) {
        return refusedNanos != null && nowNanos - refusedNanos < SHEDDING_NANOS;
    }

    /**
     * Decides whether a new call may join the backlog. Its expected wait is the number of waiting calls divided by the
     * rate at which the server has served calls since the oldest one arrived.
     *
     * <p>A burst or a cold start often drains in time, so the first call is refused only if all of this holds:
     *
     * <ul>
     *   <li>The expected wait exceeds a third of the call's timeout.
     *   <li>The oldest call has waited for more than 500 ms.
     *   <li>The backlog has grown for a third of the timeout, or the oldest call has waited for two thirds of it.
     * </ul>
     *
     * <p>For 2 s after each refusal, a call is refused as soon as its expected wait exceeds a ninth of its timeout,
     * because waiting calls cost both sides memory and CPU time.
     */
    boolean admits(Duration timeout, long nowNanos) {
        if (waiting.size() < CALLS_MIN) {

            return true;
        }
        Arrival oldest = waiting.values().iterator().next();
        long nanos = nowNanos - oldest.nanos;
        long third = TimeUnit.NANOSECONDS.convert(timeout) / 3;
        long expectedNanos = nanos / (served - oldest.servedBefore + 1) * waiting.size();
        boolean grows = waiting.size() > measuredCalls && nowNanos - measuredNanos < 2 * MEASURED_NANOS_MIN;
        boolean lasts =
                nanos > MEASURED_NANOS_MIN && (nanos > 2 * third || (grows && nowNanos - growingSinceNanos > third));
        if (isShedding(nowNanos) ? expectedNanos > third / 3 : lasts && expectedNanos > third) {
            refusedNanos = nowNanos;
            return false;
        }
        return true;
    }
}

package io.ringkv.process.rpc;

import io.grpc.Context;
import io.grpc.Deadline;
import java.util.concurrent.TimeUnit;

/** The timeout for passing a query on to a manager, which takes longer to answer the more shards there are. */
public final class RelayTimeout {

    private static final long MILLIS_MIN = 2_000;

    private RelayTimeout() {}

    /**
     * Returns most of the time that the caller is willing to wait; the rest is for a fallback. Must be called on the
     * thread that received the call.
     */
    public static long millis() {
        Deadline deadline = Context.current().getDeadline();
        return deadline == null
                ? MILLIS_MIN
                : Math.max(MILLIS_MIN, deadline.timeRemaining(TimeUnit.MILLISECONDS) / 4 * 3);
    }
}

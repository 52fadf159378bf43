package io.ringkv.client;

import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import java.time.Duration;

/**
 * The options of a write. Immutable; each {@code with} method returns a modified copy.
 *
 * @param timeout the timeout, including retries; 1 ms to 5 min, default 5 s. The last fifth of it, at most 1 s, is
 *     reserved for querying the outcome of a write that got no reply.
 */
public record WriteOptions(Duration timeout) {

    private static final WriteOptions DEFAULTS =
            new WriteOptions(Duration.ofMillis(Limits.DEFAULT_REQUEST_TIMEOUT_MILLIS));

    /** @throws io.ringkv.common.error.RingKvException TIMEOUT_INVALID */
    public WriteOptions {
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
    }

    /** Returns the default options. */
    public static WriteOptions defaults() {
        return DEFAULTS;
    }

    /** Returns a copy with the given timeout. */
    public WriteOptions withTimeout(Duration changed) {
        return new WriteOptions(changed);
    }
}

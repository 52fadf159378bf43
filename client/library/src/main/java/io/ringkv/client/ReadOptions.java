package io.ringkv.client;

import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import java.time.Duration;
import java.util.Objects;

/**
 * The options of a read. Immutable; each {@code with} method returns a modified copy.
 *
 * @param consistency the consistency level; default {@link Consistency#LINEARIZABLE}
 * @param timeout the timeout, including retries; 1 ms to 5 min, default 5 s
 * @param metadataOnly whether to omit values from the result; default false
 */
public record ReadOptions(Consistency consistency, Duration timeout, boolean metadataOnly) {

    private static final ReadOptions DEFAULTS =
            new ReadOptions(Consistency.LINEARIZABLE, Duration.ofMillis(Limits.DEFAULT_REQUEST_TIMEOUT_MILLIS), false);

    /** @throws io.ringkv.common.error.RingKvException TIMEOUT_INVALID */
    public ReadOptions {
        Objects.requireNonNull(consistency, "consistency");
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
    }

    /** Returns the default options. */
    public static ReadOptions defaults() {
        return DEFAULTS;
    }

    /** Returns a copy with the given consistency level. */
    public ReadOptions withConsistency(Consistency changed) {
        return new ReadOptions(changed, timeout, metadataOnly);
    }

    /** Returns a copy with the given timeout. */
    public ReadOptions withTimeout(Duration changed) {
        return new ReadOptions(consistency, changed, metadataOnly);
    }

    /** Returns a copy that omits values if the argument is true. */
    public ReadOptions withMetadataOnly(boolean changed) {
        return new ReadOptions(consistency, timeout, changed);
    }
}

package io.ringkv.client;

import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * The options of a write. Immutable; each {@code with} method returns a modified copy.
 *
 * @param timeout the timeout, including retries; 1 ms to 5 min, default 5 s. The last fifth of it, at most 1 s, is
 *     reserved for querying the outcome of a write that got no reply.
 * @param idempotencyKey makes a write apply once even if several clients send it, for example before and after a
 *     restart. The shard keeps the result for an hour and returns it for a repetition; a different write with that key
 *     on that shard fails with IDEMPOTENCY_KEY_REUSED. Default: none
 * @param expiry when the keys that the write sets are deleted. By default a put removes the key's expiry and an
 *     increment keeps it
 */
public record WriteOptions(Duration timeout, Optional<Bytes> idempotencyKey, Optional<Expiry> expiry) {

    private static final WriteOptions DEFAULTS = new WriteOptions(
            Duration.ofMillis(Limits.DEFAULT_REQUEST_TIMEOUT_MILLIS), Optional.empty(), Optional.empty());

    /** @throws io.ringkv.common.error.RingKvException TIMEOUT_INVALID */
    public WriteOptions {
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
        Objects.requireNonNull(idempotencyKey, "idempotencyKey");
        Objects.requireNonNull(expiry, "expiry");
    }

    /** Returns the default options. */
    public static WriteOptions defaults() {
        return DEFAULTS;
    }

    /** Returns a copy with the given timeout. */
    public WriteOptions withTimeout(Duration changed) {
        return new WriteOptions(changed, idempotencyKey, expiry);
    }

    /** Returns a copy with the given idempotency key, which must be unique, such as a random UUID. */
    public WriteOptions withIdempotencyKey(Bytes key) {
        return new WriteOptions(timeout, Optional.of(key), expiry);
    }

    /** Returns a copy whose keys are deleted after a time to live of 1 ms or more. */
    public WriteOptions withTtl(Duration ttl) {
        return new WriteOptions(timeout, idempotencyKey, Optional.of(Expiry.after(ttl)));
    }

    /** Returns a copy whose keys are deleted when the lease has ended. */
    public WriteOptions withLease(LeaseId lease) {
        return new WriteOptions(timeout, idempotencyKey, Optional.of(Expiry.with(lease)));
    }
}

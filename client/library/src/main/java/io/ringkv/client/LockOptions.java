package io.ringkv.client;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * How to acquire a lock. Immutable; each {@code with} method returns a modified copy.
 *
 * @param value the value of the lock's key while it is held, such as the holder's address; default empty
 * @param ttl how long the lock outlives a holder that has stopped renewing it; 5 s to 1 h, default 15 s
 * @param maxWait how long to wait for another holder; zero to try once. By default there is no limit
 * @param timeout the timeout of each request while acquiring the lock; default 5 s
 * @param lease the caller's lease that keeps the lock; by default each acquisition grants one
 */
public record LockOptions(
        Bytes value, Duration ttl, Optional<Duration> maxWait, Duration timeout, Optional<Lease> lease) {
    /** @throws RingKvException if the value is too large, or the TTL or the timeout is out of bounds */
    public LockOptions {
        LimitChecks.checkValueLength(value.size());
        LimitChecks.checkLeaseMillis(TimeUnit.MILLISECONDS.convert(ttl));
        Objects.requireNonNull(maxWait, "maxWait");
        Objects.requireNonNull(lease, "lease");
        LimitChecks.checkRequestTimeoutMillis(TimeUnit.MILLISECONDS.convert(timeout));
    }

    /** Returns the default options. */
    public static LockOptions defaults() {
        return new LockOptions(
                Bytes.empty(), Leases.DEFAULT_TTL, Optional.empty(), Calls.DEFAULT_TIMEOUT, Optional.empty());
    }

    /** Returns a copy with the given value. */
    public LockOptions withValue(Bytes changed) {
        return new LockOptions(changed, ttl, maxWait, timeout, lease);
    }

    /** Returns a copy with the given TTL. */
    public LockOptions withTtl(Duration changed) {
        return new LockOptions(value, changed, maxWait, timeout, lease);
    }

    /** Returns a copy with the given limit for waiting. */
    public LockOptions withMaxWait(Duration changed) {
        return new LockOptions(value, ttl, Optional.of(changed), timeout, lease);
    }

    /** Returns a copy with the given timeout for each request. */
    public LockOptions withTimeout(Duration changed) {
        return new LockOptions(value, ttl, maxWait, changed, lease);
    }

    /**
     * Returns a copy that keeps the lock with this lease and its TTL, which halves the writes for each acquisition. One
     * lease can keep many locks, and outlives their release. The client lets it expire only if a failure leaves unknown
     * whether the lock is held, because the lock could otherwise stay held for ever.
     */
    public LockOptions withLease(Lease shared) {
        return new LockOptions(value, shared.ttl(), maxWait, timeout, Optional.of(shared));
    }
}

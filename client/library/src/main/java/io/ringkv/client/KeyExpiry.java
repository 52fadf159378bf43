package io.ringkv.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * When an existing key expires.
 *
 * @param remaining the time left of its TTL or lease; empty if it never expires, and zero if it is about to be deleted
 * @param lease the lease that it is attached to
 * @param deadline the time of day at which it expires, if it counts wall-clock time
 */
public record KeyExpiry(Optional<Duration> remaining, Optional<LeaseId> lease, Optional<Instant> deadline) {

    /** What gives a written key the same expiry; empty if there is none. A TTL that has passed becomes 1 ms. */
    public Optional<Expiry> toExpiry() {
        return lease.map(Expiry::with)
                .or(() -> deadline.map(Expiry::at))
                .or(() -> remaining.map(left -> Expiry.after(left.isZero() ? Duration.ofMillis(1) : left)));
    }
}

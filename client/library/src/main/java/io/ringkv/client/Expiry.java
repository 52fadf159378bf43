package io.ringkv.client;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * When a key is deleted. By default, a TTL or lease never ends early; it is late by the time for which its shard had no
 * leader.
 */
public sealed interface Expiry {
    /** At a time of day, by the clock of the shard's leader, so that downtime counts. */
    static Expiry at(Instant deadline) {
        return new At(deadline);
    }

    /** After a time to live of 1 ms or more. */
    static Expiry after(Duration ttl) {
        return new Ttl(ttl);
    }

    /** When a lease has ended. */
    static Expiry with(LeaseId lease) {
        return new Leased(lease);
    }

    /**
     * After a time to live.
     *
     * @param ttl 1 ms to 8900 years
     */
    record Ttl(Duration ttl) implements Expiry {
        /** @throws RingKvException TTL_INVALID */
        public Ttl {
            LimitChecks.checkTtlMillis(TimeUnit.MILLISECONDS.convert(ttl));
        }
    }

    /**
     * When a lease has ended.
     *
     * @param lease the lease; if it has ended already, the write fails with LEASE_ENDED
     */
    record Leased(LeaseId lease) implements Expiry {
        /** The lease may not be null. */
        public Leased {
            Objects.requireNonNull(lease, "lease");
        }
    }

    /**
     * At a time of day.
     *
     * @param deadline after 1970; if it has passed, the key is written and then expires
     */
    record At(Instant deadline) implements Expiry {
        /** @throws RingKvException TTL_INVALID */
        public At {
            LimitChecks.checkTtlMillis(TimeUnit.MILLISECONDS.convert(Duration.between(Instant.EPOCH, deadline)));
        }
    }
}

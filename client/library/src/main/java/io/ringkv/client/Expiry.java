package io.ringkv.client;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** When a key is deleted. Expiry is never early; it is late by the time for which the key's shard had no leader. */
public sealed interface Expiry {
    /** After a time to live of 1 s to 365 days. */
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
     * @param ttl 1 s to 365 days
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
}

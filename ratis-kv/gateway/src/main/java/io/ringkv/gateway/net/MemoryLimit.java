package io.ringkv.gateway.net;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the memory that all connections of a gateway hold in requests and replies. At the limit, connections wait
 * instead of reading on, with two exceptions: each has an allowance, so that small requests are always served, and one
 * at a time may exceed the limit, so that half-read requests cannot block each other.
 *
 * <p>Thread-safe. An account is used on the event loop of its connection, and takes the lock only near the limit.
 */
public final class MemoryLimit {
    /** What a connection may hold whatever the others hold. */
    static final int ALLOWANCE_BYTES = 16 << 10;

    private final long limitBytes;
    private final Set<Account> waiting = new LinkedHashSet<>();
    private final AtomicLong usedBytes = new AtomicLong();
    private volatile @Nullable Account exceeding;

    /** Creates the limit, of which nothing is used. */
    public MemoryLimit(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** What all connections hold. */
    public long usedBytes() {
        return usedBytes.get();
    }

    /** The most input that one connection may buffer for a client that takes no replies. */
    long pipelineBytesMax() {
        return Math.min(limitBytes / 2, 64 << 20);
    }

    RingKvException refusal() {
        return RingKvException.builder(ErrorCode.OVERLOADED)
                .sentence("Other requests and replies fill the gateway's memory limit of " + limitBytes + " bytes")
                .retryAfterMillis(TimeUnit.SECONDS.toMillis(1))
                .build();
    }

    private synchronized void wakeAll() {
        if (!waiting.isEmpty()) {
            waiting.forEach(account -> account.wake.run());
            waiting.clear();
        }
    }

    /** The share of one connection. */
    final class Account {
        private final Runnable wake;
        private long heldBytes;

        /** @param wake schedules another attempt after {@link #allows} has refused; called on any thread */
        Account(Runnable wake) {
            this.wake = wake;
        }

        boolean allows(long moreBytes) {
            if (heldBytes + moreBytes <= ALLOWANCE_BYTES || fits(moreBytes)) {
                return true;
            }
            synchronized (MemoryLimit.this) {
                // Another loop may just have freed memory, and found nobody waiting.
                if (fits(moreBytes)) {
                    return true;
                }
                if (exceeding == null) {
                    exceeding = this;
                }
                if (exceeding != this) {
                    waiting.add(this);
                }
                return exceeding == this;
            }
        }

        private boolean fits(long moreBytes) {
            return usedBytes() + moreBytes <= limitBytes;
        }

        void add(long bytes) {
            heldBytes += bytes;
            long used = usedBytes.addAndGet(bytes);
            if (bytes < -ALLOWANCE_BYTES && used < limitBytes) {
                wakeAll();
            }
        }

        /** Lets another connection exceed the limit if this one no longer needs to. */
        void settle(boolean hasCalls) {
            if (exceeding == this && ((!hasCalls && heldBytes <= ALLOWANCE_BYTES) || usedBytes() <= limitBytes / 2)) {
                exceeding = null;
                wakeAll();
            }
        }

        void close() {
            synchronized (MemoryLimit.this) {
                waiting.remove(this);
            }
            if (exceeding == this) {
                exceeding = null;
                wakeAll();
            }
        }
    }
}

package io.ringkv.server.storage.table;

import io.ringkv.common.time.NanoClock;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Remembers for a moment that a table is in the page cache, so that event loops may read it. If the kernel evicts a page within that
 * moment, a loop waits for the disk. Read threads renew the knowledge, and only for tables that are read often enough to repay the
 * check. Thread-safe.
 */
final class Residency {
    static final long VALID_NANOS = 1_000_000_000;
    static final long READS_PER_CHECK_MIN = 32;

    /** Checking this much of a file costs about as much as handing one read to a read thread. */
    private static final long CHECKED_BYTES_PER_READ = 1 << 20;

    /** Copying larger records takes longer than a hand-over, and would delay the other connections of a loop. */
    static final long MEAN_RECORD_BYTES_MAX = 4 << 10;

    private final BooleanSupplier check;
    private final NanoClock clock;
    private final long readsPerCheck;
    private final AtomicLong reads = new AtomicLong();
    private volatile long validUntilNanos;

    Residency(BooleanSupplier check, MergePolicy.Size table, NanoClock clock) {
        this.check = table.bytes() > table.entries() * MEAN_RECORD_BYTES_MAX ? () -> false : check;
        this.clock = clock;
        this.readsPerCheck = READS_PER_CHECK_MIN + table.bytes() / CHECKED_BYTES_PER_READ;
        this.validUntilNanos = clock.nanos();
    }

    boolean isResident() {
        return validUntilNanos - clock.nanos() > 0;
    }

    /** Counts a read by a thread that may wait for the disk. */
    void countBlockingRead() {
        if (!isResident() && reads.incrementAndGet() % readsPerCheck == 0 && check.getAsBoolean()) {
            validUntilNanos = clock.nanos() + VALID_NANOS;
        }
    }
}

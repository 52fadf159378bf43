package io.ringkv.shard;

import io.ringkv.common.Feature;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the stored values that the apply thread reads for one entry. A key of a few bytes in a request can name a
 * value of 1 MiB.
 *
 * <p>The limit decides the result of a log, so a change needs a new feature level. ApplyLimitsTest pins it.
 */
public final class ReadBudget {
    /**
     * Twice what the largest batch reads, so that a transaction can check and replace about as much. A transaction
     * above it is refused. In an entry above it, the later writes are sent again, which gives the shard's other clients
     * their turns.
     */
    private static final long BYTES_MAX = 256L << 20;

    /**
     * Opening a cursor and moving it take time whatever they find. These allow an entry 4096 scans, or about 250 000
     * steps.
     */
    private static final int BYTES_PER_SCAN = 64 << 10;

    private static final int BYTES_PER_STEP = 1 << 10;

    /** Half of a history, which is dropped with all its pins if one operation replaces more. */
    private static final long RANGE_WRITE_BYTES_MAX = 32L << 20;

    private boolean isEnforced;
    private long entryBytes;
    private long transactionLimit = BYTES_MAX;

    public void beginEntry(int level) {
        isEnforced = Feature.READ_BUDGET.isActive(level);
        entryBytes = 0;
    }

    public void beginTransaction() {
        transactionLimit = entryBytes + BYTES_MAX;
    }

    /**
     * Lowers the limit for the writes of a transaction that has scanned, whose sender may not know how much it deletes.
     */
    public void beginRangeWrites() {
        transactionLimit = Math.min(transactionLimit, entryBytes + RANGE_WRITE_BYTES_MAX);
    }

    /** Counts a record that was read, and returns it. */
    public byte @Nullable [] count(byte @Nullable [] record) {
        entryBytes += isEnforced && record != null ? record.length : 0;
        return record;
    }

    public void countScan() {
        entryBytes += BYTES_PER_SCAN;
    }

    public void countScanned(byte[] key, byte[] record) {
        entryBytes += BYTES_PER_STEP + key.length + record.length;
    }

    public boolean isTransactionTooLarge() {
        return entryBytes > transactionLimit;
    }

    public boolean isEntryFull() {
        return entryBytes >= BYTES_MAX;
    }
}

package io.ringkv.shard.keyspace;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeySpan;

/**
 * Bounds the records that one transaction compares, replaces and deletes, because they are all on the heap at once. It
 * counts only live records, so all replicas agree.
 */
public final class TxnBudget {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    static final int KEYS_MAX = 50_000;
    private static final long KEY_BYTES_MAX = 4 << 20;
    private static final long RECORD_BYTES_MAX = 32 << 20;

    /** The objects that a changed key needs. */
    private static final int HEAP_BYTES_PER_KEY = 256;

    /** A scan takes time even if it finds nothing, and nested transactions could ask for thousands. */
    private static final int SCANS_MAX = 256;

    private static final int BYTES_PER_SCAN = 4 << 10;

    /** From feature level 4 the budget has room for the largest transaction that a keyspace may allow. */
    private static final int LATER_SCANS_MAX = 2 * KeyspaceMessages.LARGEST_TXN_OPERATIONS;

    private static final long LATER_KEY_BYTES_MAX = 12 << 20;

    private final int scansMax;
    private final long keyBytesMax;
    private long scans;
    private long keys;
    private long keyBytes;
    private long recordBytes;

    /** The budget of a shard at this feature level. */
    public TxnBudget(int level) {
        this.scansMax = !Feature.KEYSPACE_TENANTS.isActive(level) ? SCANS_MAX : LATER_SCANS_MAX;
        this.keyBytesMax = !Feature.KEYSPACE_TENANTS.isActive(level) ? KEY_BYTES_MAX : LATER_KEY_BYTES_MAX;
    }

    /** Counts a record, and returns whether it fits. */
    boolean tryAdd(byte[] dataKey, byte[] record) {
        keys++;
        keyBytes += dataKey.length;
        recordBytes += record.length;
        return hasRoom();
    }

    boolean hasRoom() {
        return keys <= KEYS_MAX && keyBytes <= keyBytesMax && recordBytes <= RECORD_BYTES_MAX;
    }

    void add(byte[] dataKey, byte[] record) {
        if (!tryAdd(dataKey, record)) {
            throw new KeyspaceRefusedException(ErrorCode.TXN_TOO_LARGE);
        }
    }

    void addScan(KeySpan span) {
        KeyspaceRefusedException.unless(span.getEnd().isEmpty() || ++scans <= scansMax, ErrorCode.TXN_TOO_LARGE);
    }

    /** The work so far, as it counts towards the limit of an entry. */
    long costBytes() {
        return scans * BYTES_PER_SCAN + keys * HEAP_BYTES_PER_KEY + keyBytes + recordBytes;
    }
}

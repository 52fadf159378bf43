package io.ringkv.server.shard.keyspace;

import io.ringkv.common.error.ErrorCode;

/**
 * Bounds the records that one transaction compares, replaces and deletes, because they are all on the heap at once. It counts
 * only live records, so all replicas agree.
 */
public final class TxnBudget {
    static final int KEYS_MAX = 50_000;
    private static final long KEY_BYTES_MAX = 4 << 20;
    private static final long RECORD_BYTES_MAX = 32 << 20;

    /** The objects that a changed key needs. */
    private static final int HEAP_BYTES_PER_KEY = 256;

    private long keys;
    private long keyBytes;
    private long recordBytes;

    /** Counts a record, and returns whether it fits. */
    boolean tryAdd(byte[] dataKey, byte[] record) {
        keys++;
        keyBytes += dataKey.length;
        recordBytes += record.length;
        return keys <= KEYS_MAX && keyBytes <= KEY_BYTES_MAX && recordBytes <= RECORD_BYTES_MAX;
    }

    void add(byte[] dataKey, byte[] record) {
        if (!tryAdd(dataKey, record)) {
            throw new Refused(ErrorCode.TXN_TOO_LARGE);
        }
    }

    long heapBytes() {
        return keys * HEAP_BYTES_PER_KEY + keyBytes + recordBytes;
    }
}

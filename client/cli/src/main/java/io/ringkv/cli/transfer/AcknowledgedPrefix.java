package io.ringkv.cli.transfer;

import io.ringkv.cli.transfer.format.TransferRecord;
import java.util.TreeMap;

/**
 * Tracks the longest prefix of the input that is fully acknowledged, while acknowledgements arrive in any order. Not
 * thread-safe: callers hold a lock.
 */
final class AcknowledgedPrefix {
    /** Estimated memory overhead of a record, in addition to its key and value. */
    private static final int OBJECT_BYTES = 200;

    private final TreeMap<Long, TransferRecord> beyond = new TreeMap<>();
    private final DataDigest digest = new DataDigest();
    private long beyondBytes;

    /** Notes that the record with this number, from 0, is acknowledged. */
    void acknowledge(long number, TransferRecord record) {
        beyond.put(number, record);
        beyondBytes += bytes(record);
        while (!beyond.isEmpty() && beyond.firstKey() == digest.count()) {
            TransferRecord next = beyond.pollFirstEntry().getValue();
            beyondBytes -= bytes(next);
            digest.add(next);
        }
    }

    /** Number of records from the beginning that are all acknowledged. */
    long length() {
        return digest.count();
    }

    /** Number of acknowledged records that come after a gap. */
    int beyond() {
        return beyond.size();
    }

    /** Approximate memory used by the records after a gap. */
    long beyondBytes() {
        return beyondBytes;
    }

    private static long bytes(TransferRecord record) {
        return record.size() + OBJECT_BYTES;
    }

    String digest() {
        return digest.hex();
    }
}

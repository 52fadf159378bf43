package io.ringkv.shard.history;

import io.ringkv.shard.RecordChanges;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Reads change records in ascending order. A block of a table holds more than a hundred of them, and a lookup of each
 * would read and decompress it again. Not thread-safe.
 *
 * <p>Invariant: it returns what a lookup would, provided that the caller changes only records that it has already read.
 */
final class ChangeReader {
    /** A scan reads a block of each run, so it costs about as much as this many lookups. */
    private static final int SCAN_RECORDS_MIN = 16;

    private static final int SCAN_BYTES_MAX = 64 << 10;

    private final RecordChanges changes;
    private final Map<Long, byte[]> ahead = new HashMap<>();
    private long aheadBytes;
    private boolean hasRead;

    ChangeReader(RecordChanges changes) {
        this.changes = changes;
    }

    /**
     * The stored record of a revision, which must exist. The first call reads no other, because it often is the only
     * one.
     *
     * @param wantedMax how many records the caller may still read
     */
    byte[] read(long revision, int wantedMax) {
        if (hasRead && ahead.isEmpty() && wantedMax >= SCAN_RECORDS_MIN) {
            aheadBytes = 0;
            changes.scan(HistoryKeys.change(revision), HistoryKeys.change(revision + wantedMax), (key, record) -> {
                ahead.put(HistoryKeys.revisionOf(key), record);
                aheadBytes += record.length;
                return aheadBytes < SCAN_BYTES_MAX;
            });
        }
        hasRead = true;
        byte[] found = ahead.remove(revision);
        return found != null ? found : Objects.requireNonNull(changes.record(HistoryKeys.change(revision)));
    }
}

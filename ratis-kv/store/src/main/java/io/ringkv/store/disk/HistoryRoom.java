package io.ringkv.store.disk;

import io.ringkv.rpc.KeyspaceRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Divides a server's disk among the histories of its replicas. Pure.
 *
 * <p>Invariant: all histories together fill about a quarter of the space that writes may still use at most, so an undo
 * or a pin never makes the disk read-only by itself. Each replica gets the same share, so a disk that fills up shrinks
 * the largest history first, and leaves small ones.
 */
public final class HistoryRoom {
    /**
     * An undo needs room for the deleted values three more times: in the log, as data, and as the old data that no
     * merge has removed yet.
     */
    private static final int WRITABLE_DIVISOR = 4;

    /**
     * The part of the free space that history keeps on a full disk, so that backups and the undo of small deletions
     * still work there.
     */
    private static final int FULL_DISK_DIVISOR = 16;

    /** Enough for the changes between two reads of a backup, however many replicas share a full disk. */
    private static final long BYTES_MIN = 64 << 10;

    /** For a disk of unknown size. */
    public static final long UNKNOWN_DISK_BYTES = 1L << 30;

    private HistoryRoom() {}

    /**
     * The room of each replica.
     *
     * @param writableBytes how much may be written until the disk is read-only; negative beyond that
     * @param historyBytes what the histories of all replicas take now
     */
    static long of(long freeBytes, long writableBytes, long historyBytes, int replicas) {
        long all = Math.max(
                writableBytes > 0 ? (writableBytes + historyBytes) / WRITABLE_DIVISOR : 0,
                freeBytes / FULL_DISK_DIVISOR);
        return Math.max(BYTES_MIN, all / Math.max(1, replicas));
    }

    /**
     * Whether the logged room should be replaced. Small changes are not worth a log entry, and would break the promise
     * of an undo.
     */
    public static boolean isOutdated(long loggedBytes, long bytes) {
        return bytes < loggedBytes - loggedBytes / 4 || bytes > loggedBytes + loggedBytes / 2;
    }

    /** The keyspaces that a shard on a full disk compacts, largest history first, so that the others fit its room. */
    public static List<String> keyspacesToCompact(List<KeyspaceRecord> compactable, long roomBytes) {
        long excess =
                compactable.stream().mapToLong(KeyspaceRecord::getHistoryBytes).sum() - roomBytes;
        List<String> names = new ArrayList<>();
        for (KeyspaceRecord keyspace : compactable.stream()
                .sorted(Comparator.comparingLong(KeyspaceRecord::getHistoryBytes)
                        .reversed())
                .toList()) {
            if (excess > 0) {
                names.add(keyspace.getName());
                excess -= keyspace.getHistoryBytes();
            }
        }
        return names;
    }
}

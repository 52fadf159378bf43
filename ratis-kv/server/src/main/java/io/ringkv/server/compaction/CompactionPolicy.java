package io.ringkv.server.compaction;

import io.ringkv.common.time.Backoff;

/**
 * Decides when one replica is compacted without being asked. Pure; it is consulted at regular intervals.
 *
 * <p>A compaction is due when the replica's files are much larger than its data, and so little is being written that
 * the regular snapshots will not free them soon. It writes at most twice the data and frees about as much or more.
 */
final class CompactionPolicy {
    /**
     * A store, two copies and the log between them take about this multiple of the data; linked snapshots take less.
     */
    private static final long TOLERATED_TIMES_DATA = 4;

    /**
     * Under steady writes the log reaches back over two snapshot intervals, and a third snapshot is written before the
     * oldest goes. Without this further multiple of the data, a compaction would follow each regular snapshot.
     */
    private static final long MORE_TIMES_DATA_UNDER_WRITES = 3;

    /** Above the size of an empty replica of any release. */
    private static final long TOLERATED_BYTES = 5L << 20;

    /** A replica whose log grows by its excess within this many checks is left to the regular snapshots. */
    private static final long BUSY_CHECKS = 64;

    private static final int BACKOFF_CHECKS_MAX = 360;

    /**
     * The sizes of a replica at one moment.
     *
     * @param diskBytes of its store, snapshots and log
     * @param dataBytes of its keys, records and sessions
     * @param appliedBytes of all log entries that it has applied since it was opened
     */
    record Usage(long diskBytes, long dataBytes, long appliedBytes) {}

    private long appliedBytes;

    /** The excess that the last compaction could not free. It must not cause another one. */
    private long remainingBytes;

    private final Backoff backoff = new Backoff(1, BACKOFF_CHECKS_MAX);
    private int checksToSkip;

    /** Whether to compact now. */
    boolean isDue(Usage usage) {
        // The count starts over when the replica is reopened.
        long written = Math.abs(usage.appliedBytes() - appliedBytes);
        appliedBytes = usage.appliedBytes();
        long excess = excess(usage.diskBytes(), usage.dataBytes());
        remainingBytes = Math.min(remainingBytes, excess);
        if (checksToSkip > 0) {
            checksToSkip--;
            return false;
        }
        long regular = written == 0 ? 0 : MORE_TIMES_DATA_UNDER_WRITES * usage.dataBytes();
        return excess - remainingBytes - regular > Math.max(TOLERATED_BYTES, written * BUSY_CHECKS);
    }

    /** Whether it still waits after a failure. */
    boolean isWaiting() {
        return checksToSkip > 0;
    }

    private static long excess(long diskBytes, long dataBytes) {
        return Math.max(0, diskBytes - TOLERATED_TIMES_DATA * dataBytes);
    }

    /** Records a compaction that succeeded. What was written or deleted while it ran can be freed by the next one. */
    void succeeded(Usage before, Usage after) {
        long written = Math.abs(after.appliedBytes() - before.appliedBytes());
        // A write takes space in the log and in the store.
        remainingBytes = excess(after.diskBytes() - 2 * written, Math.max(before.dataBytes(), after.dataBytes()));
        backoff.succeeded();
        checksToSkip = 0;
    }

    /** Records a compaction that failed, and doubles the wait for the next one. */
    void failed() {
        checksToSkip = (int) backoff.failed();
    }
}

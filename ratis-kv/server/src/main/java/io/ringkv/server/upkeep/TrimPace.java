package io.ringkv.server.upkeep;

/**
 * Decides whether a leader leaves trimming to the writes, each of which trims up to two changes. When a backup moves
 * its pin, a minute of changes is due at once, and back-to-back TRIMs would take most of the apply thread from the
 * writes. Pure.
 *
 * <p>Invariant: TRIM waits only after a tick in which the history has shrunk, so the wait cannot let it grow without
 * bound.
 */
final class TrimPace {
    /** With fewer revisions in a tick, the writes would trim too slowly, and the shard has time for TRIM. */
    private static final int BUSY_REVISIONS = 100;

    private long sinceMillis;
    private long revisionThen;
    private long bytesThen;
    private boolean writesSuffice;

    /** Takes the shard's time, its revision and the size of its history. */
    boolean leavesToWrites(long nowMillis, long revision, long bytes) {
        if (nowMillis - sinceMillis >= ShardUpkeep.TICK_MILLIS) {
            writesSuffice = revision - revisionThen >= BUSY_REVISIONS && bytes < bytesThen;
            sinceMillis = nowMillis;
            revisionThen = revision;
            bytesThen = bytes;
        }
        return writesSuffice;
    }
}

package io.ringkv.raft.snapshot;

import io.ringkv.jvm.JvmMemory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory that all logs of a process take together. Ratis keeps a record in memory for each entry of a log
 * (Ratis: {@code LogSegment.Records}) until the entry is deleted, which takes two snapshots after it. Without a limit,
 * large states, whose snapshots are rare, or very many groups would fill the heap.
 *
 * <p>Invariant: when more entries than the limit came after the last snapshots, at least one log is
 * {@linkplain Share#isTooLong too long}; so the logs hold at most about twice the limit, and a quarter more while
 * leaders wait for their followers. As much again may be {@linkplain Share#tryKeep kept} for the receivers of
 * snapshots.
 *
 * <p>It also limits the bytes that a restart replays of the logs whose snapshots are cheap.
 *
 * <p>Thread-safe.
 */
public final class SnapshotPressure {
    /** Measured in a running server. */
    private static final int HEAP_BYTES_PER_ENTRY = 150;

    /** Half of the share is for the entries since the last snapshots; those before take as much again at most. */
    private static final SnapshotPressure PROCESS =
            new SnapshotPressure(JvmMemory.ofProcess().logRecordBytes() / 2 / HEAP_BYTES_PER_ENTRY);

    /** A process that has just started replays this much in a few seconds. */
    private static final long REPLAY_BYTES_MAX = 32L << 20;

    /** Less is not worth a file of its own. */
    static final long REPLAY_BYTES_MIN = 4L << 20;

    private final long entriesMax;
    private final AtomicLong entries = new AtomicLong();
    private final AtomicLong keptEntries = new AtomicLong();
    private final AtomicInteger logs = new AtomicInteger();
    private final AtomicLong replayBytes = new AtomicLong();
    private final AtomicInteger replayedLogs = new AtomicInteger();

    /**
     * @param entriesMax entries since the last snapshots, of all logs together, beyond which the longest are too long
     */
    public SnapshotPressure(long entriesMax) {
        this.entriesMax = entriesMax;
    }

    /** The instance for this process, whose groups share one heap. */
    public static SnapshotPressure ofProcess() {
        return PROCESS;
    }

    /** Registers a log that is being opened. */
    public Share join() {
        logs.incrementAndGet();
        return new Share();
    }

    /** The part of one log. Written by one thread at a time. */
    public final class Share implements AutoCloseable {
        private volatile long own;
        private long ownKept;
        private long ownReplayBytes;
        private volatile boolean closed;

        /** Sets the number of entries since the last snapshot. */
        public void set(long since) {
            if (!closed) {
                entries.addAndGet(since - own);
                own = since;
            }
        }

        /**
         * Whether all logs together exceed the limit, and this one has at least the average length. Any thread.
         *
         * @param times factor applied to the limit
         */
        public boolean isTooLong(double times) {
            long all = entries.get();
            return !closed && all > times * entriesMax && own >= all / Math.max(1, logs.get());
        }

        /** Sets the number of entries that this log keeps only for a follower. Returns whether all such entries fit. */
        public boolean tryKeep(long kept) {
            if (!closed && kept != ownKept) {
                keptEntries.addAndGet(kept - ownKept);
                ownKept = kept;
            }
            return keptEntries.get() <= 2 * entriesMax;
        }

        /** Sets the bytes of the log that a cheap snapshot would save a restart. */
        public void setReplayBytes(long bytes) {
            if (!closed && bytes != ownReplayBytes) {
                replayBytes.addAndGet(bytes - ownReplayBytes);
                replayedLogs.addAndGet(Long.signum(bytes) - Long.signum(ownReplayBytes));
                ownReplayBytes = bytes;
            }
        }

        /** Whether a restart would replay too much of all logs together, and at least the average of this one. */
        public boolean slowsRestart() {
            long all = replayBytes.get();
            return all > REPLAY_BYTES_MAX
                    && ownReplayBytes >= Math.max(REPLAY_BYTES_MIN, all / Math.max(1, replayedLogs.get()));
        }

        /** The log is no longer open. */
        @Override
        public void close() {
            if (!closed) {
                set(0);
                tryKeep(0);
                setReplayBytes(0);
                closed = true;
                logs.decrementAndGet();
            }
        }
    }
}

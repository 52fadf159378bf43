package io.ringkv.raft.workaround;

import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.LogSegments;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Callable;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets Ratis evict replayed log segments from the heap after a restart. Ratis starts its eviction limit at the snapshot
 * and advances it only when it closes a segment (Ratis: {@code SegmentedRaftLog#openImpl}). A restarted member would
 * keep all entries since the snapshot in the heap until the next segment is full. With a large state that is gigabytes,
 * and the process would run out of memory at every start.
 *
 * <p>Invariant: an entry that is evicted earlier than Ratis would evict it is applied, and so is never truncated, and
 * lies in a segment that was closed before the group was opened.
 *
 * <p>Thread-safe.
 */
public final class LogCache {
    private static final Logger LOG = LoggerFactory.getLogger(LogCache.class);

    /** End indexes of the segments that were closed before the group was opened and are not replayed yet. */
    private final Deque<Long> closedEnds = new ArrayDeque<>();

    private final Callable<RaftLog> log;
    private volatile long next = Long.MAX_VALUE;
    private volatile long appliedIndex = -1;

    /** Index of the last snapshot that was received from a leader. */
    private long receivedIndex = -1;

    /** Ratis' eviction limit. Looked up at the first entry, because the log cannot be found while the group closes. */
    private @Nullable RaftLogIndex limit;

    /** @param log asked for it once it is open */
    public LogCache(Callable<RaftLog> log) {
        this.log = log;
    }

    /** The log is about to be opened. Reads the names of its files. */
    public synchronized void begin(GroupDirectory directory) throws IOException {
        closedEnds.clear();
        limit = null;
        directory.segments().stream()
                .mapToLong(LogSegments.Segment::end)
                .filter(end -> end >= 0)
                .forEach(closedEnds::add);
        findNext();
    }

    private void findNext() {
        Long first = closedEnds.peek();
        next = first == null ? Long.MAX_VALUE : first;
    }

    /** The log is cut before this index. */
    public synchronized void cutBefore(long index) {
        closedEnds.removeIf(end -> end >= index);
        findNext();
    }

    /** The log is applied up to this index. Neither waits nor touches a disk. */
    public void applied(long index) {
        appliedIndex = index;
        if (next < Long.MAX_VALUE) {
            letGo(index);
        }
    }

    private synchronized void letGo(long index) {
        try {
            RaftLogIndex known = limit;
            if (known == null) {
                known = RatisInternals.evictionLimit(log.call());
                limit = known;
            }
            long end = -1;
            while (!closedEnds.isEmpty() && closedEnds.peek() <= index) {
                end = closedEnds.remove();
            }
            known.updateToMax(end, change -> {});
        } catch (Exception | LinkageError e) {
            closedEnds.clear();
            LOG.warn("event=log-stays-in-memory index={}", index, e);
        }
        findNext();
    }

    /** A received snapshot is about to replace the log. */
    public synchronized void installingSnapshot(long index) {
        receivedIndex = index;
    }

    /** A change to the segments of the log. */
    @FunctionalInterface
    public interface SegmentChange {
        void run() throws ReflectiveOperationException;
    }

    /**
     * Runs the change unless Ratis may be installing a snapshot. An installation has ended once a later entry is
     * applied, because installing and committing both hold the division's monitor. Call it under the lock of the log.
     */
    public synchronized void unlessInstallingSnapshot(SegmentChange change) throws ReflectiveOperationException {
        if (receivedIndex < 0 || appliedIndex > receivedIndex) {
            change.run();
        }
    }

    /**
     * Stops the cache eviction thread of a log that failed to open. Ratis leaks that thread, and with it the log's
     * buffer (Ratis: constructor of {@code SegmentedRaftLog}).
     */
    public static void abandon(RaftGroupMemberId member) {
        String name = InterruptibleEviction.threadName(member);
        Thread[] threads = new Thread[2 * Thread.activeCount()];
        int count = Thread.enumerate(threads);
        for (int i = 0; i < count; i++) {
            if (threads[i].getName().startsWith(name)) {
                threads[i].interrupt();
            }
        }
    }
}

package io.ringkv.raft.workaround;

import io.ringkv.raft.storage.GroupDirectory;
import java.io.IOException;
import java.lang.reflect.Field;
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
 * Lets the log of a group that was opened let go of the entries it has in memory. Ratis notes up to where they may leave it
 * when it closes a file, and begins at the snapshot (Ratis: {@code SegmentedRaftLog#openImpl}). So a member that reads its log
 * again after a restart, all of it since the snapshot, would keep it all in the heap until the next file is full: gigabytes
 * where the state is large, and a process that ends for want of memory at each start.
 *
 * <p>Invariant: what is let go of earlier than Ratis would is applied, thus never cut off, and lies in a file that was closed
 * before the group was opened.
 *
 * <p>Thread-safe.
 */
public final class LogCache {
    private static final Logger LOG = LoggerFactory.getLogger(LogCache.class);

    /** Last entries of the files that were closed then, and are not applied again yet. */
    private final Deque<Long> closedEnds = new ArrayDeque<>();

    private final Callable<RaftLog> log;
    private volatile long next = Long.MAX_VALUE;

    /** Up to where entries may leave memory. Asked for with the first entry: while a group is closed its log cannot be found any more. */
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
                .mapToLong(GroupDirectory.Segment::end)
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
        if (next < Long.MAX_VALUE) {
            letGo(index);
        }
    }

    private synchronized void letGo(long index) {
        try {
            RaftLogIndex known = limit;
            if (known == null) {
                known = (RaftLogIndex) valueOf(valueOf(log.call(), "fileLogWorker"), "safeCacheEvictIndex");
                limit = known;
            }
            long end = -1;
            while (!closedEnds.isEmpty() && closedEnds.peek() <= index) {
                end = closedEnds.remove();
            }
            known.updateToMax(end, change -> {});
        } catch (Exception e) {
            closedEnds.clear();
            LOG.warn("event=log-stays-in-memory index={}", index, e);
        }
        findNext();
    }

    private static Object valueOf(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    /**
     * Ends the thread that looks after the memory of a log that could not be opened. Ratis forgets it, and with it the log's
     * buffer (Ratis: constructor of {@code SegmentedRaftLog}).
     */
    public static void abandon(RaftGroupMemberId member) {
        String name = member + "-cacheEviction";
        Thread[] threads = new Thread[2 * Thread.activeCount()];
        int count = Thread.enumerate(threads);
        for (int i = 0; i < count; i++) {
            if (threads[i].getName().startsWith(name)) {
                threads[i].interrupt();
            }
        }
    }
}

package io.ringkv.raft.workaround;

import static io.ringkv.raft.workaround.RatisInternals.field;
import static io.ringkv.raft.workaround.RatisInternals.method;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache;
import org.apache.ratis.util.AutoCloseableLock;
import org.jspecify.annotations.Nullable;

/**
 * Measures, evicts and purges the segments of one Ratis log. Ratis has no API for this, so its package-private methods
 * are called by reflection. Thread-safe.
 *
 * <p>Only closed segments are evicted. Ratis could read an evicted entry of the open segment back from its file, but
 * that read fails if the log writer appends to the file or renames it meanwhile. So the open segment is closed first.
 */
public final class CachedSegments {

    /** Estimated heap of a cached entry beyond its serialized size: protobuf objects and a map node. */
    private static final int ENTRY_OVERHEAD_BYTES = 256;

    /** With a longer queue the disk is slow or hangs, and adding a task to the queue could block. */
    private static final int UNFLUSHED_ENTRIES_MAX = 1_024;

    private static final Field CACHE = field(SegmentedRaftLog.class, "cache");
    private static final Method SEGMENT_AT = method(SegmentedRaftLogCache.class, "getSegment", long.class);
    private static final Method END = method(LogSegment.class, "getEndIndex");
    private static final Method CACHED_BYTES = method(LogSegment.class, "getTotalCacheSize");
    private static final Method EVICT = method(LogSegment.class, "evictCache");
    private static final Method ROLL = method(SegmentedRaftLogCache.class, "rollOpenSegment", boolean.class);
    private static final Method CLOSE_FILE =
            method(RatisInternals.LOG_WRITER.getType(), "closeLogSegment", LogSegment.class);
    private static final Method PURGE = method(SegmentedRaftLog.class, "purgeImpl", long.class);

    private final SegmentedRaftLog log;
    private final Object cache;
    private final Object writer;

    /** @param ratis the {@link LogSegment} with the entries from start to end, both included */
    private record Segment(Object ratis, long start, long end, long cachedBytes, boolean isOpen) {
        long heapBytes() {
            return cachedBytes <= 0 ? 0 : cachedBytes + (end - start + 1) * ENTRY_OVERHEAD_BYTES;
        }
    }

    public CachedSegments(RaftLog log) throws ReflectiveOperationException {
        this.log = (SegmentedRaftLog) log;
        this.cache = CACHE.get(log);
        this.writer = RatisInternals.LOG_WRITER.get(log);
    }

    /** The segments that have entries, oldest first. A concurrent purge or truncation may cut the list short. */
    @SuppressWarnings("ReferenceEquality")
    private List<Segment> segments() throws ReflectiveOperationException {
        List<Segment> found = new ArrayList<>();
        long start = log.getStartIndex();
        for (Object segment; (segment = SEGMENT_AT.invoke(cache, start)) != null; ) {
            long end = (long) END.invoke(segment);
            if (end < start) {
                break;
            }
            found.add(new Segment(segment, start, end, (long) CACHED_BYTES.invoke(segment), segment == openSegment()));
            start = end + 1;
        }
        return found;
    }

    /** Ratis returns the open segment for every index from its first one on. */
    private @Nullable Object openSegment() throws ReflectiveOperationException {
        return SEGMENT_AT.invoke(cache, Long.MAX_VALUE);
    }

    public LogCacheRules.Usage usage() throws ReflectiveOperationException {
        long closedBytes = 0;
        long openBytes = 0;
        for (Segment segment : segments()) {
            closedBytes += segment.isOpen ? 0 : segment.heapBytes();
            openBytes += segment.isOpen ? segment.heapBytes() : 0;
        }
        return new LogCacheRules.Usage(closedBytes, openBytes);
    }

    /**
     * Evicts the segments that end before the index and whose files are closed, except the one with the entry to apply
     * next.
     */
    public void evictBefore(long index, long nextToApply) throws ReflectiveOperationException {
        long last = Math.min(index - 1, RatisInternals.evictionLimit(log).get());
        for (Segment segment : segments()) {
            boolean isBeingApplied = segment.start <= nextToApply && nextToApply <= segment.end;
            if (!segment.isOpen && segment.cachedBytes != 0 && segment.end <= last && !isBeingApplied) {
                EVICT.invoke(segment.ratis);
            }
        }
    }

    /**
     * Closes the open segment as Ratis does after it has received a snapshot (Ratis:
     * {@code SegmentedRaftLog#onSnapshotInstalled}). The next append starts a new segment.
     *
     * @param group excludes the installation of a snapshot, which does not take the log's lock
     */
    @SuppressWarnings("try") // the lock is only held
    public void closeOpenSegment(LogCache group) throws ReflectiveOperationException {
        Object seen = openSegment();
        if (seen == null || (long) END.invoke(seen) - log.getFlushIndex() > UNFLUSHED_ENTRIES_MAX) {
            return;
        }
        try (AutoCloseableLock unused = log.writeLock()) {
            group.unlessInstallingSnapshot(() -> {
                Object open = openSegment();
                // An empty segment ends before it starts, so it does not hold its own end.
                if (open != null && open.equals(SEGMENT_AT.invoke(cache, END.invoke(open)))) {
                    CLOSE_FILE.invoke(writer, open);
                    ROLL.invoke(cache, false);
                }
            });
        }
    }

    /**
     * Deletes the closed segments that end at or before the index, without the margin of entries that Ratis' own purge
     * keeps (Ratis: {@code RaftLogBase#purge}): 128 large entries are hundreds of MiB.
     *
     * @param group excludes the installation of a snapshot, which purges the log itself
     * @return completes when the files are deleted; possibly never if the log closes or a snapshot is installed first
     */
    @SuppressWarnings("try") // the lock is only held
    public CompletableFuture<?> purge(long index, LogCache group) throws ReflectiveOperationException {
        CompletableFuture<?>[] deleted = {CompletableFuture.completedFuture(index)};
        try (AutoCloseableLock unused = log.writeLock()) {
            if (log.isOpened()) {
                group.unlessInstallingSnapshot(() -> deleted[0] = (CompletableFuture<?>) PURGE.invoke(log, index));
            }
        }
        return deleted[0];
    }
}

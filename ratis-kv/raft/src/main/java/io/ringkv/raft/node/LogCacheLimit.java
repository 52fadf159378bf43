package io.ringkv.raft.node;

import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.workaround.CachedSegments;
import io.ringkv.raft.workaround.LogCacheRules;
import io.ringkv.raft.workaround.RatisInternals;
import io.ringkv.support.time.Scheduler;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.ratis.server.DivisionInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the heap that the log caches of all groups of a node use together. Ratis limits each group on its own and
 * never evicts the open segment (Ratis: {@code CacheInvalidationPolicy}), so every group that is written to keeps
 * several MiB.
 *
 * <p>Below the limit nothing is done. Above it, closed segments are evicted, and the largest open segments are closed
 * early so that a later check can evict them. The limit can be exceeded by what is appended between checks and by
 * entries that are still needed.
 *
 * <p>Invariant: an evicted entry is committed, so it is never truncated; it lies in a closed file, so it can be read
 * again; and no follower that is less than a second behind needs it.
 */
public final class LogCacheLimit implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LogCacheLimit.class);
    private static final long CHECK_MILLIS = 100;

    /** While all logs are at rest. Ratis has no event for a read that loads a segment into its cache. */
    private static final long IDLE_CHECK_MILLIS = 1_000;

    /** A follower is up to date if it has all that the log held this many checks ago. A pause is not counted. */
    private static final int UP_TO_DATE_CHECKS = 10;

    private static final Field TRANSACTIONS = RatisInternals.field(RatisInternals.DIVISION, "transactionManager");
    private static final Field CONTEXTS = RatisInternals.field(TRANSACTIONS.getType(), "contexts");

    private final Collection<RaftDivision> divisions;
    private final long limitBytes;
    private final Scheduler.Lane lane;
    private final Scheduler.Alarm checks;
    private volatile long usedBytes;

    /** Confined to the lane. */
    private Map<RaftDivision, TrackedLog> logs = new HashMap<>();

    /**
     * Starts the checks.
     *
     * @param divisions a live view of the open divisions
     * @param lane for the checks alone; closing the limit stops it
     */
    public LogCacheLimit(Collection<RaftDivision> divisions, long limitBytes, Scheduler.Lane lane) {
        this.divisions = divisions;
        this.limitBytes = limitBytes;
        this.lane = lane;
        this.checks = lane.repeat(this::check, IDLE_CHECK_MILLIS);
        checkSoon();
    }

    /** Call it when a log has been opened or has grown. Any thread. */
    public void checkSoon() {
        checks.within(CHECK_MILLIS);
    }

    /** The estimated heap that the caches used at the last check. */
    public long usedBytes() {
        return usedBytes;
    }

    private void check() {
        try {
            List<TrackedLog> open = trackLogs();
            measure(open);
            if (usedBytes > limitBytes || !open.stream().allMatch(TrackedLog::isAtRest)) {
                checkSoon();
            }
            if (usedBytes <= limitBytes) {
                return;
            }
            for (TrackedLog log : open) {
                log.segments.evictBefore(
                        log.firstNeeded(), log.division.ratis().getInfo().getLastAppliedIndex() + 1);
            }
            for (int chosen : LogCacheRules.segmentsToClose(measure(open), limitBytes)) {
                TrackedLog log = open.get(chosen);
                log.segments.closeOpenSegment(log.division.machine().logCache());
            }
        } catch (ReflectiveOperationException e) {
            LOG.error("event=log-cache-check-failed", e);
        }
    }

    private List<TrackedLog> trackLogs() throws ReflectiveOperationException {
        Map<RaftDivision, TrackedLog> open = new HashMap<>();
        for (RaftDivision division : divisions) {
            TrackedLog known = logs.get(division);
            TrackedLog log = known == null ? new TrackedLog(division) : known;
            log.recordEnd();
            log.contexts.clear();
            open.put(division, log);
        }
        logs = open;
        return List.copyOf(open.values());
    }

    private List<LogCacheRules.Usage> measure(List<TrackedLog> open) throws ReflectiveOperationException {
        List<LogCacheRules.Usage> usages = new ArrayList<>(open.size());
        for (TrackedLog log : open) {
            usages.add(log.segments.usage());
        }
        usedBytes = usages.stream().mapToLong(LogCacheRules.Usage::bytes).sum();
        return usages;
    }

    /** Stops checking. A running check is not interrupted, because Ratis would then close the division. */
    @Override
    public void close() {
        lane.stop();
    }

    private static final class TrackedLog {

        private final RaftDivision division;
        private final CachedSegments segments;

        /**
         * A follower keeps each entry here from its append until it is applied, even if the cache has evicted it. Ratis
         * creates a missing context again (Ratis: {@code RaftServerImpl#applyLogToStateMachine}). Those of a leader's
         * proposals are elsewhere.
         */
        private final Map<?, ?> contexts;

        /** A ring of the flush indexes at the last checks. */
        private final long[] ends = new long[UP_TO_DATE_CHECKS];

        private int oldest;

        TrackedLog(RaftDivision division) throws ReflectiveOperationException {
            this.division = division;
            this.segments = new CachedSegments(division.ratis().getRaftLog());
            this.contexts = (Map<?, ?>) CONTEXTS.get(TRANSACTIONS.get(division.ratis()));
            Arrays.fill(ends, -1);
        }

        void recordEnd() {
            ends[oldest] = division.ratis().getRaftLog().getFlushIndex();
            oldest = (oldest + 1) % ends.length;
        }

        /**
         * Whether the log has not grown for a second, and neither the state machine nor a follower still has to read
         * it.
         */
        boolean isAtRest() {
            long end = division.ratis().getRaftLog().getFlushIndex();
            DivisionInfo info = division.ratis().getInfo();
            return ends[oldest] == end
                    && info.getLastAppliedIndex() >= end
                    && streamOf(info.getFollowerMatchIndices()).allMatch(match -> match >= end);
        }

        /** Entries that are sent but not acknowledged count too, because they are resent if the connection breaks. */
        long firstNeeded() {
            DivisionInfo info = division.ratis().getInfo();
            LongStream followerIndexes = LongStream.concat(
                    streamOf(info.getFollowerNextIndices()),
                    streamOf(info.getFollowerMatchIndices()).map(match -> match + 1));
            return LogCacheRules.firstNeeded(
                    division.ratis().getRaftLog().getLastCommittedIndex(), followerIndexes, ends[oldest]);
        }

        private static LongStream streamOf(long @Nullable [] indexes) {
            return indexes == null ? LongStream.empty() : Arrays.stream(indexes);
        }
    }
}

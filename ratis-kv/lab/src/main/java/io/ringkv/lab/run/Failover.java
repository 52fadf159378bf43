package io.ringkv.lab.run;

import io.ringkv.common.id.ShardId;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.HdrHistogram.Histogram;

/**
 * Measures how long shards accepted no writes after faults of one kind removed their leaders. Only the writes of this
 * run are evidence. When many shards have no leader, all callers soon block on a few of them; the others get no writes
 * and do not count. A write takes time even on a healthy shard, so the same gap is measured on the shards that kept
 * their leaders, for comparison. Immutable once built.
 */
public final class Failover {
    /** After these a server leads no more. Others may leave it its leaderships. */
    private static final Set<String> TAKING_LEADERS = Set.of("kill", "stop", "pause", "power");

    private static final long HIGHEST_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final int DIGITS = 3;

    /**
     * What was under way when the leader died may still be answered. Later gaps have other causes, such as its return.
     */
    private static final long BEGINS_WITHIN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** No election finishes sooner. The leader is observed with about the same delay. */
    private static final long ELECTION_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A later first attempt may have missed some or all of the time without a leader. */
    private static final long TRIED_WITHIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Histogram gaps = new Histogram(HIGHEST_NANOS, DIGITS);
    private final Histogram usualGaps = new Histogram(HIGHEST_NANOS, DIGITS);
    private final Histogram others = new Histogram(HIGHEST_NANOS, DIGITS);
    private long unended;
    private long othersFailed;

    private Failover() {}

    /**
     * Measures the failovers of a run, by kind of fault.
     *
     * @param fromNanos begin of the load
     * @param toNanos end of the load
     * @param leaders who led what
     */
    static Map<String, Failover> of(
            History history,
            long fromNanos,
            long toNanos,
            List<Leadership> leaders,
            Function<Operation, Optional<ShardId>> shardOf) {
        List<Operation> operations = history.operations().stream()
                .filter(operation -> operation.startNanos() >= fromNanos && operation.startNanos() < toNanos)
                .toList();
        List<FaultEvent> faults = history.faults().stream()
                .filter(fault -> !fault.isUndoing() && fault.timeNanos() < toNanos)
                .toList();
        WriteAttempts changes = new WriteAttempts(operations, shardOf);
        Map<String, Failover> failovers = new TreeMap<>();
        for (int i = 0; i < faults.size(); i++) {
            FaultEvent fault = faults.get(i);
            Met met = Met.by(fault, leaders);
            met.lost().retainAll(changes.shards());
            if (!met.lost().isEmpty()) {
                long next = i + 1 < faults.size() ? faults.get(i + 1).timeNanos() : toNanos;
                failovers
                        .computeIfAbsent(fault.function(), kind -> new Failover())
                        .add(met, changes, fault.timeNanos(), next, operations, shardOf);
            }
        }
        failovers.values().removeIf(failover -> failover.count() == 0);
        return failovers;
    }

    /**
     * The shards that a fault affected.
     *
     * @param lost they lost their leader
     * @param doubtful their leader came or went at that moment: they count neither way
     */
    private record Met(Set<ShardId> lost, Set<ShardId> doubtful) {
        static Met by(FaultEvent fault, List<Leadership> leaders) {
            Met met = new Met(new HashSet<>(), new HashSet<>());
            if (!TAKING_LEADERS.contains(fault.function())) {
                return met;
            }
            List<Datum> members = fault.value().items();
            long at = fault.timeNanos();
            for (Leadership leadership : leaders) {
                boolean isNear = leadership.fromNanos() <= at + ELECTION_NANOS && at < leadership.toNanos();
                if (isNear && members.contains(Datum.of(leadership.server()))) {
                    boolean isSure = leadership.fromNanos() <= at && at + ELECTION_NANOS <= leadership.toNanos();
                    (isSure ? met.lost : met.doubtful).add(new ShardId(leadership.shard()));
                }
            }
            return met;
        }

        boolean isUnmet(ShardId shard) {
            return !lost.contains(shard) && !doubtful.contains(shard);
        }
    }

    private void add(
            Met met,
            WriteAttempts changes,
            long fromNanos,
            long toNanos,
            List<Operation> operations,
            Function<Operation, Optional<ShardId>> shardOf) {
        long end = fromNanos;
        for (ShardId shard : changes.shards()) {
            List<WriteGap> near = changes.gaps(shard, fromNanos, toNanos)
                    .takeWhile(gap -> gap.sinceNanos() < fromNanos + BEGINS_WITHIN_NANOS)
                    .toList();
            if (met.lost().contains(shard)) {
                Optional<WriteGap> gap = withoutLeader(near);
                if (gap.isPresent()) {
                    gaps.recordValue(Math.min(HIGHEST_NANOS, gap.get().triedNanos()));
                    unended += gap.get().toNanos() == toNanos ? 1 : 0;
                    end = Math.max(end, gap.get().toNanos());
                }
            } else if (met.isUnmet(shard)) {
                longest(near).ifPresent(gap -> usualGaps.recordValue(Math.min(HIGHEST_NANOS, gap.triedNanos())));
            }
        }
        for (Operation operation : operations) {
            boolean isMeanwhile = operation.startNanos() >= fromNanos && operation.startNanos() < end;
            if (isMeanwhile && shardOf.apply(operation).filter(met::isUnmet).isPresent()) {
                if (operation.succeeded()) {
                    others.recordValue(Math.min(HIGHEST_NANOS, operation.endNanos() - operation.startNanos()));
                } else {
                    othersFailed++;
                }
            }
        }
    }

    /**
     * The gap in which there was no leader; empty if no write was attempted in time. It is the first gap that lasts as
     * long as an election, even without attempts: a later one would suggest that the failover was free.
     */
    private static Optional<WriteGap> withoutLeader(List<WriteGap> near) {
        return near.stream()
                .filter(gap -> gap.toNanos() - gap.sinceNanos() >= ELECTION_NANOS)
                .findFirst()
                .or(() -> longest(near))
                .filter(gap -> gap.triedNanos() > 0 && gap.fromNanos() - gap.sinceNanos() <= TRIED_WITHIN_NANOS);
    }

    private static Optional<WriteGap> longest(List<WriteGap> gaps) {
        return gaps.stream().filter(gap -> gap.triedNanos() > 0).max(Comparator.comparingLong(WriteGap::triedNanos));
    }

    /** How often a shard lost its leader while writes to it were attempted. */
    public long count() {
        return gaps.getTotalCount();
    }

    /** How many of these shards took no write before the next fault, or the end: their times are cut off there. */
    public long unended() {
        return unended;
    }

    /** A percentile of the time in which writes were attempted and none succeeded, in milliseconds. */
    public double gapMillis(double percent) {
        return gaps.getValueAtPercentile(percent) / 1e6;
    }

    /** The same of the shards that kept their leaders; 0 if there was none. */
    public double usualGapMillis(double percent) {
        return usualGaps.getValueAtPercentile(percent) / 1e6;
    }

    /** A percentile of the latency of successful operations on other shards meanwhile, in milliseconds. */
    public double otherMillis(double percent) {
        return others.getValueAtPercentile(percent) / 1e6;
    }

    /** Successful operations on other shards meanwhile. */
    public long others() {
        return others.getTotalCount();
    }

    /** Operations on other shards that did not succeed meanwhile. */
    public long othersFailed() {
        return othersFailed;
    }
}

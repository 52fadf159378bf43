package io.ringkv.fairness;

import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Slows the busiest keyspaces while the others suffer from them. Serving queues in turn is not enough for that, because a flood also takes the
 * cores, the disk and the event loops. Thread-safe; the time is passed in.
 *
 * <p>All keyspaces have the same limit on their {@link Work} per second, and normally there is none. Ten times a second, the latency of the small
 * requests of the less busy keyspaces is compared with its usual value. While it is too high the limit falls, and otherwise it rises until it is lifted.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A keyspace that has been alone for {@link #PATIENCE_NANOS} never waits, and an idle one has no state.
 *   <li>The reads, the writes and the watches of a keyspace wait in separate lines, so a flood of one kind does not starve the others.
 *   <li>The limit never falls below the rate of those that it protects, or below an eighth of what the busiest keyspace had.
 *   <li>A latency that the lowest limit does not cure becomes the usual one, so a slow disk limits no keyspace for long.
 * </ul>
 */
public final class FairShares {
    /** The result of {@link #admit} for work that would have to wait too long. */
    public static final long REFUSED = -1;

    static final long WINDOW_NANOS = 100_000_000;

    /** A window lasts up to this long to collect the latencies of keyspaces that send few requests. */
    static final long PATIENCE_NANOS = 2_000_000_000;

    /** Work per nanosecond up to which no keyspace is slowed. */
    private static final double RATE_MIN = 500 * Work.REQUEST / 1e9;

    /** Waits end at multiples of this. A steady trickle would keep a log entry in flight, for which every other write would have to wait. */
    private static final long BATCH_NANOS = 20_000_000;

    private static final double UNLIMITED = Double.POSITIVE_INFINITY;
    private static final long SMALL_COST = 4 * Work.REQUEST;
    private static final int MODEST_REQUESTS = 8;
    private static final int SAMPLES_MIN = 4;
    private static final double TOLERATED_FACTOR = 1.4;
    private static final double TOLERATED_NANOS = 250_000;

    /** A latency counts as at most this many usual ones, so that a single pause is not taken for a flood. */
    private static final int OUTLIER_FACTOR = 4;

    private static final int LARGEST_CUT = 8;
    private static final double DECREASE = 0.6;
    private static final double INCREASE = 1.05;
    private static final long NOTICE_NANOS = 60_000_000_000L;

    /** The sums of the sampled latencies, by the line of their kind. */
    private static class Samples {
        final double[] nanos = new double[2];
        final int[] counts = new int[2];

        void add(Samples other) {
            for (int kind = 0; kind < counts.length; kind++) {
                nanos[kind] += other.nanos[kind];
                counts[kind] += other.counts[kind];
            }
        }

        int count() {
            return counts[0] + counts[1];
        }
    }

    /** One keyspace in the current window. */
    private static final class Usage extends Samples {
        long cost;
        boolean isHeld;
        long waitedNanos;

        /** Whether it is one of those that the limit protects. Its rate rises as they recover, and must not run into the limit. */
        boolean isSpared;

        /** For each {@linkplain #lineOf line}, when its work so far is paid for at the limit. */
        final long[] paidNanos;

        Usage(long[] paidNanos) {
            this.paidNanos = paidNanos;
        }

        Usage(long paidNanos) {
            this(new long[] {paidNanos, paidNanos, paidNanos});
        }

        boolean owesAfter(long nanos) {
            return Arrays.stream(paidNanos).anyMatch(paid -> paid - nanos > 0);
        }

        /** Whether it has sent mostly small requests, and few at a time, including those that wait. */
        boolean isModest(long windowNanos) {
            return cost <= count() * SMALL_COST
                    && nanos[0] + nanos[1] + waitedNanos <= (double) MODEST_REQUESTS * windowNanos;
        }
    }

    private final Consumer<String> onLimit;
    private Map<String, Usage> usages = new HashMap<>();

    /** By the line of the kind; 0 while it is unknown. */
    private final double[] usualNanos = new double[2];

    private volatile double limit = UNLIMITED;
    private volatile long sharedUntilNanos;
    private double unlimitedRate;
    private boolean wasSlow;
    private long beganNanos;
    private long reviewedNanos;
    private long noticedNanos;

    /** @param onLimit gets the busiest keyspace when a limit begins, at most once a minute */
    public FairShares(long nowNanos, Consumer<String> onLimit) {
        this.onLimit = onLimit;
        this.sharedUntilNanos = nowNanos;
        this.beganNanos = nowNanos;
        this.reviewedNanos = nowNanos;
        this.noticedNanos = nowNanos - NOTICE_NANOS;
    }

    /** Whether several keyspaces have lately had work. */
    public boolean isShared(long nowNanos) {
        return sharedUntilNanos - nowNanos > 0;
    }

    /** Notes that a keyspace has work which no limit slows. */
    public synchronized void noteActive(String keyspace, long nowNanos) {
        usageOf(keyspace, nowNanos);
        review(nowNanos);
    }

    /** Returns how long the work must wait before it begins, or {@link #REFUSED} if that is more than half of its timeout. */
    public long admit(Work work, long timeoutNanos, long nowNanos) {
        if (limit == UNLIMITED) {
            return 0;
        }
        synchronized (this) {
            review(nowNanos);
            Usage usage = usageOf(work.keyspace(), nowNanos);
            long paidNanos = usage.paidNanos[lineOf(work.kind())];
            long waitNanos =
                    paidNanos - nowNanos <= 0 ? 0 : paidNanos - nowNanos + Math.floorMod(-paidNanos, BATCH_NANOS);
            usage.isHeld |= waitNanos > 0;
            if (waitNanos > timeoutNanos / 2) {
                return REFUSED;
            }
            usage.waitedNanos += waitNanos;
            charge(usage, work.kind(), work.cost(), nowNanos);
            return waitNanos;
        }
    }

    /**
     * Counts work that has ended.
     *
     * @param tookNanos without the wait that {@link #admit} has asked for
     */
    public synchronized void finished(Work work, long replyBytes, long tookNanos, long nowNanos) {
        Usage usage = usageOf(work.keyspace(), nowNanos);
        usage.cost += work.cost() + replyBytes;
        charge(usage, work.kind(), replyBytes, nowNanos);
        if (work.kind().hasUsualLatency() && work.cost() + replyBytes < SMALL_COST) {
            int kind = lineOf(work.kind());
            double usual = usualNanos[kind];
            usage.nanos[kind] +=
                    usual == 0 ? tookNanos : Math.min((double) tookNanos, OUTLIER_FACTOR * (usual + TOLERATED_NANOS));
            usage.counts[kind]++;
        }
        review(nowNanos);
    }

    /**
     * Counts watch events that were sent, and returns how long the next ones must wait. They delay the keyspace's writes but do not queue
     * behind them, so its writers are slowed before its watchers fall behind.
     */
    public synchronized long sent(String keyspace, long cost, long nowNanos) {
        Usage usage = usageOf(keyspace, nowNanos);
        usage.cost += cost;
        long paidNanos = charge(usage, Work.Kind.WRITE, cost, nowNanos);
        long waitNanos = Math.max(0, Math.min((long) (cost / limit), paidNanos - nowNanos));
        usage.isHeld |= waitNanos > 0;
        review(nowNanos);
        return waitNanos;
    }

    private Usage usageOf(String keyspace, long nowNanos) {
        return usages.computeIfAbsent(keyspace, first -> new Usage(nowNanos - WINDOW_NANOS));
    }

    private static int lineOf(Work.Kind kind) {
        return switch (kind) {
            case READ, OTHER -> 0;
            case WRITE -> 1;
            case WATCH -> 2;
        };
    }

    /** Returns when the line is paid for. One below the limit saves up to one window of work for a burst. */
    private long charge(Usage usage, Work.Kind kind, long cost, long nowNanos) {
        long[] paid = usage.paidNanos;
        int line = lineOf(kind);
        if (!usage.isSpared) {
            paid[line] = nowNanos + Math.max(paid[line] - nowNanos, -WINDOW_NANOS) + (long) (cost / limit);
        }
        return paid[line];
    }

    private void review(long nowNanos) {
        if (nowNanos - reviewedNanos < WINDOW_NANOS) {
            return;
        }
        reviewedNanos = nowNanos;
        if (usages.size() > 1) {
            sharedUntilNanos = nowNanos + PATIENCE_NANOS;
        }
        if (!usages.isEmpty() && !decide(nowNanos)) {
            return;
        }
        beganNanos = nowNanos;
        Map<String, Usage> kept = new HashMap<>();
        usages.forEach((keyspace, usage) -> {
            if (limit != UNLIMITED && (usage.isSpared || usage.owesAfter(nowNanos - WINDOW_NANOS))) {
                Usage next = usage.isSpared ? new Usage(nowNanos - WINDOW_NANOS) : new Usage(usage.paidNanos);
                next.isHeld = next.owesAfter(nowNanos);
                next.isSpared = usage.isSpared && usage.cost > 0;
                kept.put(keyspace, next);
            }
        });
        usages = kept;
    }

    /** Adjusts the limit, or returns false if the window must go on. */
    private boolean decide(long nowNanos) {
        long nanos = nowNanos - beganNanos;
        Map.Entry<String, Usage> busiest =
                Collections.max(usages.entrySet(), Comparator.comparingLong(entry -> entry.getValue().cost));
        double topRate = (double) busiest.getValue().cost / nanos;
        // Beside a flood, a keyspace with few callers is a victim, even if the limit has caught it too.
        if (usages.values().stream().anyMatch(usage -> usage.isHeld && !usage.isModest(nanos))) {
            usages.values().forEach(usage -> usage.isHeld &= !usage.isModest(nanos));
        }
        long held = usages.values().stream().filter(usage -> usage.isHeld).count();
        Samples all = new Samples();
        Samples others = new Samples();
        double othersRate = 0;
        for (Usage usage : usages.values()) {
            all.add(usage);
            boolean isOther = held > 0 ? !usage.isHeld : usage.cost < busiest.getValue().cost * 3 / 4;
            usage.isSpared = isOther && usage.isModest(nanos);
            if (isOther) {
                others.add(usage);
                othersRate = Math.max(othersRate, (double) usage.cost / nanos);
            }
        }
        boolean isCalm = limit == UNLIMITED && topRate <= RATE_MIN;
        boolean hasEvidence = !isCalm && others.count() >= SAMPLES_MIN;
        if (!isCalm && !hasEvidence && nanos < PATIENCE_NANOS && (held == 1 || others.count() > 0)) {
            return false;
        }
        boolean isSlow = hasEvidence && isSlow(others);
        if (!isSlow) {
            // A lone flood has a high latency of its own making, which must not become the usual one.
            learn(hasEvidence ? others : all, isCalm ? 1.0 / 16 : hasEvidence && limit == UNLIMITED ? 1.0 / 64 : 0);
            boolean isOver = limit > 2 * unlimitedRate || (!hasEvidence && nanos >= PATIENCE_NANOS);
            limit = isOver ? UNLIMITED : limit * INCREASE;
        } else if (limit != UNLIMITED) {
            lower(Math.min(limit, topRate), othersRate, others);
        } else if (wasSlow) {
            unlimitedRate = topRate;
            lower(topRate, othersRate, others);
            if (nowNanos - noticedNanos >= NOTICE_NANOS) {
                noticedNanos = nowNanos;
                onLimit.accept(busiest.getKey());
            }
        }
        wasSlow = isSlow;
        return true;
    }

    private boolean isSlow(Samples samples) {
        double excess = 0;
        for (int kind = 0; kind < usualNanos.length; kind++) {
            excess += samples.nanos[kind]
                    - samples.counts[kind] * (TOLERATED_FACTOR * usualNanos[kind] + TOLERATED_NANOS);
        }
        return excess > 0;
    }

    private void lower(double rate, double othersRate, Samples others) {
        double lowest = Math.max(Math.max(RATE_MIN, unlimitedRate / LARGEST_CUT), othersRate);
        if (limit <= lowest * INCREASE) {
            learn(others, 1.0 / 32);
        }
        limit = Math.max(lowest, rate * DECREASE);
    }

    /** Moves the usual latencies towards the sampled ones: down by a sixteenth of the difference or more, and up by this part of it. */
    private void learn(Samples samples, double rise) {
        for (int kind = 0; kind < usualNanos.length; kind++) {
            if (samples.counts[kind] > 0) {
                double excess = samples.nanos[kind] / samples.counts[kind] - usualNanos[kind];
                // The first requests of a process may take a hundred times as long as later ones.
                double fall = excess < -usualNanos[kind] / 2 ? 1.0 / 4 : 1.0 / 16;
                usualNanos[kind] += excess * (excess < 0 ? fall : usualNanos[kind] == 0 && rise > 0 ? 1 : rise);
            }
        }
    }
}

package io.ringkv.fairness;

import static io.ringkv.fairness.ShareController.PATIENCE_NANOS;
import static io.ringkv.fairness.ShareController.UNLIMITED;

import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Slows the busiest keyspaces while the others suffer from them. Serving queues in turn is not enough for that, because
 * a flood also takes the cores, the disk and the event loops. Thread-safe; the time is passed in.
 *
 * <p>All keyspaces have the same limit on their {@link Work} per second, and normally there is none. This class keeps
 * the accounts, and gives them to the {@link ShareController} ten times a second, which decides the limit.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A keyspace that has been alone for {@link ShareController#PATIENCE_NANOS} never waits, and an idle one has no
 *       state.
 *   <li>The reads, the writes, the watches and the exempt work of a keyspace have separate accounts, so a flood of one
 *       kind does not starve the others.
 * </ul>
 */
public final class FairShares {
    /** The result of {@link #admit} for work that would have to wait too long. */
    public static final long REFUSED = -1;

    static final long WINDOW_NANOS = 100_000_000;

    /**
     * Waits end at multiples of this. A steady trickle would keep a log entry in flight, for which every other write
     * would have to wait.
     */
    private static final long BATCH_NANOS = 20_000_000;

    /**
     * Exempt and deferrable work owes at most this time, which even the shortest lease can spare. So none is ever
     * refused.
     */
    private static final long EXEMPT_DEBT_NANOS_MAX = 1_000_000_000;

    private static final int EXEMPT = 3;

    private static final long SMALL_COST = 4 * Work.REQUEST;
    private static final int MODEST_REQUESTS = 8;
    private static final long NOTICE_NANOS = 60_000_000_000L;

    /**
     * Why a limit has begun. Rates are in small requests per second.
     *
     * @param keyspace the busiest one
     * @param othersNanos the mean latency of the keyspaces that suffer
     * @param usualNanos what that usually is
     */
    public record Notice(String keyspace, long rate, long limit, long othersNanos, long usualNanos) {}

    /** One keyspace in the current window. */
    private static final class Usage {
        final Latencies latencies = new Latencies();
        long cost;
        boolean isHeld;
        long waitedNanos;

        /**
         * Whether it is one of those that the limit protects. Its rate rises as they recover, and must not run into the
         * limit.
         */
        boolean isSpared;

        /** For each {@linkplain #accountOf account}, when its work so far is paid for at the limit. */
        final long[] paidNanos;

        Usage(long[] paidNanos) {
            this.paidNanos = paidNanos;
        }

        Usage(long paidNanos) {
            this(new long[] {paidNanos, paidNanos, paidNanos, paidNanos});
        }

        boolean owesAfter(long nanos) {
            return Arrays.stream(paidNanos).anyMatch(paid -> paid - nanos > 0);
        }

        /** Whether it has sent mostly small requests, and few at a time, including those that wait. */
        boolean isModest(long windowNanos) {
            return cost <= latencies.count() * SMALL_COST
                    && latencies.nanos() + waitedNanos <= (double) MODEST_REQUESTS * windowNanos;
        }
    }

    private final boolean slows;
    private final Consumer<Notice> onLimit;
    private final ShareController controller = new ShareController();
    private Map<String, Usage> usages = new HashMap<>();

    /** The controller's limit, which most requests read without the lock. */
    private volatile double limit = UNLIMITED;

    private volatile long sharedUntilNanos;
    private long beganNanos;
    private long reviewedNanos;
    private long noticedNanos;

    /**
     * @param slows false never to set a limit
     * @param onLimit is called when a limit begins, at most once a minute
     */
    public FairShares(boolean slows, long nowNanos, Consumer<Notice> onLimit) {
        this.slows = slows;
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

    /** Whether a keyspace may be slowed now for the sake of others. */
    public boolean protectsOthers(long nowNanos) {
        return slows && isShared(nowNanos);
    }

    /** The limit in small requests per second, or 0 if there is none or no request has lately met it. */
    public synchronized long limit(long nowNanos) {
        return limit == UNLIMITED || nowNanos - reviewedNanos > PATIENCE_NANOS ? 0 : requestsPerSecond(limit);
    }

    private static long requestsPerSecond(double rate) {
        return Math.round(rate * 1e9 / Work.REQUEST);
    }

    /** Notes that a keyspace has work which no limit slows. */
    public synchronized void noteActive(String keyspace, long nowNanos) {
        usageOf(keyspace, nowNanos);
        review(nowNanos);
    }

    /**
     * Returns how long the work must wait before it begins, or {@link #REFUSED} if that is more than half of its
     * timeout.
     */
    public long admit(Work work, long timeoutNanos, long nowNanos) {
        if (limit == UNLIMITED || work.kind().isExempt()) {
            return 0;
        }
        synchronized (this) {
            review(nowNanos);
            Usage usage = usageOf(work.keyspace(), nowNanos);
            long paidNanos = usage.paidNanos[accountOf(work.kind())];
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
     * @param laterCost what was not known before, such as the bytes of the reply
     * @param tookNanos without the wait that {@link #admit} has asked for
     */
    public synchronized void finished(Work work, long laterCost, long tookNanos, long nowNanos) {
        Usage usage = usageOf(work.keyspace(), nowNanos);
        // No limit holds back exempt work, so a flood of it would become the floor of the limit on all others.
        if (work.kind().isExempt()) {
            charge(usage, work.kind(), work.cost() + laterCost, nowNanos);
        } else {
            usage.cost += work.cost() + laterCost;
            charge(usage, work.kind(), laterCost, nowNanos);
        }
        if (work.kind().hasUsualLatency() && work.cost() + laterCost < SMALL_COST) {
            int kind = work.kind() == Work.Kind.WRITE ? Latencies.WRITES : Latencies.READS;
            usage.latencies.add(kind, controller.capped(kind, tookNanos));
        }
        review(nowNanos);
    }

    /**
     * Counts watch events that were sent, and returns how long the next ones must wait. They delay the keyspace's
     * writes but do not queue behind them, so its writers are slowed before its watchers fall behind.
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

    private static int accountOf(Work.Kind kind) {
        return switch (kind) {
            case READ, OTHER, MANAGERS -> 0;
            case WRITE -> 1;
            case WATCH -> 2;
            case RENEWAL, DEFERRABLE, LEASE, DESCRIPTION -> EXEMPT;
        };
    }

    /** Returns when the account is paid for. One below the limit saves up to one window of work for a burst. */
    private long charge(Usage usage, Work.Kind kind, long cost, long nowNanos) {
        long[] paid = usage.paidNanos;
        int account = accountOf(kind);
        if (!usage.isSpared) {
            paid[account] = nowNanos + Math.max(paid[account] - nowNanos, -WINDOW_NANOS) + (long) (cost / limit);
        }
        if (account == EXEMPT) {
            paid[account] = nowNanos + Math.min(paid[account] - nowNanos, EXEMPT_DEBT_NANOS_MAX);
        }
        return paid[account];
    }

    private void review(long nowNanos) {
        if (nowNanos - reviewedNanos < WINDOW_NANOS) {
            return;
        }
        reviewedNanos = nowNanos;
        if (usages.size() > 1) {
            sharedUntilNanos = nowNanos + PATIENCE_NANOS;
        }
        if (slows && !usages.isEmpty() && !decide(nowNanos)) {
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

    /** Lets the controller adjust the limit, or returns false if the window must go on. */
    private boolean decide(long nowNanos) {
        Map.Entry<String, Usage> busiest =
                Collections.max(usages.entrySet(), Comparator.comparingLong(entry -> entry.getValue().cost));
        ShareController.Window window = measure(nowNanos - beganNanos, busiest.getValue().cost);
        boolean wasLimited = controller.state() == ShareController.State.LIMITED;
        ShareController.Verdict verdict = controller.observe(window);
        limit = controller.limit();
        if (!wasLimited && limit != UNLIMITED && nowNanos - noticedNanos >= NOTICE_NANOS) {
            noticedNanos = nowNanos;
            Latencies others = window.others();
            onLimit.accept(new Notice(
                    busiest.getKey(),
                    requestsPerSecond(window.topRate()),
                    requestsPerSecond(limit),
                    Math.round(others.nanos() / others.count()),
                    Math.round(controller.usualNanos(others) / others.count())));
        }
        return verdict != ShareController.Verdict.OPEN;
    }

    /** Sums up the window, and marks the keyspaces that the limit spares. */
    private ShareController.Window measure(long nanos, long topCost) {
        // Beside a flood, a keyspace with few callers is a victim, even if the limit has caught it too.
        if (usages.values().stream().anyMatch(usage -> usage.isHeld && !usage.isModest(nanos))) {
            usages.values().forEach(usage -> usage.isHeld &= !usage.isModest(nanos));
        }
        long held = usages.values().stream().filter(usage -> usage.isHeld).count();
        Latencies all = new Latencies();
        Latencies others = new Latencies();
        long othersCost = 0;
        for (Usage usage : usages.values()) {
            all.add(usage.latencies);
            boolean isOther = held > 0 ? !usage.isHeld : usage.cost < topCost * 3 / 4;
            usage.isSpared = isOther && usage.isModest(nanos);
            if (isOther) {
                others.add(usage.latencies);
                othersCost = Math.max(othersCost, usage.cost);
            }
        }
        return new ShareController.Window(
                nanos, (double) topCost / nanos, held, all, others, (double) othersCost / nanos);
    }
}

package io.ringkv.fairness;

/**
 * Decides the limit of {@link FairShares}, from one window of measurements after the other. Like TCP's congestion
 * control, it cuts the limit sharply while the less busy keyspaces are slow, and raises it gently otherwise. Rates are
 * {@link Work} per nanosecond. Pure, and not thread-safe.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The limit never falls below the rate of those that it protects, or below an eighth of what the busiest keyspace
 *       had.
 *   <li>A latency that the lowest limit does not cure becomes the usual one, so a slow disk limits no keyspace for
 *       long.
 * </ul>
 */
final class ShareController {
    static final double UNLIMITED = Double.POSITIVE_INFINITY;

    /** A window lasts up to this long to collect the latencies of keyspaces that send few requests. */
    static final long PATIENCE_NANOS = 2_000_000_000;

    /** The rate up to which no keyspace is slowed. */
    private static final double RATE_MIN = 500 * Work.REQUEST / 1e9;

    private static final int SAMPLES_MIN = 4;
    private static final double TOLERATED_FACTOR = 1.4;
    private static final double TOLERATED_NANOS = 250_000;

    /** A latency counts as at most this many usual ones, so that a single pause is not taken for a flood. */
    private static final int OUTLIER_FACTOR = 4;

    private static final int LARGEST_CUT = 8;
    private static final double DECREASE = 0.6;
    private static final double INCREASE = 1.05;

    // The part of its distance by which a usual latency rises towards a higher measurement.
    private static final double RISE_WHEN_CALM = 1.0 / 16;
    private static final double RISE_AT_LOWEST_LIMIT = 1.0 / 32;
    private static final double RISE_WHEN_HEALTHY = 1.0 / 64;
    private static final double NO_RISE = 0;

    enum State {
        /** There is no limit. */
        FREE,
        /** There is no limit, but the last window was slow. */
        SUSPECT,
        LIMITED
    }

    /** What a window shows. */
    enum Verdict {
        /** No keyspace is busy. */
        CALM,
        /** There are too few latencies so far, so the window must go on. */
        OPEN,
        /** No other keyspace is known to suffer. */
        ALONE,
        /** The other keyspaces have their usual latency. */
        HEALTHY,
        /** The other keyspaces take clearly longer than usual. */
        SLOW
    }

    /**
     * The measurements since the last decision.
     *
     * @param topRate of the busiest keyspace
     * @param held how many keyspaces the limit has made wait
     * @param others the latencies of the keyspaces that a limit would protect
     * @param othersRate of the busiest of those
     */
    record Window(long nanos, double topRate, long held, Latencies all, Latencies others, double othersRate) {}

    /** By the kind of {@link Latencies}; 0 while it is unknown. */
    private final double[] usualNanos = new double[Latencies.KINDS];

    private State state = State.FREE;
    private double limit = UNLIMITED;

    /** What the busiest keyspace had when the limit began. */
    private double unlimitedRate;

    State state() {
        return state;
    }

    double limit() {
        return limit;
    }

    /** What a measured latency counts as. */
    double capped(int kind, long tookNanos) {
        double usual = usualNanos[kind];
        return usual == 0 ? tookNanos : Math.min((double) tookNanos, OUTLIER_FACTOR * (usual + TOLERATED_NANOS));
    }

    /** What these requests would usually take together. */
    double usualNanos(Latencies requests) {
        return requests.count(Latencies.READS) * usualNanos[Latencies.READS]
                + requests.count(Latencies.WRITES) * usualNanos[Latencies.WRITES];
    }

    /** Judges a window, and moves the state, the limit and the usual latencies accordingly. */
    Verdict observe(Window window) {
        Verdict verdict = judge(window);
        switch (verdict) {
            case OPEN -> {}
            case CALM -> {
                learn(window.all, RISE_WHEN_CALM);
                lift();
            }
            case ALONE -> {
                // A lone flood has a high latency of its own making, which must not become the usual one.
                learn(window.all, NO_RISE);
                if (window.nanos >= PATIENCE_NANOS) {
                    lift();
                } else {
                    raise();
                }
            }
            case HEALTHY -> {
                learn(window.others, state == State.LIMITED ? NO_RISE : RISE_WHEN_HEALTHY);
                raise();
            }
            case SLOW -> tighten(window);
        }
        return verdict;
    }

    private Verdict judge(Window window) {
        Latencies others = window.others;
        if (state != State.LIMITED && window.topRate <= RATE_MIN) {
            return Verdict.CALM;
        }
        if (others.count() < SAMPLES_MIN) {
            boolean mayGetMore = window.held == 1 || others.count() > 0;
            return mayGetMore && window.nanos < PATIENCE_NANOS ? Verdict.OPEN : Verdict.ALONE;
        }
        double toleratedNanos = TOLERATED_FACTOR * usualNanos(others) + TOLERATED_NANOS * others.count();
        return others.nanos() > toleratedNanos ? Verdict.SLOW : Verdict.HEALTHY;
    }

    private void tighten(Window window) {
        if (state == State.FREE) {
            state = State.SUSPECT;
            return;
        }
        if (state == State.SUSPECT) {
            state = State.LIMITED;
            unlimitedRate = window.topRate;
        }
        double lowest = Math.max(Math.max(RATE_MIN, unlimitedRate / LARGEST_CUT), window.othersRate);
        if (limit <= lowest * INCREASE) {
            learn(window.others, RISE_AT_LOWEST_LIMIT);
        }
        limit = Math.max(lowest, Math.min(limit, window.topRate) * DECREASE);
    }

    private void raise() {
        if (limit > 2 * unlimitedRate) {
            lift();
        } else {
            limit *= INCREASE;
        }
    }

    private void lift() {
        state = State.FREE;
        limit = UNLIMITED;
    }

    /** Moves the usual latencies towards the sampled ones. They always fall, and rise by this part of the distance. */
    private void learn(Latencies samples, double rise) {
        for (int kind = 0; kind < Latencies.KINDS; kind++) {
            if (samples.count(kind) == 0) {
                continue;
            }
            double usual = usualNanos[kind];
            double excess = samples.nanos(kind) / samples.count(kind) - usual;
            if (excess < 0) {
                // The first requests of a process may take a hundred times as long as later ones.
                usualNanos[kind] += excess * (excess < -usual / 2 ? 1.0 / 4 : 1.0 / 16);
            } else if (rise > 0) {
                usualNanos[kind] += usual == 0 ? excess : excess * rise;
            }
        }
    }
}

package io.ringkv.client.retry;

/**
 * A token bucket that limits the load that retries add to struggling servers. Each success adds a tenth of a retry, and
 * the bucket also refills slowly over time. A request that finds it empty backs off for longer.
 *
 * <p>Not thread-safe.
 */
public final class RetryBudget {

    private static final double NANOS_PER_SECOND = 1e9;
    private static final double CLIENT_CAPACITY = 5_000;
    private static final double CLIENT_PER_SUCCESS = 0.1;
    private static final double CLIENT_PER_SECOND = 100;

    private final double capacity;
    private final double perSuccess;
    private final double perSecond;
    private double left;
    private long filledAtNanos;

    /**
     * Creates a full bucket.
     *
     * @param capacity the maximum number of retries it holds, 1 or more
     * @param perSuccess the retries added by a success, 0 to 1
     * @param perSecond the retries added per second, so that it never stays empty
     */
    public RetryBudget(double capacity, double perSuccess, double perSecond, long nowNanos) {
        if (capacity < 1 || perSuccess < 0 || perSuccess > 1 || perSecond < 0) {
            throw new IllegalArgumentException("retry budget: capacity " + capacity + ", per success " + perSuccess
                    + ", per second " + perSecond + " (expected: >= 1, 0 to 1, >= 0)");
        }
        this.capacity = capacity;
        this.perSuccess = perSuccess;
        this.perSecond = perSecond;
        this.left = capacity;
        this.filledAtNanos = nowNanos;
    }

    /**
     * Creates the bucket of one client: a tenth of its successes, plus a reserve for recovering from a total outage.
     */
    public static RetryBudget ofClient(long nowNanos) {
        return new RetryBudget(CLIENT_CAPACITY, CLIENT_PER_SUCCESS, CLIENT_PER_SECOND, nowNanos);
    }

    /** A request succeeded. */
    public void succeeded() {
        left = Math.min(capacity, left + perSuccess);
    }

    /** Whether a retry may be made now. */
    public boolean allows(long nowNanos) {
        fill(nowNanos);
        return left >= 1;
    }

    /** Charges one retry, even if the budget does not allow it. */
    public void spend(long nowNanos) {
        fill(nowNanos);
        left = Math.max(0, left - 1);
    }

    private void fill(long nowNanos) {
        long elapsedNanos = Math.max(0, nowNanos - filledAtNanos);
        left = Math.min(capacity, left + perSecond * elapsedNanos / NANOS_PER_SECOND);
        filledAtNanos = nowNanos;
    }
}

package io.ringkv.raft.division;

/**
 * Measures the silence of a member's leader, and lengthens its election timeout while elections outlast it. Ratis gives
 * up a round of votes after one timeout and starts the next at once, so a machine that is too busy to finish one would
 * elect nobody.
 *
 * <p>An election lengthens the timeout only while other candidates' requests arrive. A member that is merely cut off
 * keeps its timeout, so a partition does not slow the next failover.
 *
 * <p>The timeout is also longer while this server is late with its peers' messages. Otherwise it would take its own
 * delay for their silence and step down or replace its leader, and the elections would add to the load. Pure and
 * thread-safe.
 */
public final class ElectionTimer {
    /** Time is counted in checks, so that a pause of this process counts as one. */
    public static final int CHECKS_PER_TIMEOUT = 10;

    /** With the default settings, the request for a vote itself times out then. */
    private static final int FACTOR_MAX = 3;

    /**
     * The timeout returns this much more slowly than it grew, so that it lasts while the other groups elect their
     * leaders.
     */
    private static final int DECAY = 4;

    /** The timeout grows by this multiple of the recent lag, because single delays are far longer than most. */
    private static final int LAG_MARGIN = 4;

    private static final int STEP = CHECKS_PER_TIMEOUT * DECAY;

    private int campaigning;
    private int lagFactor = 1;
    private boolean hasRival;
    private int silentChecks;
    private boolean isSilenceReported;

    public synchronized void onLeaderContact() {
        hasRival = false;
        silentChecks = 0;
        isSilenceReported = false;
    }

    public synchronized void onVoteRequest() {
        hasRival = true;
    }

    /**
     * Counts one check, and returns the factor for the timeout. It grows by one for each timeout spent as a candidate
     * with a rival.
     *
     * @param lag by how many timeouts this server has lately been late with its peers' messages
     */
    public synchronized int adapt(boolean isCandidate, double lag) {
        lagFactor = (int) Math.min(1 + LAG_MARGIN * lag, FACTOR_MAX);
        campaigning = isCandidate && hasRival
                ? Math.min(campaigning + DECAY, FACTOR_MAX * STEP - 1)
                : Math.max(campaigning - 1, 0);
        return factor();
    }

    /** Counts one check of silence. Returns true once, when it has lasted for the timeout. */
    public synchronized boolean expires() {
        if (isSilenceReported) {
            return false;
        }
        isSilenceReported = ++silentChecks >= factor() * CHECKS_PER_TIMEOUT;
        return isSilenceReported;
    }

    /** Whether the leader's silence is still within the time that this server's lag has added to the timeout. */
    public synchronized boolean isInAddedTime() {
        return silentChecks < (lagFactor - 1) * CHECKS_PER_TIMEOUT;
    }

    /** Whether the timeout has expired, and the leader has not been heard since. */
    public synchronized boolean isSilent() {
        return isSilenceReported;
    }

    private int factor() {
        return Math.max(lagFactor, 1 + campaigning / STEP);
    }
}

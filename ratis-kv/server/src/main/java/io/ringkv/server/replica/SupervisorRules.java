package io.ringkv.server.replica;

import io.ringkv.common.time.Backoff;
import java.util.Set;

/**
 * Decides how to handle a division that closed unexpectedly, or a state that failed. Pure.
 *
 * <p>Ratis closes a division permanently on an error that it cannot handle (Ratis: {@code StateMachineUpdater#run},
 * {@code SegmentedRaftLogWorker#run}), and reopening it often helps. A division that closes again without progress may
 * keep doing so, so it stays closed for a minute, with an alarm, before the next attempt. The same applies, after a few
 * faster attempts, to a division that cannot be opened. Attempts never stop, because the obstacle, such as a full disk,
 * may go away and nothing else would open the division.
 *
 * <p>A state whose store is corrupt, or whose disk rejected a write, is rebuilt from snapshot and log, which are the
 * source of truth. After a few rebuilds at the same position, it is rebuilt only once a minute. In between, and
 * permanently if it failed on an entry that it cannot apply, the replica keeps its log and votes but does not lead.
 */
final class SupervisorRules {
    /** No closure has been seen. */
    static final long NEVER = Long.MIN_VALUE;

    /** Number of immediate rebuilds without progress. */
    static final int MAX_REBUILDS = 2;

    /** Ticks between further rebuilds: about a minute. */
    static final int TICKS_UNTIL_NEXT_REBUILD = 240;

    /** What is done. */
    enum Action {
        /** Reopen it. */
        RESTORE,
        /** Leave it closed for a while and raise an alarm. */
        QUARANTINE
    }

    /** Ticks before a replica that could not be opened is tried again; doubled with each failure. */
    private static final int FIRST_WAIT_TICKS = 5;

    private static final int LONGEST_WAIT_TICKS = 320;

    private SupervisorRules() {}

    /**
     * Whether a leader replicates to all other voters. Ratis can miss one: if a follower's appender fails during
     * catch-up, it is not replaced, yet the follower becomes a voter (Ratis: {@code LeaderStateImpl#restart},
     * {@code #checkStaging}). The next leader replicates to it again.
     *
     * @param voters voters of the latest configuration
     * @param self the leader
     * @param followers the servers to which it replicates
     */
    static boolean sendsToAll(Set<Long> voters, long self, Set<Long> followers) {
        return voters.stream().allMatch(voter -> voter == self || followers.contains(voter));
    }

    /**
     * Decides.
     *
     * @param closedAt applied index when it closed, or could not be opened
     * @param closedAtBefore the same of the closure before; {@link #NEVER} if there was none
     */
    static Action onClosed(long closedAt, long closedAtBefore) {
        return closedAtBefore != NEVER && closedAt <= closedAtBefore ? Action.QUARANTINE : Action.RESTORE;
    }

    /**
     * Ticks until a replica that could not be opened is tried again; retries never end.
     *
     * @param tries how often in a row it could not, 1 or more
     */
    static int ticksUntilNextTry(int tries) {
        return (int) Backoff.delay(FIRST_WAIT_TICKS, LONGEST_WAIT_TICKS, tries - 1);
    }

    /**
     * Counts the rebuilds without progress, including the one for this failure.
     *
     * @param failedAt applied index at this failure
     * @param failedAtBefore applied index at the previous failure; {@link #NEVER} if there was none
     * @param rebuilds the previous count
     */
    static int rebuildsOnFailure(long failedAt, long failedAtBefore, int rebuilds) {
        boolean progressed = failedAtBefore == NEVER || failedAt > failedAtBefore;
        return progressed ? 1 : rebuilds + 1;
    }
}

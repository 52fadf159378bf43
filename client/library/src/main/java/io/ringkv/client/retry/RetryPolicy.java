package io.ringkv.client.retry;

import io.ringkv.client.retry.AttemptOutcome.Kind;
import io.ringkv.client.retry.RetryDecision.Again;
import io.ringkv.client.retry.RetryDecision.Finish;
import io.ringkv.client.retry.RetryDecision.GiveUp;
import io.ringkv.client.retry.RetryDecision.Reopen;
import io.ringkv.client.retry.RetryDecision.Resolve;
import io.ringkv.client.retry.RetryDecision.Where;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.time.Backoff;

/** Makes all retry decisions, as a pure function of the request's state and the attempt's outcome. */
public final class RetryPolicy {

    /** The first backoff, once every replica has been tried. */
    static final long BACKOFF_FIRST_MILLIS = 10;

    /** Longest pause. */
    static final long BACKOFF_LONGEST_MILLIS = 200;

    /** The backoff before a retry that exceeds the budget. */
    static final long NO_BUDGET_PAUSE_MILLIS = 500;

    /** The longest pause of a request that waits for a split. */
    private static final long SPLIT_PAUSE_MILLIS = 100;

    private RetryPolicy() {}

    /** What to do after an attempt that ended this way. */
    public static RetryDecision afterAttempt(OperationFacts facts, AttemptOutcome outcome) {
        if (outcome.kind() == Kind.ANSWERED) {
            return Finish.INSTANCE;
        }
        boolean doubtful = facts.doubtful() || outcome.kind() == Kind.IN_DOUBT;
        RetryDecision decision = byFamily(facts, outcome, doubtful);
        if (decision instanceof Again && !doubtful && isQuorumLost(facts, outcome)) {
            return new GiveUp(ErrorCode.QUORUM_LOST);
        }
        return decision instanceof Again again
                ? affordable(facts, outcome, duringSplit(facts, outcome, again), doubtful)
                : decision;
    }

    /**
     * A split rejects requests although no server is struggling. So their retries come soon, and leave the budget to
     * the requests for other keys.
     */
    private static Again duringSplit(OperationFacts facts, AttemptOutcome outcome, Again again) {
        return facts.awaitsSplit() && findsNoLeader(outcome)
                ? new Again(again.where(), Math.min(again.delayMillis(), SPLIT_PAUSE_MILLIS), again.refreshMap(), false)
                : again;
    }

    private static boolean findsNoLeader(AttemptOutcome outcome) {
        ErrorFamily family = outcome.code().family();
        return family == ErrorFamily.STALE || family == ErrorFamily.NOT_LEADER || family == ErrorFamily.UNAVAILABLE;
    }

    /**
     * Returns the error code for a request whose deadline has passed.
     *
     * @param doubtful whether an attempt may have had, or may still have, an effect
     * @param last code of the last refusal, {@code OK} if there was none
     */
    public static ErrorCode afterDeadline(boolean doubtful, ErrorCode last) {
        if (doubtful) {
            return ErrorCode.OUTCOME_UNKNOWN;
        }
        return last == ErrorCode.OK ? ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED : notApplied(last);
    }

    /**
     * Whether waiting is pointless because the shard cannot elect a leader until servers return. This differs from an
     * election, which the client waits out. Every replica that may know better is tried first. A write in doubt keeps
     * being queried: it may be reported as not applied only if every attempt was rejected before it was proposed.
     */
    private static boolean isQuorumLost(OperationFacts facts, AttemptOutcome outcome) {
        if (!facts.quorumLost() || facts.untriedReplicas() > 0 || outcome.leaderNamed() || outcome.mapImproved()) {
            return false;
        }
        ErrorFamily family = outcome.code().family();
        return outcome.code() == ErrorCode.NOT_LEADER
                || family == ErrorFamily.UNAVAILABLE
                || family == ErrorFamily.STALE;
    }

    private static RetryDecision byFamily(OperationFacts facts, AttemptOutcome outcome, boolean doubtful) {
        return switch (outcome.code().family()) {
            case OK, NOT_FOUND, CONDITION_FAILED -> Finish.INSTANCE;
            case INVALID_ARGUMENT, READ_ONLY, FORBIDDEN -> refused(facts, outcome.code(), doubtful);
            case STALE -> afterStale(facts, outcome, doubtful);
            case NOT_LEADER -> afterNotLeader(facts, outcome);
            case OVERLOADED -> again(Where.SAME, Math.max(outcome.retryAfterMillis(), backoffMillis(facts)));
            case UNAVAILABLE -> afterUnavailable(facts, outcome, doubtful);
            case OUTCOME_UNKNOWN ->
                outcome.code() == ErrorCode.SESSION_LOST
                        ? new GiveUp(ErrorCode.SESSION_LOST)
                        : again(Where.OTHER, pauseOnceAllTried(facts));
            case INTERNAL -> again(Where.OTHER, backoffMillis(facts));
        };
    }

    /** Handles a rejection that a retry cannot change. */
    private static RetryDecision refused(OperationFacts facts, ErrorCode code, boolean doubtful) {
        if (!doubtful) {
            return new GiveUp(code);
        }
        return facts.resolving() ? new GiveUp(ErrorCode.OUTCOME_UNKNOWN) : Resolve.INSTANCE;
    }

    private static RetryDecision afterStale(OperationFacts facts, AttemptOutcome outcome, boolean doubtful) {
        if (outcome.code() == ErrorCode.SESSION_EXPIRED || outcome.code() == ErrorCode.STALE_INCARNATION) {
            if (doubtful) {
                return new GiveUp(ErrorCode.SESSION_LOST);
            }
            if (facts.write() && outcome.code() == ErrorCode.SESSION_EXPIRED) {
                return Reopen.INSTANCE;
            }
        }
        boolean firstRedirect = outcome.mapImproved() && facts.redirects() == 0;
        if (firstRedirect) {
            return new Again(Where.BELIEVED, 0, false, false);
        }
        Where where = outcome.mapImproved() ? Where.BELIEVED : Where.OTHER;
        return new Again(where, pauseOnceAllTried(facts), true, true);
    }

    private static RetryDecision afterNotLeader(OperationFacts facts, AttemptOutcome outcome) {
        if (outcome.code() == ErrorCode.LEADER_NOT_READY) {
            return again(Where.SAME, backoffMillis(facts));
        }
        if (!outcome.leaderNamed()) {
            return again(Where.OTHER, pauseOnceAllTried(facts));
        }
        // Back off, so that two servers that name each other as leader cannot bounce a request between them.
        return facts.redirects() == 0
                ? new Again(Where.BELIEVED, 0, false, false)
                : again(Where.BELIEVED, backoffMillis(facts));
    }

    private static RetryDecision afterUnavailable(OperationFacts facts, AttemptOutcome outcome, boolean doubtful) {
        return switch (outcome.code()) {
            case ABANDONED -> new GiveUp(ErrorCode.ABANDONED);
            case CLIENT_CLOSED -> new GiveUp(doubtful ? ErrorCode.OUTCOME_UNKNOWN : ErrorCode.CLIENT_CLOSED);
            case DEADLINE_EXCEEDED_NOT_APPLIED -> again(Where.SAME, backoffMillis(facts));
            case QUORUM_LOST -> new Again(Where.OTHER, pauseOnceAllTried(facts), true, true);
            case LOCKED -> again(Where.SAME, Math.max(outcome.retryAfterMillis(), backoffMillis(facts)));
            default -> again(Where.OTHER, Math.max(outcome.retryAfterMillis(), pauseOnceAllTried(facts)));
        };
    }

    private static Again again(Where where, long delayMillis) {
        return new Again(where, delayMillis, false, true);
    }

    /** A replica that was not tried yet is tried at once; after a full round there is a pause. */
    private static long pauseOnceAllTried(OperationFacts facts) {
        return facts.untriedReplicas() > 0 ? 0 : backoffMillis(facts);
    }

    private static long backoffMillis(OperationFacts facts) {
        return Backoff.delay(BACKOFF_FIRST_MILLIS, BACKOFF_LONGEST_MILLIS, facts.attempts() - 1);
    }

    /** Gives up a retry that would miss the deadline, and delays one that exceeds the budget. */
    private static RetryDecision affordable(
            OperationFacts facts, AttemptOutcome outcome, Again again, boolean doubtful) {
        Again affordable = again;
        // The query of an outcome is small, and the longer pause would leave it hardly a second attempt.
        boolean overBudget = again.charged() && !facts.budgetLeft() && !facts.resolving();
        if (overBudget) {
            long delayMillis = Math.max(again.delayMillis(), NO_BUDGET_PAUSE_MILLIS);
            affordable = new Again(again.where(), delayMillis, again.refreshMap(), true);
        }
        if (affordable.delayMillis() < facts.remainingMillis()) {
            return affordable;
        }
        if (doubtful) {
            return facts.resolving() ? new GiveUp(ErrorCode.OUTCOME_UNKNOWN) : Resolve.INSTANCE;
        }
        return new GiveUp(overBudget ? ErrorCode.RETRY_BUDGET_EXHAUSTED : notApplied(outcome.code()));
    }

    /** Maps the last rejection to a code for the caller, who does not care about individual servers. */
    private static ErrorCode notApplied(ErrorCode last) {
        if (last.family() == ErrorFamily.OVERLOADED
                || last.family() == ErrorFamily.UNAVAILABLE
                || last.family() == ErrorFamily.INTERNAL) {
            return last == ErrorCode.CONNECTION_LOST ? ErrorCode.UNAVAILABLE : last;
        }
        return last.family() == ErrorFamily.NOT_LEADER ? ErrorCode.NO_LEADER : ErrorCode.UNAVAILABLE;
    }
}

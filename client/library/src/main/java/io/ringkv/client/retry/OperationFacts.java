package io.ringkv.client.retry;

/**
 * The state of a request after an attempt, as input for the {@link RetryPolicy}.
 *
 * @param write whether it is a write, and so has a session and a sequence number
 * @param doubtful whether an earlier attempt may have had, or may still have, an effect
 * @param resolving whether the attempt queried the outcome of earlier ones
 * @param attempts the number of attempts so far, including this one
 * @param redirects the number of consecutive redirects before this attempt
 * @param untriedReplicas the number of replicas not tried yet; 0 after a backoff
 * @param remainingMillis the time until the deadline or, for a write that may be in doubt, until its outcome must be
 *     queried; never negative
 * @param budgetLeft whether the retry budget allows another retry
 * @param quorumLost whether the request needs a leader and too few voters are up to elect one, according to the shard
 *     map or the voters themselves
 * @param awaitsSplit whether the request has met a split that is not published yet, or whose child may have no leader
 *     yet
 */
public record OperationFacts(
        boolean write,
        boolean doubtful,
        boolean resolving,
        int attempts,
        int redirects,
        int untriedReplicas,
        long remainingMillis,
        boolean budgetLeft,
        boolean quorumLost,
        boolean awaitsSplit) {

    /** @throws IllegalArgumentException if a number is negative or a read is doubtful */
    public OperationFacts {
        if (attempts < 0 || redirects < 0 || untriedReplicas < 0 || remainingMillis < 0) {
            throw new IllegalArgumentException("negative number in: attempts " + attempts + ", redirects " + redirects
                    + ", untriedReplicas " + untriedReplicas + ", remainingMillis " + remainingMillis);
        }
        if (!write && (doubtful || resolving)) {
            throw new IllegalArgumentException("a read cannot be in doubt");
        }
    }
}

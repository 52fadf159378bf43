package io.ringkv.client.operation;

import io.ringkv.client.connection.Attempt;
import io.ringkv.client.retry.AttemptOutcome;
import io.ringkv.client.retry.OperationFacts;
import io.ringkv.client.retry.RetryDecision.Where;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.client.session.ShardSession;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.Failure;
import io.ringkv.rpc.OnBehalfOf;
import io.ringkv.rpc.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The state of a request and its attempts, from admission to completion. Exactly one of {@link #succeeded} and
 * {@link #failed} is called, exactly once.
 *
 * <p>After submission, the state is accessed only on the client's event loop.
 */
public abstract class PendingOperation extends TimerWheel.Entry {

    /** One part in this many of a write's timeout is reserved for querying its outcome. */
    private static final int RESOLVE_SHARE = 5;

    private static final long RESOLVE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    final OperationRequest request;

    /** Link of the inbox. */
    @Nullable
    PendingOperation addedBefore;

    private long startedAtNanos;
    private long deadlineNanos;
    private long resolveAtNanos;

    /** The attempt whose answer decides what happens next; null while the operation waits. */
    @Nullable
    Attempt current;

    /** The session and sequence number of a write; null and 0 until they are assigned. */
    @Nullable
    ShardSession<PendingOperation> session;

    long sequence;
    /** When the sequence number was assigned. */
    long placedAtNanos;

    /** Generation of the session in which the last attempt was sent. */
    int generation;

    /** Wall-clock time of the last attempt that was sent while the write was not yet in doubt. */
    long sentAtMillis;

    /** When to try again; meaningful while {@link #paused}. */
    long retryAtNanos;

    /** The queue in which it waits for a shard map, a sequence number or a leader; null if it is not waiting. */
    @Nullable
    Set<PendingOperation> waitingIn;

    boolean paused;
    boolean wasPaused;
    boolean done;
    boolean doubtful;
    boolean resolving;

    /** Whether {@link LeaderWaiters} has ended one of its backoffs early. */
    boolean wasReleased;

    /** Whether a lock has refused it. Only the leader can give a read its turn then. */
    boolean metLock;

    /** Whether the sequence number was reserved for a transaction, which the shards may have abandoned. */
    boolean reserved;

    /** See {@link OperationFacts#awaitsSplit}. */
    boolean awaitsSplit;

    int attempts;
    int redirects;
    Where where = Where.BELIEVED;

    @Nullable
    ServerId server;

    ErrorCode lastCode = ErrorCode.OK;
    String lastMessage = "";
    long lastRetryAfterMillis;

    /** Why a server last answered UNAVAILABLE. The attempts at the other replicas that follow say less. */
    String unavailableMessage = "";

    final List<ServerId> tried = new ArrayList<>(0);

    /** Servers whose last reply was QUORUM_LOST. */
    final List<ServerId> leaderless = new ArrayList<>(0);

    /** Servers whose last reply was UNKNOWN_SHARD without a newer shard record. */
    final List<ServerId> withoutReplica = new ArrayList<>(0);

    /** The route of the last attempt; null before the first. */
    @Nullable
    ShardRoute route;

    /** The fault that each server named in its last reply; null until one does. */
    private @Nullable Map<ServerId, Failure> faults;

    /** For whom a member sends it; null if it is the client's own. */
    @Nullable
    OnBehalfOf caller;

    /** For subclasses. */
    protected PendingOperation(OperationRequest request) {
        this.request = request;
    }

    /** Called with the shard's reply: a success, a missing key or a failed condition. */
    protected abstract void succeeded(Reply reply, ShardRecord shard);

    /** Called when the request has failed. */
    protected abstract void failed(RingKvException failure);

    /** Called before it is submitted. */
    public final void setCaller(@Nullable OnBehalfOf other) {
        caller = other;
    }

    /** Starts the timeout. Called on the caller's thread. */
    void start(long nowNanos) {
        long timeoutNanos = request.timeout().toNanos();
        startedAtNanos = nowNanos;
        deadlineNanos = nowNanos + timeoutNanos;
        resolveAtNanos = deadlineNanos - Math.min(timeoutNanos / RESOLVE_SHARE, RESOLVE_NANOS_MAX);
    }

    long startedAtNanos() {
        return startedAtNanos;
    }

    /** Records the outcome of an attempt at the given server. */
    void noteAttempt(ServerId to, AttemptOutcome outcome, @Nullable Reply reply) {
        if (reply != null && reply.hasFault()) {
            faults = faults == null ? new HashMap<>() : faults;
            faults.put(to, reply.getFault());
        } else if (faults != null) {
            faults.remove(to);
        }
        tried.add(to);
        leaderless.remove(to);
        withoutReplica.remove(to);
        if (outcome.code() == ErrorCode.QUORUM_LOST) {
            leaderless.add(to);
        } else if (outcome.code() == ErrorCode.UNKNOWN_SHARD && !outcome.mapImproved()) {
            withoutReplica.add(to);
        }
    }

    /** The fault that the server named in its last reply; null if it named none. */
    @Nullable
    Failure faultOf(ServerId voter) {
        return faults == null ? null : faults.get(voter);
    }

    /** Records the error to report if no later attempt succeeds. */
    void noteOutcome(AttemptOutcome outcome, @Nullable Reply reply) {
        lastCode = outcome.code();
        metLock |= lastCode == ErrorCode.LOCKED;
        lastRetryAfterMillis = outcome.retryAfterMillis();
        if (reply != null) {
            lastMessage = reply.getMessage();
            unavailableMessage = lastCode == ErrorCode.UNAVAILABLE ? lastMessage : unavailableMessage;
        }
    }

    /**
     * Backs off for about the given delay, but never for less than the last server asked. Jitter spreads out requests
     * that were rejected at the same time.
     */
    void pause(long nowNanos, long delayMillis, RandomGenerator random) {
        tried.clear();
        paused = true;
        wasPaused = true;
        long askedNanos = TimeUnit.MILLISECONDS.toNanos(lastRetryAfterMillis);
        long delayNanos = Math.max(askedNanos, TimeUnit.MILLISECONDS.toNanos(delayMillis));
        long leastNanos = (delayNanos + askedNanos) / 2;
        retryAtNanos = nowNanos + leastNanos + random.nextLong(delayNanos / 2 + 1);
    }

    /** Whether the last attempt has replaced the reason that an earlier one was given. */
    boolean hasEarlierReason() {
        return !unavailableMessage.isEmpty() && !unavailableMessage.equals(lastMessage);
    }

    /** Removes the operation from the queue it waits in, if any. */
    void leaveQueue() {
        if (waitingIn != null) {
            waitingIn.remove(this);
            waitingIn = null;
        }
    }

    /**
     * Whether queueing has left an unsent write less than the needed time for a reply. A write that has barely waited
     * is always sent, because no other write would have a better chance.
     */
    boolean hasWaitedTooLong(long nowNanos, long neededNanos) {
        return nowNanos - startedAtNanos > deadlineNanos - resolveAtNanos
                && resolveAtNanos - nowNanos < neededNanos
                && neededNanos > 0;
    }

    boolean isExpired(long nowNanos) {
        return deadlineNanos - nowNanos <= 0;
    }

    /** Whether it is time to query the outcome of a write that may have taken effect. */
    boolean mustResolve(long nowNanos) {
        return request.isWrite() && !resolving && resolveAtNanos - nowNanos <= 0 && mayHaveHadEffect();
    }

    /** Whether an attempt may have had, or may still have, an effect. */
    boolean mayHaveHadEffect() {
        return doubtful || (request.isWrite() && current != null && current.isSent());
    }

    /**
     * Whether an attempt may have taken effect in a session that has since expired. The write must then not be sent
     * again, because the shard would not recognize it as a duplicate.
     *
     * <p>Clocks can disagree, so the session is assumed to expire after half of its idle time. This uses the wall
     * clock, because the monotonic clock may stop while the machine is suspended.
     */
    boolean isBeyondSession(RunnerSettings settings) {
        return doubtful
                && session != null
                && (session.generation() != generation
                        || sentAtMillis < settings.wallClock().millis() - settings.sessionIdleMillis() / 2);
    }

    boolean isRetryDue(long nowNanos) {
        return paused && retryAtNanos - nowNanos <= 0;
    }

    /** Returns the time of the next retry, outcome query or deadline. */
    long wakeAtNanos(long nowNanos) {
        long wakeAt = deadlineNanos;
        boolean resolveIsAhead = request.isWrite() && !resolving && resolveAtNanos - nowNanos > 0;
        if (resolveIsAhead) {
            wakeAt = resolveAtNanos;
        }
        return paused && retryAtNanos - wakeAt < 0 ? retryAtNanos : wakeAt;
    }

    /** Returns the time within which a server may still start the request. */
    int budgetMillis(long nowNanos, boolean resolution) {
        boolean untilResolve = request.isWrite() && !resolution && resolveAtNanos - nowNanos > 0;
        return (int) Math.max(1, millisUntil(untilResolve ? resolveAtNanos : deadlineNanos, nowNanos));
    }

    /** Time left for retries after the attempt that just ended. */
    private long remainingMillis(long nowNanos, boolean inDoubt) {
        return Math.max(0, millisUntil(inDoubt && !resolving ? resolveAtNanos : deadlineNanos, nowNanos));
    }

    private static long millisUntil(long atNanos, long nowNanos) {
        return TimeUnit.NANOSECONDS.toMillis(atNanos - nowNanos);
    }

    /**
     * Collects the input for the retry policy.
     *
     * @param inDoubt whether the write is in doubt, including the attempt that just ended
     * @param untriedReplicas the number of replicas not tried since the last backoff
     * @param quorumLost whether the request needs a leader and the shard cannot elect one
     */
    OperationFacts facts(long nowNanos, boolean inDoubt, int untriedReplicas, boolean budgetLeft, boolean quorumLost) {
        return new OperationFacts(
                request.isWrite(),
                doubtful,
                resolving,
                attempts,
                redirects,
                untriedReplicas,
                remainingMillis(nowNanos, inDoubt),
                budgetLeft,
                quorumLost,
                awaitsSplit);
    }
}

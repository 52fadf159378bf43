package io.ringkv.client.operation;

import io.ringkv.client.connection.ClientLoop;
import io.ringkv.client.connection.Transport;
import io.ringkv.client.metrics.OperationMetrics;
import io.ringkv.client.operation.OperationAttempt.Kind;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.retry.AttemptOutcome;
import io.ringkv.client.retry.RetryBudget;
import io.ringkv.client.retry.RetryDecision;
import io.ringkv.client.retry.RetryDecision.Where;
import io.ringkv.client.retry.RetryPolicy;
import io.ringkv.client.route.MapRefresher;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.client.route.ShardRouter;
import io.ringkv.client.session.Sessions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.Reply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs requests: assigns sequence numbers to writes, chooses servers, carries out the decisions of {@link RetryPolicy},
 * and completes each request exactly once. This is the only retry loop for data requests.
 *
 * <p>Any thread may call {@link #submit}; everything else runs on the client's event loop.
 */
public final class OperationRunner implements OperationAttempt.Runner {

    private final ClientLoop loop;
    private final Transport transport;
    private final ReplicaChoice choice;
    private final ShardRouter router;
    private final MapRefresher refresher;
    private final SequenceAllocator sequences;
    private final RunnerSettings settings;
    private final RandomGenerator random;
    private final Admission admission;
    private final OperationMetrics metrics;
    private final ReplyReader replies;
    private final RetryBudget budget;
    private final WakeTimer timer;
    private final OperationInbox inbox = new OperationInbox();
    private final LeaderWaiters leaderWaiters = new LeaderWaiters();
    private Set<PendingOperation> awaitingMap = new LinkedHashSet<>();

    private boolean closed;

    /** Creates an idle runner. */
    public OperationRunner(
            RunnerSettings settings,
            ClientLoop loop,
            Transport transport,
            ShardRouter router,
            MapRefresher refresher,
            Sessions<PendingOperation> sessions,
            RandomGenerator random) {
        this.loop = loop;
        this.transport = transport;
        this.choice = new ReplicaChoice(transport, router);
        this.router = router;
        this.refresher = refresher;
        this.sequences = new SequenceAllocator(loop, sessions, this::resume);
        this.settings = settings;

        this.random = random;
        this.admission = new Admission(settings.openRequestsMax(), settings.openBytesMax());
        this.metrics = new OperationMetrics(settings.meterRegistry(), admission::requests);
        this.replies = new ReplyReader(router);
        this.budget = RetryBudget.ofClient(loop.clock().nanos());
        this.timer = new WakeTimer(loop, this::wake);
    }

    /**
     * Submits a request, which is completed through its own callbacks.
     *
     * @throws RingKvException CLIENT_QUEUE_FULL
     */
    public void submit(PendingOperation operation) {
        try {
            admission.enter(operation.request.body().size());
        } catch (RingKvException e) {
            metrics.refused();
            throw e;
        }
        operation.start(loop.clock().nanos());
        if (inbox.add(operation)) {
            try {
                loop.later(this::drainInbox);
            } catch (RingKvException ended) {
                // Also fail the requests that other threads added meanwhile: they rely on this thread to drain the
                // inbox.
                inbox.drain(added -> refuse(added, ended));
            }
        }
    }

    /** Fails an operation that has not started, after the loop's thread has ended. */
    private void refuse(PendingOperation operation, RingKvException reason) {
        admission.leave(operation.request.body().size());
        operation.failed(reason);
    }

    private void drainInbox() {
        inbox.drain(this::begin);
    }

    private void begin(PendingOperation operation) {
        if (closed) {
            fail(operation, ErrorCode.CLIENT_CLOSED, "The client was closed");
            return;
        }
        dispatch(operation);
        if (!operation.done) {
            timer.schedule(operation, loop.clock().nanos());
        }
    }

    /** Resumes the operations that were waiting for a new shard map. */
    public void mapLearned() {
        Set<PendingOperation> waited = awaitingMap;
        awaitingMap = new LinkedHashSet<>();
        List.copyOf(waited).forEach(this::resume);
    }

    private void resume(PendingOperation operation) {
        if (!operation.done) {
            dispatch(operation);
        }
    }

    private void dispatch(PendingOperation operation) {
        operation.paused = false;
        operation.leaveQueue();
        ShardRoute route = routeOf(operation);
        if (route == null || !sequences.enter(operation, route)) {
            return;
        }
        if (operation.isBeyondSession(settings)) {
            fail(operation, ErrorCode.SESSION_LOST, "The session of the write ended before its outcome was known");
            return;
        }
        operation.attempts++;
        operation.route = route;
        ServerId server = choice.choose(operation, route);
        if (server == null) {
            decide(operation, route, null, AttemptOutcome.notSent(), null);
            return;
        }
        operation.server = server;
        OperationAttempt attempt = new OperationAttempt(this, operation, route, server);
        operation.current = attempt;
        transport.send(server, attempt);
    }

    /**
     * Returns the route to the operation's shard; null if the operation must wait for a newer map or has been failed.
     */
    private @Nullable ShardRoute routeOf(PendingOperation operation) {
        ShardRoute route;
        if (operation.request.target() instanceof Target.Shard target) {
            route = router.route(target.shard());
            if (operation.lastCode == ErrorCode.NOT_RESPONSIBLE) {
                fail(operation, ErrorCode.NOT_RESPONSIBLE, "The keys have moved from shard " + target.shard());
                return null;
            }
            if (route == null && router.map() != null) {
                fail(operation, ErrorCode.UNKNOWN_SHARD, "Shard " + target.shard() + " is no longer in the shard map");
                return null;
            }
        } else {
            Target.Keys keys = (Target.Keys) operation.request.target();
            route = router.route(keys.first());
            // A write that may have reached the shard before a split must still be resolved there.
            ShardRoute other = route == null || operation.doubtful ? null : router.otherRoute(route, keys.others());
            if (route != null && other != null) {
                String sentence = "The keys belong to shards " + route.id() + " and " + other.id();
                fail(operation, ErrorCode.BATCH_SPANS_SHARDS, sentence);
                return null;
            }
        }
        if (route == null) {
            awaitingMap.add(operation);
            operation.waitingIn = awaitingMap;
            refresher.refresh(null);
        }
        return route;
    }

    @Override
    public RunnerSettings settings() {
        return settings;
    }

    @Override
    public void answered(OperationAttempt attempt, Reply reply) {
        PendingOperation operation = attempt.operation();
        AttemptOutcome outcome = replies.learn(attempt, reply);
        if (operation.done) {
            return;
        }
        boolean answer = outcome.kind() == AttemptOutcome.Kind.ANSWERED;
        if (answer && attempt.kind() != Kind.OPEN) {
            // The reply may belong to an earlier attempt, and arrive while the outcome is being queried.
            finish(operation, attempt, reply, outcome.code());
        } else if (operation.current == attempt) {
            operation.current = null;
            if (answer) {
                dispatch(operation);
            } else {
                decide(operation, attempt.route(), attempt, outcome, reply);
            }
        }
    }

    @Override
    public void lost(OperationAttempt attempt, boolean sent, String reason) {
        PendingOperation operation = attempt.operation();
        attempt.route().notLeading(attempt.server());
        if (operation.done || operation.current != attempt) {
            return;
        }
        operation.current = null;
        operation.lastMessage = reason;
        boolean write = operation.request.isWrite();
        AttemptOutcome outcome = sent ? AttemptOutcome.unanswered(write) : AttemptOutcome.notSent();
        decide(operation, attempt.route(), attempt, outcome, null);
    }

    private void decide(
            PendingOperation operation,
            ShardRoute route,
            @Nullable OperationAttempt attempt,
            AttemptOutcome outcome,
            @Nullable Reply reply) {
        long now = loop.clock().nanos();
        if (attempt != null) {
            operation.noteAttempt(attempt.server(), outcome, reply);
        }
        operation.awaitsSplit |= route.mayBeUnborn() || isAboutRange(outcome);
        boolean inDoubt = operation.doubtful || outcome.kind() == AttemptOutcome.Kind.IN_DOUBT;
        RetryDecision decision =
                RetryPolicy.afterAttempt(choice.facts(operation, route, now, inDoubt, budget.allows(now)), outcome);
        operation.doubtful = inDoubt;
        operation.noteOutcome(outcome, reply);
        switch (decision) {
            case RetryDecision.Again again -> retry(operation, attempt, outcome, again, now);
            case RetryDecision.GiveUp(ErrorCode code) -> giveUp(operation, route, code, outcome.code(), reply);
            case RetryDecision.Resolve _ -> resolve(operation);
            case RetryDecision.Reopen _ -> reopen(operation);
            case RetryDecision.Finish _ ->
                throw new IllegalStateException("decision " + decision + " after " + outcome);
        }
    }

    /** Whether the server disagrees about the shard's keys, which a healthy leader does during a split. */
    private static boolean isAboutRange(AttemptOutcome outcome) {
        return outcome.code() == ErrorCode.NOT_RESPONSIBLE || outcome.code() == ErrorCode.STALE_EPOCH;
    }

    private void retry(
            PendingOperation operation,
            @Nullable OperationAttempt attempt,
            AttemptOutcome outcome,
            RetryDecision.Again again,
            long now) {
        operation.where = again.where();
        if (attempt != null && again.where() == Where.OTHER && !isAboutRange(outcome)) {
            // Otherwise this server would be retried as the presumed leader after each backoff, and the others never.
            attempt.route().notLeading(attempt.server());
        }
        operation.redirects = again.where() == Where.BELIEVED ? operation.redirects + 1 : 0;
        if (again.charged() && attempt != null) {
            budget.spend(now);
        }
        if (attempt != null && (again.charged() || again.delayMillis() > 0)) {
            metrics.retried(outcome.code());
        } else if (attempt != null) {
            metrics.redirected();
        }
        if (outcome.code() == ErrorCode.NOT_RESPONSIBLE) {
            sequences.withdraw(operation);
        }
        if (again.refreshMap()) {
            refresher.refresh(attempt == null ? null : attempt.server());
        }
        if (again.delayMillis() == 0) {
            dispatch(operation);
            return;
        }
        operation.pause(now, again.delayMillis(), random);
        leaderWaiters.add(operation);
        timer.schedule(operation, now);
    }

    /** Moves a write to a new session after the old one expired without any attempt having taken effect. */
    private void reopen(PendingOperation operation) {
        if (operation.session != null) {
            operation.session.expired(operation.generation);
        }
        operation.where = Where.SAME;
        dispatch(operation);
    }

    private void resolve(PendingOperation operation) {
        metrics.resolving();
        operation.doubtful = true;
        operation.resolving = true;
        operation.where = Where.BELIEVED;
        operation.redirects = 0;
        operation.tried.clear();
        dispatch(operation);
        if (!operation.done) {
            timer.schedule(operation, loop.clock().nanos());
        }
    }

    private void wake(PendingOperation operation) {
        if (operation.done) {
            // Another operation that was due at the same time resumed this one, and it has completed.
            return;
        }
        if (closed) {
            // The callback of another operation that was due at the same time closed the client.
            failClosed(operation);
            return;
        }
        long now = loop.clock().nanos();
        if (operation.isExpired(now)) {
            expire(operation);
            return;
        }
        if (operation.mustResolve(now)) {
            resolve(operation);
            return;
        }
        if (operation.isRetryDue(now)) {
            dispatch(operation);
        }
        if (!operation.done && !operation.isScheduled()) {
            timer.schedule(operation, now);
        }
    }

    private void expire(PendingOperation operation) {
        ShardMap map = router.map();
        if (operation.attempts == 0 && (map == null || map.shards().isEmpty())) {
            RingKvException reason = refresher.noRoute();
            end(operation, reason.code());
            operation.failed(reason);
            return;
        }
        ErrorCode code = RetryPolicy.afterDeadline(operation.mayHaveHadEffect(), operation.lastCode);
        failWithCause(operation, code, Failures.timedOut(operation), null);
    }

    private void finish(PendingOperation operation, OperationAttempt attempt, Reply reply, ErrorCode code) {
        budget.succeeded();
        end(operation, code);
        operation.succeeded(reply, attempt.record());
        for (PendingOperation waiter : leaderWaiters.release(operation, attempt.route())) {
            if (waiter.paused) {
                waiter.wasReleased = true;
                waiter.where = Where.BELIEVED;
                resume(waiter);
            }
        }
    }

    private void giveUp(
            PendingOperation operation, ShardRoute route, ErrorCode code, ErrorCode cause, @Nullable Reply reply) {
        String sentence = Failures.noMoreRetries(operation, code, route, router);
        failWithCause(operation, code, sentence, code == cause ? reply : null);
    }

    /**
     * Fails with the faults of the shard's replicas if they matter, and otherwise with the rejection if there is one.
     */
    private void failWithCause(PendingOperation operation, ErrorCode code, String sentence, @Nullable Reply rejection) {
        ShardMap map = router.map();
        RingKvException failure = operation.route == null || map == null
                ? null
                : new ShardFaults(operation, operation.route, map, transport).explain(code, sentence);
        if (failure == null) {
            failure = rejection == null || (operation.hasEarlierReason() && code.family() == ErrorFamily.UNAVAILABLE)
                    ? Failures.of(operation, code, sentence)
                    : RingKvException.fromWire(
                            rejection.getCode(), rejection.getMessage(), rejection.getRetryAfterMillis());
        }
        end(operation, failure.code());
        operation.failed(failure);
    }

    private void fail(PendingOperation operation, ErrorCode code, String sentence) {
        end(operation, code);
        operation.failed(Failures.of(operation, code, sentence));
    }

    /** Releases the operation's resources, which lets a write that waits for a sequence number continue. */
    private void end(PendingOperation operation, ErrorCode code) {
        operation.done = true;
        operation.current = null;
        timer.cancel(operation);
        operation.leaveQueue();
        admission.leave(operation.request.body().size());
        metrics.finished(operation.request.type(), code, loop.clock().nanos() - operation.startedAtNanos());
        sequences.leave(operation, code);
    }

    /** Reserves sequence numbers for transactions. */
    public Reservations reservations() {
        return new Reservations(settings.sessionIdleMillis(), router, sequences);
    }

    /** Fails all outstanding requests and rejects new ones. */
    public void close() {
        closed = true;
        sequences.close();
        for (PendingOperation operation : timer.removeAll()) {
            if (!operation.done) {
                failClosed(operation);
            }
        }
        metrics.close();
    }

    private void failClosed(PendingOperation operation) {
        ErrorCode code = operation.mayHaveHadEffect() ? ErrorCode.OUTCOME_UNKNOWN : ErrorCode.CLIENT_CLOSED;
        fail(operation, code, "The client was closed before the reply arrived");
    }
}

package io.ringkv.client;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.ringkv.client.wiring.ClientCore;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.Deadline;
import io.ringkv.rpc.support.FailureStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends a call to one process of the cluster after another, until one replies or returns a permanent error. Runs on the
 * client's event loop.
 *
 * @param <P> the reply type
 */
final class ClusterQuery<P> {

    private static final long ATTEMPT_MILLIS = 2_000;
    private static final long PAUSE_MILLIS = 50;

    private final ClientCore core;
    private final Deadline deadline;
    private final Question<P> question;
    private final Predicate<RingKvException> isRetryable;
    private final CompletableFuture<P> future = new ClientFuture<>();
    private @Nullable RingKvException lastFailure;

    /**
     * Creates a query without sending it.
     *
     * @param isRetryable whether another process, or the same one later, may succeed after this failure
     */
    ClusterQuery(ClientCore core, Duration timeout, Question<P> question, Predicate<RingKvException> isRetryable) {
        this.core = core;
        this.deadline = Deadline.after(core.loop().clock(), timeout);
        this.question = question;
        this.isRetryable = isRetryable;
    }

    /**
     * One attempt of the call.
     *
     * @param <P> the reply type
     */
    @FunctionalInterface
    interface Question<P> {
        /** Sends the call on the channel with the given timeout. */
        void ask(Channel channel, long timeoutMillis, StreamObserver<P> answer);
    }

    /** Whether the failure of an idempotent call may be temporary. */
    static boolean isTransient(RingKvException failure) {
        ErrorFamily family = failure.family();
        return family == ErrorFamily.UNAVAILABLE
                || family == ErrorFamily.NOT_LEADER
                || family == ErrorFamily.OVERLOADED
                || family == ErrorFamily.OUTCOME_UNKNOWN;
    }

    CompletableFuture<P> start() {
        core.run(() -> {
            core.track(future);
            attempt();
        });
        return future;
    }

    private void attempt() {
        if (future.isDone()) {
            return;
        }
        long remainingMillis = deadline.remainingMillis(core.loop().clock());
        Optional<ManagedChannel> channel = core.clusterChannel();
        if (remainingMillis == 0) {
            future.completeExceptionally(finalFailure());
        } else if (channel.isEmpty()) {
            pause();
        } else {
            question.ask(core.forCaller(channel.get()), Math.min(attemptMillis(), remainingMillis), new Answer());
        }
    }

    /** An answer may describe every shard, so each one extends the time after which another process is asked. */
    private long attemptMillis() {
        ShardMap map = core.router().map();
        return ATTEMPT_MILLIS + (map == null ? 0 : map.shards().size());
    }

    private RingKvException finalFailure() {
        RingKvException last = lastFailure;
        RingKvException noRoute = core.noRoute();
        // What a process without a map waits for is the cause of whatever it has answered to this call.
        boolean isCause = noRoute.code() == ErrorCode.NOT_BOOTSTRAPPED || noRoute.code() == ErrorCode.WRONG_CLUSTER;
        if (last == null || (core.router().map() == null && (isCause || !namesCause(last)))) {
            return noRoute;
        }
        // A query changes nothing, so its outcome is never in doubt. The caller of a change tracks doubt itself.
        return last.family() == ErrorFamily.OUTCOME_UNKNOWN
                ? new RingKvException(ErrorCode.UNAVAILABLE, "No process answered in time")
                : last;
    }

    /** Whether a process said why it failed, as opposed to not answering. */
    private static boolean namesCause(RingKvException failure) {
        return failure.code() != failure.family().generalCode() && !FailureStatus.isOtherProtocol(failure);
    }

    private void pause() {
        core.loop().after(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS), this::attempt);
    }

    private void failed(RingKvException failure) {
        if (!isRetryable.test(failure)) {
            future.completeExceptionally(failure);
            return;
        }
        if (lastFailure == null || namesCause(failure) || !namesCause(lastFailure)) {
            lastFailure = failure;
        }
        core.abandonClusterChannel(failure);
        pause();
    }

    private final class Answer implements StreamObserver<P> {

        @Override
        public void onNext(P answer) {
            future.complete(answer);
        }

        @Override
        public void onError(Throwable failure) {
            core.loop().execute(() -> failed(FailureStatus.toException(failure)));
        }

        @Override
        public void onCompleted() {
            // onNext has already completed the future.
        }
    }
}

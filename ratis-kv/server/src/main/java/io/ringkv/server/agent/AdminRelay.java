package io.ringkv.server.agent;

import io.grpc.ClientInterceptor;
import io.grpc.stub.StreamObserver;
import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.rpc.RelayTimeout;
import io.ringkv.rpc.AdminGrpc;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Forwards admin requests to the managers that this server knows, so that operators can use any address of the cluster.
 * If a manager does not answer or has no leader, the next one is tried; a rejection is passed back. Thread-safe.
 */
public final class AdminRelay extends AdminGrpc.AdminImplBase {

    private static final long MANAGER_TIMEOUT_MILLIS = 2_000;

    private final ManagerAgent agent;
    private final ChannelCache channels;

    /**
     * A relay to the managers that the agent knows.
     *
     * @param channels connections to managers
     */
    public AdminRelay(ManagerAgent agent, ChannelCache channels) {
        this.agent = agent;
        this.channels = channels;
    }

    @Override
    public void change(ChangeRequest request, StreamObserver<ChangeReply> reply) {
        AtomicBoolean inDoubt = new AtomicBoolean();
        CompletionStage<ChangeReply> made = relay(
                request.getLocal(),
                manager -> Unary.call(manager::change, request).whenComplete((done, failure) -> {
                    if (failure != null && FailureStatus.ofChange(failure).family() == ErrorFamily.OUTCOME_UNKNOWN) {
                        inDoubt.set(true);
                    }
                }));
        Unary.answer(made.exceptionallyCompose(failure -> failed(failure, inDoubt.get())), reply);
    }

    @Override
    public void ask(Question request, StreamObserver<Answer> reply) {
        long timeoutMillis = RelayTimeout.millis();
        Unary.answer(
                relay(
                        request.getLocal(),
                        manager -> Unary.call(
                                manager.withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS)::ask, request)),
                reply);
    }

    /** If one manager may have made the change, a rejection by another does not make the outcome definite. */
    private static CompletionStage<ChangeReply> failed(Throwable failure, boolean isInDoubt) {
        return CompletableFuture.failedFuture(
                isInDoubt
                        ? new RingKvException(
                                ErrorCode.OUTCOME_UNKNOWN, "A manager received the change but did not answer", failure)
                        : failure);
    }

    private <P> CompletionStage<P> relay(boolean isLocal, Function<AdminGrpc.AdminStub, CompletionStage<P>> question) {
        if (isLocal) {
            return CompletableFuture.failedFuture(
                    new RingKvException(ErrorCode.NOT_MANAGER_LEADER, "This is a KV server"));
        }
        ClientInterceptor caller = Caller.forwardingCurrent();
        return agent.managers()
                .thenCompose(managers -> ask(
                        managers.iterator(),
                        manager -> question.apply(manager.withInterceptors(caller)),
                        new RingKvException(ErrorCode.MANAGER_UNAVAILABLE, "This server has not found a manager yet")));
    }

    private <P> CompletionStage<P> ask(
            Iterator<HostPort> managers,
            Function<AdminGrpc.AdminStub, CompletionStage<P>> question,
            RingKvException lastFailure) {
        if (!managers.hasNext()) {
            return CompletableFuture.failedFuture(lastFailure);
        }
        AdminGrpc.AdminStub stub = AdminGrpc.newStub(channels.to(managers.next()))
                .withDeadlineAfter(MANAGER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        return question.apply(stub)
                .<CompletionStage<P>>handle((reply, failure) -> {
                    if (failure == null) {
                        return CompletableFuture.completedFuture(reply);
                    }
                    RingKvException reason = FailureStatus.toException(failure);
                    return shouldTryNext(reason.family())
                            ? ask(managers, question, reason)
                            : CompletableFuture.failedFuture(reason);
                })
                .thenCompose(next -> next);
    }

    private static boolean shouldTryNext(ErrorFamily family) {
        return switch (family) {
            case UNAVAILABLE, NOT_LEADER, OVERLOADED, OUTCOME_UNKNOWN -> true;
            case OK, INVALID_ARGUMENT, NOT_FOUND, CONDITION_FAILED, STALE, READ_ONLY, FORBIDDEN, INTERNAL -> false;
        };
    }
}

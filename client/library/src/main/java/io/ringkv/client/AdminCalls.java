package io.ringkv.client;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.ringkv.client.wiring.ClientCore;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AdminGrpc;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.Unary;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Sends admin calls to the process that the client is subscribed to, and fails over to others until one replies. */
final class AdminCalls implements ClusterAdmin {
    private final ClientCore core;

    AdminCalls(ClientCore core) {
        this.core = core;
    }

    @Override
    public CompletableFuture<ChangeReply> change(ChangeRequest request, Duration timeout) {
        // The name is that of a keyspace, or of a user or role, which may begin with its keyspace.
        String owner = request.getChangeAccess().getName().split("/", 2)[0];
        return request.hasChangeAccess()
                ? core.accessWindow().run(owner, timeout, () -> send(request, timeout))
                : send(request, timeout);
    }

    private CompletableFuture<ChangeReply> send(ChangeRequest request, Duration timeout) {
        AtomicBoolean inDoubt = new AtomicBoolean();
        CompletableFuture<ChangeReply> reply = call(timeout, (stub, answer) -> {
            CompletableFuture<ChangeReply> unused = Unary.call(stub::change, request)
                    .whenComplete((made, failure) -> {
                        if (failure == null) {
                            answer.onNext(made);
                            return;
                        }
                        RingKvException reason = FailureStatus.ofChange(failure);
                        if (reason.family() == ErrorFamily.OUTCOME_UNKNOWN) {
                            inDoubt.set(true);
                        }
                        answer.onError(reason);
                    });
        });
        return reply.exceptionallyCompose(failure -> {
            RingKvException last = FailureStatus.toException(failure);
            return CompletableFuture.failedFuture(inDoubt.get() ? explained(last, timeout) : last);
        });
    }

    /**
     * Builds the error for a change that an unanswered attempt may have applied, whatever later attempts returned.
     * Unlike a write, an admin change is idempotent, so it is always safe to repeat after an unknown outcome.
     */
    private static RingKvException explained(RingKvException last, Duration timeout) {
        RingKvException.Builder failure =
                RingKvException.builder(ErrorCode.OUTCOME_UNKNOWN).cause(last);
        return switch (last.family()) {
            case INVALID_ARGUMENT -> last;
            case UNAVAILABLE, NOT_LEADER, OVERLOADED, OUTCOME_UNKNOWN ->
                failure.sentence("The managers did not answer within " + timeout.toMillis() + " ms")
                        .reason("The change may or may not have been applied")
                        .advice("Repeat the change; it has no effect if it was already applied.")
                        .build();
            default ->
                failure.sentence("The managers did not answer an earlier attempt, which may have applied the change")
                        .reason("They rejected the retry: " + last.getMessage())
                        .advice("Check whether the change was applied, and repeat it if it was not.")
                        .build();
        };
    }

    @Override
    public CompletableFuture<Answer> ask(Question question, Duration timeout) {
        Supplier<CompletableFuture<Answer>> call = () -> call(timeout, (stub, answer) -> stub.ask(question, answer));
        String keyspace = question.getAccess().getKeyspace();
        return keyspace.isEmpty() ? call.get() : core.accessWindow().run(keyspace, timeout, call);
    }

    private <P> CompletableFuture<P> call(Duration timeout, BiConsumer<AdminGrpc.AdminStub, StreamObserver<P>> method) {
        return new ClusterQuery<P>(
                        core,
                        timeout,
                        (channel, timeoutMillis, answer) -> method.accept(stub(channel, timeoutMillis), answer),
                        ClusterQuery::isTransient)
                .start();
    }

    private static AdminGrpc.AdminStub stub(Channel channel, long timeoutMillis) {
        return AdminGrpc.newStub(channel).withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS);
    }
}

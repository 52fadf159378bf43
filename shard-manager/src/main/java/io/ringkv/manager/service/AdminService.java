package io.ringkv.manager.service;

import io.grpc.ClientInterceptor;
import io.grpc.stub.StreamObserver;
import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.control.loop.ManagerControl;
import io.ringkv.manager.membership.MemberControl;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The gRPC service for operators' changes and queries. Forwards them to the leader if this manager does not lead.
 * Thread-safe.
 */
public final class AdminService extends AdminGrpc.AdminImplBase {

    private static final long LEADER_TIMEOUT_MILLIS = 2_000;

    private final ManagerControl control;
    private final MemberControl members;
    private final AccessDistribution access;
    private final Executor worker;
    private final ChannelCache channels;

    /**
     * Creates the service.
     *
     * @param worker computes answers that may be slow
     * @param channels to other managers
     */
    public AdminService(
            ManagerControl control,
            MemberControl members,
            AccessDistribution access,
            Executor worker,
            ChannelCache channels) {
        this.access = access;
        this.control = control;
        this.members = members;
        this.worker = worker;
        this.channels = channels;
    }

    @Override
    public void change(ChangeRequest request, StreamObserver<ChangeReply> reply) {
        ChangeRequest passedOn = request.toBuilder().setLocal(true).build();
        Unary.answer(
                orAskLeader(
                        own(request),
                        request.getLocal(),
                        leader -> Unary.call(leader::change, passedOn)
                                .exceptionallyCompose(
                                        failure -> CompletableFuture.failedFuture(FailureStatus.ofChange(failure)))),
                reply);
    }

    @Override
    public void ask(Question request, StreamObserver<Answer> reply) {
        long timeoutMillis = RelayTimeout.millis();
        Question passedOn = request.toBuilder().setLocal(true).build();
        Unary.answer(
                orAskLeader(
                        own(request),
                        request.getLocal(),
                        leader -> Unary.call(
                                leader.withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS)::ask, passedOn)),
                reply);
    }

    private CompletionStage<ChangeReply> own(ChangeRequest request) {
        if (request.hasChangeAccess()) {
            return access.change(request);
        }
        return MemberControl.concerns(request) ? members.change(request) : control.change(request);
    }

    private CompletionStage<Answer> own(Question request) {
        if (!request.getAccess().getKeyspace().isEmpty()) {
            // It is quick, and tenants ask it often. They must not fill the short queue of the slow answers.
            return control.ask(request).thenApply(Supplier::get).thenApply(access::addTo);
        }
        return request.hasPlan() && MemberControl.concerns(request.getPlan())
                ? members.plan(request.getPlan())
                        .thenApply(plan -> Answer.newBuilder().setPlan(plan).build())
                : control.ask(request).thenApplyAsync(Supplier::get, worker).thenApply(access::addTo);
    }

    private <P> CompletionStage<P> orAskLeader(
            CompletionStage<P> own, boolean isLocal, Function<AdminGrpc.AdminStub, CompletionStage<P>> question) {
        ClientInterceptor caller = Caller.forwardingCurrent();
        return own.<CompletionStage<P>>handle((reply, failure) -> {
                    if (failure == null) {
                        return CompletableFuture.completedFuture(reply);
                    }
                    boolean isElsewhere = FailureStatus.toException(failure).code() == ErrorCode.NOT_MANAGER_LEADER;
                    return isElsewhere && !isLocal
                            ? askLeader(leader -> question.apply(leader.withInterceptors(caller)))
                            : CompletableFuture.failedFuture(failure);
                })
                .thenCompose(next -> next);
    }

    private <P> CompletionStage<P> askLeader(Function<AdminGrpc.AdminStub, CompletionStage<P>> question) {
        ManagerRecord leader = control.leader();
        if (leader == null) {
            return CompletableFuture.failedFuture(
                    new RingKvException(ErrorCode.MANAGER_UNAVAILABLE, "The shard manager currently has no leader"));
        }
        return question.apply(AdminGrpc.newStub(channels.to(HostPort.parse(leader.clientAddress())))
                .withDeadlineAfter(LEADER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS));
    }
}

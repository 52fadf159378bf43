package io.ringkv.manager.service;

import io.grpc.ClientInterceptor;
import io.ringkv.auth.Caller;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.control.ClusterIdCheck;
import io.ringkv.manager.control.loop.ManagerControl;
import io.ringkv.manager.membership.MemberControl;
import io.ringkv.process.rpc.ClusterServiceBase;
import io.ringkv.process.rpc.RelayTimeout;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.GetStatusRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The gRPC service for clients: serves the shard map, and the cluster status as the leader sees it. Thread-safe. */
public final class ClusterService extends ClusterServiceBase {

    private final ManagerControl control;
    private final MemberControl members;
    private final ChannelCache channels;
    private final ManagerLosses losses;

    /**
     * Creates the service.
     *
     * @param identity supplies this process's identity
     * @param timer schedules keep-alive messages
     * @param channels to other managers
     */
    public ClusterService(
            ManagerControl control,
            MemberControl members,
            ShardMapPublisher maps,
            Supplier<ProcessIdentity> identity,
            ScheduledExecutorService timer,
            ChannelCache channels) {
        super(maps, identity, timer);
        this.control = control;
        this.members = members;
        this.channels = channels;
        this.losses = new ManagerLosses(identity, channels);
    }

    @Override
    public CompletionStage<ClusterStatus> status(GetStatusRequest request) {
        long timeoutMillis = RelayTimeout.millis();
        ClientInterceptor caller = Caller.forwardingCurrent();
        return control.status()
                .thenCompose(members::complete)
                .thenCompose(control::withManagerReports)
                .thenCompose(losses::complete)
                .thenCompose(
                        own -> own.getComplete() || request.getLocal() ? known(own) : ask(own, caller, timeoutMillis));
    }

    /** What the leader says; what is known here if it does not answer. */
    private CompletionStage<ClusterStatus> ask(ClusterStatus own, ClientInterceptor caller, long timeoutMillis) {
        ManagerRecord leader = control.leader();
        if (leader == null) {
            return known(own);
        }
        GetStatusRequest passedOn = GetStatusRequest.newBuilder()
                .setClusterId(own.getClusterId())
                .setLocal(true)
                .build();
        return Unary.call(
                        ClusterGrpc.newStub(channels.to(HostPort.parse(leader.clientAddress())))
                                .withInterceptors(caller)
                                .withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS)::getStatus,
                        passedOn)
                .exceptionally(failure -> own)
                .thenCompose(ClusterService::known);
    }

    private static CompletionStage<ClusterStatus> known(ClusterStatus status) {
        if (status.getClusterId().isEmpty()) {
            return CompletableFuture.failedFuture(ClusterIdCheck.noState());
        }
        return CompletableFuture.completedFuture(status);
    }
}

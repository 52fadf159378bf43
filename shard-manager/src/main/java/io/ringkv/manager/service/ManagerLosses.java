package io.ringkv.manager.service;

import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.DataLoss;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ManagerRecord;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Adds the managers' loss reports to a cluster status. The leader asks the reachable managers each time, so that a new
 * leader's first status is already complete. Thread-safe.
 */
final class ManagerLosses {
    /** Half of the time that a process waits for the leader's status. */
    private static final long TIMEOUT_MILLIS = 1_000;

    private final Supplier<ProcessIdentity> self;
    private final ChannelCache channels;

    ManagerLosses(Supplier<ProcessIdentity> self, ChannelCache channels) {
        this.self = self;
        this.channels = channels;
    }

    CompletionStage<ClusterStatus> complete(ClusterStatus status) {
        List<CompletableFuture<List<DataLoss>>> asked =
                status.getManagersList().stream().map(this::lossesOf).toList();
        return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new)).thenApply(all -> {
            ClusterStatus.Builder complete = status.toBuilder();
            for (int i = 0; i < asked.size(); i++) {
                complete.getManagersBuilder(i).addAllLosses(asked.get(i).join());
            }
            return complete.build();
        });
    }

    private CompletableFuture<List<DataLoss>> lossesOf(ManagerStatus manager) {
        ManagerRecord record = manager.getManager();
        ProcessIdentity own = self.get();
        if (isOf(record, own)) {
            return CompletableFuture.completedFuture(own.getLossesList());
        }
        if (!manager.getReachable()) {
            return CompletableFuture.completedFuture(List.of());
        }
        ClusterGrpc.ClusterStub stub = ClusterGrpc.newStub(channels.to(HostPort.parse(record.getClientAddress())))
                .withDeadlineAfter(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        return Unary.call(stub::identify, IdentifyRequest.getDefaultInstance())
                .handle((identity, failure) ->
                        failure == null && isOf(record, identity) ? identity.getLossesList() : List.of());
    }

    private static boolean isOf(ManagerRecord manager, ProcessIdentity identity) {
        return identity.getManager().getManagerId() == manager.getManagerId();
    }
}

package io.ringkv.rpc.support;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ClusterSummary;
import io.ringkv.rpc.GetStatusRequest;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ShardStatus;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Finds out whether addresses that should lead to one cluster lead to several. Thread-safe if the channels are. */
public final class ClusterSurvey {
    private final Function<HostPort, ? extends Channel> channels;
    private final long timeoutMillis;

    /** @param timeoutMillis of each call; an address that takes longer is left out */
    public ClusterSurvey(Function<HostPort, ? extends Channel> channels, long timeoutMillis) {
        this.channels = channels;
        this.timeoutMillis = timeoutMillis;
    }

    /**
     * Asks the other addresses for their cluster ids. The future never fails.
     *
     * @param known an address that leads to {@code cluster}
     * @return empty if no address leads elsewhere; otherwise all clusters, the known one first
     */
    public CompletableFuture<List<ClusterSummary>> conflict(ClusterId cluster, HostPort known, List<HostPort> others) {
        Map<HostPort, CompletableFuture<ByteString>> ids = new LinkedHashMap<>();
        ids.put(known, CompletableFuture.completedFuture(IdMessages.toBytes(cluster)));
        others.forEach(address -> ids.computeIfAbsent(address, this::clusterAt));
        return all(ids.values()).thenCompose(answered -> {
            Map<ByteString, ClusterSummary.Builder> clusters = new LinkedHashMap<>();
            ids.forEach((address, id) ->
                    clusters.computeIfAbsent(id.join(), ClusterSurvey::summary).addAddresses(address.toString()));
            clusters.remove(ByteString.EMPTY);
            return all(
                    clusters.size() == 1
                            ? List.of()
                            : clusters.values().stream().map(this::withKeys).toList());
        });
    }

    private static ClusterSummary.Builder summary(ByteString id) {
        return ClusterSummary.newBuilder().setClusterId(id);
    }

    /** A node that is still forming its cluster may abandon the id, so it counts as having none. */
    private CompletableFuture<ByteString> clusterAt(HostPort address) {
        return Unary.<IdentifyRequest, ProcessIdentity>call(
                        (request, reply) -> stub(address).identify(request, reply),
                        IdentifyRequest.getDefaultInstance())
                .thenApply(identity -> identity.hasFormation()
                        ? ByteString.EMPTY
                        : IdMessages.toBytes(IdMessages.clusterId(identity.getClusterId())))
                .exceptionally(silentOrWithoutCluster -> ByteString.EMPTY);
    }

    private CompletableFuture<ClusterSummary> withKeys(ClusterSummary.Builder cluster) {
        HostPort address = HostPort.parse(cluster.getAddresses(0));
        return Unary.<GetStatusRequest, ClusterStatus>call(
                        (request, reply) -> stub(address).getStatus(request, reply),
                        GetStatusRequest.newBuilder()
                                .setClusterId(cluster.getClusterId())
                                .build())
                .handle((status, failure) -> {
                    // Only leaders report sizes, and a count that is too low could make an operator discard the wrong
                    // cluster.
                    if (failure == null
                            && status.getComplete()
                            && status.getShardsList().stream().allMatch(ClusterHealth::isLed)) {
                        cluster.setKeys(status.getShardsList().stream()
                                .mapToLong(ShardStatus::getKeys)
                                .sum());
                    }
                    return cluster.build();
                });
    }

    private ClusterGrpc.ClusterStub stub(HostPort address) {
        return ClusterGrpc.newStub(channels.apply(address)).withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS);
    }

    private static <T> CompletableFuture<List<T>> all(Collection<CompletableFuture<T>> calls) {
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> calls.stream().map(CompletableFuture::join).toList());
    }
}

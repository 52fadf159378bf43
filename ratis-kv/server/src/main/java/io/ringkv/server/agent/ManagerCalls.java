package io.ringkv.server.agent;

import io.ringkv.common.id.ClusterId;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.ClusterSummary;
import io.ringkv.rpc.CoordinationGrpc;
import io.ringkv.rpc.GetShardMapReply;
import io.ringkv.rpc.GetShardMapRequest;
import io.ringkv.rpc.HeartbeatReply;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.RegisterReply;
import io.ringkv.rpc.RegisterRequest;
import io.ringkv.rpc.support.ClusterSurvey;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Makes the RPCs to managers, and to other processes that have the shard map. Thread-safe. */
final class ManagerCalls {
    private final ChannelCache channels;
    private final long timeoutMillis;

    ManagerCalls(ChannelCache channels, long timeoutMillis) {
        this.channels = channels;
        this.timeoutMillis = timeoutMillis;
    }

    CompletableFuture<GetShardMapReply> shardMap(HostPort clientAddress, GetShardMapRequest request) {
        return Unary.call(
                ClusterGrpc.newStub(channels.to(clientAddress)).withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS)
                        ::getShardMap,
                request);
    }

    /** See {@link ClusterSurvey#conflict}. */
    CompletableFuture<List<ClusterSummary>> conflict(ClusterId cluster, HostPort known, List<HostPort> others) {
        return new ClusterSurvey(channels::to, timeoutMillis).conflict(cluster, known, others);
    }

    CompletableFuture<RegisterReply> register(HostPort peerAddress, RegisterRequest request) {
        return Unary.call(coordination(peerAddress)::register, request);
    }

    CompletableFuture<HeartbeatReply> heartbeat(HostPort peerAddress, HeartbeatRequest request) {
        return Unary.call(coordination(peerAddress)::heartbeat, request);
    }

    private CoordinationGrpc.CoordinationStub coordination(HostPort peerAddress) {
        return CoordinationGrpc.newStub(channels.to(peerAddress))
                .withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS);
    }
}

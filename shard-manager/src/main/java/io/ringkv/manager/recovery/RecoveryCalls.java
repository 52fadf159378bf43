package io.ringkv.manager.recovery;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.GetShardMapRequest;
import io.ringkv.rpc.GetStatusRequest;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ManagerRecoveryGrpc;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ReadLedgerRequest;
import io.ringkv.rpc.ServerLedger;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Makes the calls of a recovery. Each has its own connection, because they are rare and go to many servers.
 * Thread-safe.
 */
final class RecoveryCalls {
    private final EventLoops loops;
    private final Duration timeout;

    RecoveryCalls(EventLoops loops, Duration timeout) {
        this.loops = loops;
        this.timeout = timeout;
    }

    CompletableFuture<ProcessIdentity> identify(String client) {
        return call(client, channel -> Unary.call(cluster(channel)::identify, IdentifyRequest.getDefaultInstance()));
    }

    CompletableFuture<ShardMap> shardMap(String client, ClusterId cluster) {
        GetShardMapRequest request = GetShardMapRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(cluster))
                .build();
        return call(client, channel -> Unary.call(cluster(channel)::getShardMap, request))
                .thenApply(reply -> ShardMapMessages.fromMessage(reply.getShardMap()));
    }

    CompletableFuture<ClusterStatus> status(String client, ClusterId cluster, ByteString memberSecret) {
        GetStatusRequest request = GetStatusRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(cluster))
                .build();
        return call(
                client,
                channel -> Unary.call(
                        cluster(channel)
                                        .withInterceptors(
                                                AuthHeaders.authorizing(() -> AuthHeaders.member(memberSecret)))
                                ::getStatus,
                        request));
    }

    CompletableFuture<ServerLedger> readLedger(String peer, ClusterId cluster, long fenceTerm) {
        ReadLedgerRequest request = ReadLedgerRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(cluster))
                .setFenceTerm(fenceTerm)
                .build();
        return call(peer, channel -> Unary.call(recovery(channel)::readLedger, request));
    }

    private ClusterGrpc.ClusterStub cluster(Channel channel) {
        return ClusterGrpc.newStub(channel).withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    private ManagerRecoveryGrpc.ManagerRecoveryStub recovery(Channel channel) {
        return ManagerRecoveryGrpc.newStub(channel).withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    private <T> CompletableFuture<T> call(String address, Function<Channel, CompletableFuture<T>> call) {
        ManagedChannel channel;
        try {
            channel = Channels.open(HostPort.parse(address), loops, loops.group());
        } catch (RingKvException e) {
            return CompletableFuture.failedFuture(e);
        }
        return call.apply(channel).whenComplete((reply, failure) -> channel.shutdownNow());
    }
}

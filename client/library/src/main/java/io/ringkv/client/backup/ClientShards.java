package io.ringkv.client.backup;

import com.google.protobuf.MessageLite;
import io.grpc.ManagedChannel;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.support.HostPort;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Reaches the shards through a client. */
public final class ClientShards implements Shards {
    private static final Duration MAX_TIMEOUT = Duration.ofMillis(Limits.MAX_REQUEST_TIMEOUT_MILLIS);

    private final RingKvClient client;

    ClientShards(RingKvClient client) {
        this.client = client;
    }

    @Override
    public ShardMap map() {
        return Waits.result(client.shardMap());
    }

    @Override
    public boolean hasLostShard(Duration timeout) {
        try {
            // In this order, because a split may come between the two.
            ShardMap known = map();
            ClusterStatus status =
                    Waits.result(client.status(ReadOptions.defaults().withTimeout(capped(timeout))));
            Set<ShardId> present = status.getShardsList().stream()
                    .map(shard -> new ShardId(shard.getRecord().getShard()))
                    .collect(Collectors.toSet());
            return status.getComplete() && !known.shards().stream().allMatch(shard -> present.contains(shard.id()));
        } catch (RingKvException unanswered) {
            return false;
        }
    }

    @Override
    public AccessRules users(Duration timeout) {
        return new Users(client, capped(timeout)).read();
    }

    @Override
    public void installUsers(AccessRules rules, Duration timeout) {
        new Users(client, capped(timeout)).install(rules);
    }

    public static Duration capped(Duration timeout) {
        return timeout.compareTo(MAX_TIMEOUT) < 0 ? timeout : MAX_TIMEOUT;
    }

    @Override
    public CompletableFuture<Reply> call(ShardId shard, OperationType type, MessageLite body, Duration timeout) {
        return ShardCalls.of(client)
                .call(type, body, new OperationRequest.Target.Shard(shard), capped(timeout))
                .thenApply(reply -> {
                    if (reply.getCode() != 0) {
                        throw RingKvException.fromWire(reply.getCode(), reply.getMessage(), 0);
                    }
                    return reply;
                });
    }

    @Override
    public Optional<ManagedChannel> connect(ServerRecord server) {
        return ShardCalls.of(client).connect(HostPort.parse(server.clientAddress()));
    }

    @Override
    public KeyspaceCalls keyspace(String name, Duration timeout) {
        return new KeyspaceCalls(ShardCalls.of(client), KeyspaceMessages.checkName(name), capped(timeout));
    }
}

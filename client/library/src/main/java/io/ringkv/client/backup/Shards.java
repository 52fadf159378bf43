package io.ringkv.client.backup;

import com.google.protobuf.MessageLite;
import io.grpc.ManagedChannel;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The shards of a cluster and its users, as backup and restore use them. Thread-safe. */
public interface Shards {
    /** The latest known shard map. */
    ShardMap map();

    /**
     * Sends an operation that is safe to repeat to the shard's leader, with retries until the timeout.
     *
     * @return fails with a {@link io.ringkv.common.error.RingKvException} unless the reply's code is OK
     */
    CompletableFuture<Reply> call(ShardId shard, OperationType type, MessageLite body, Duration timeout);

    /** A new channel to one server, which the caller shuts down; empty if servers cannot be addressed. */
    default Optional<ManagedChannel> connect(ServerRecord server) {
        return Optional.empty();
    }

    /** The calls of a keyspace, which follow it through splits. */
    KeyspaceCalls keyspace(String name, Duration timeout);

    /** The keyspaces of one shard. Fails with {@code RANGE_CHANGED} if the shard no longer has this range. */
    default CompletableFuture<List<KeyspaceRecord>> keyspacesIn(ShardId shard, TokenRange range, Duration timeout) {
        KeyspaceReadOp list = KeyspaceReadOp.newBuilder()
                .setList(ShardMapMessages.toMessage(range))
                .build();
        return call(shard, OperationType.OPERATION_TYPE_KEYSPACE_READ, list, timeout)
                .thenApply(reply ->
                        KeyspaceCalls.body(KeyspacePage.parser(), reply).getKeyspacesList());
    }

    /**
     * Whether the map has a shard that the leading manager does not know. Shards are never merged, so the cluster has
     * then gone back to a state from before a split. False if no leader answers.
     */
    default boolean hasLostShard(Duration timeout) {
        return false;
    }

    /** The users and roles, with their password hashes. */
    AccessRules users(Duration timeout);

    /** Installs users and roles into a cluster that has none, and returns once all servers enforce them. */
    void installUsers(AccessRules rules, Duration timeout);

    static Shards of(RingKvClient client) {
        return new ClientShards(client);
    }

    /** A shard's range at one of its revisions, such as its part of a cut. */
    record Point(ShardId shard, TokenRange range, long revision, long shardTimeMillis) {}
}

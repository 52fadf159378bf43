package io.ringkv.server.upkeep;

import com.google.protobuf.ByteString;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.LeasesResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.frontend.ShardMapSource;
import io.ringkv.server.log.Protobuf;
import io.ringkv.server.proto.ExpireKeysOp;
import io.ringkv.server.query.ExpiryQueries;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Proposes the deletion of keys and leases that have expired. */
final class ExpiryUpkeep {
    private static final long SOON_MILLIS = 60_000;
    private static final long TICK_SOON_MILLIS = 1_000;
    private static final long TICK_MILLIS = 10_000;

    private final Supplier<ShardCalls> calls;
    private final ShardMapSource maps;
    private final Executor thread;

    /** For each shard whose leases do not fit one round, the last that was checked. Only on the upkeep thread. */
    private final Map<ShardId, ByteString> checkedLeases = new HashMap<>();

    ExpiryUpkeep(Supplier<ShardCalls> calls, ShardMapSource maps, Executor thread) {
        this.calls = calls;
        this.maps = maps;
        this.thread = thread;
    }

    /** Shard time survives an election only in entries, so an idle shard with deadlines logs some that expire nothing. */
    @Nullable
    CompletableFuture<Boolean> expireDue(LedShard shard) {
        if (shard.summary().counts().indexEntries() == 0) {
            return null;
        }
        ExpiryQueries.Deadlines deadlines = shard.reader().query(view -> ExpiryQueries.deadlines(view, shard.now()));
        long tickMillis = deadlines.nextDeadline() - shard.now() < SOON_MILLIS ? TICK_SOON_MILLIS : TICK_MILLIS;
        boolean needsTick = deadlines.nextDeadline() != Long.MAX_VALUE
                && shard.now() - shard.meta().shardTimeMillis() >= tickMillis;
        return deadlines.due().isEmpty() && !needsTick ? null : expire(shard, deadlines.due(), List.of());
    }

    /** Reads the leases that keys are attached to. Only a linearizable "absent" ends one; a failed read does not. */
    @Nullable
    CompletableFuture<Boolean> expireLeased(LedShard shard) {
        ShardMap map = maps.shardMap();
        if (shard.summary().counts().indexEntries() == 0 || map == null || !map.isComplete()) {
            return null;
        }
        ShardId id = shard.meta().shard();
        ByteString after = Objects.requireNonNullElse(checkedLeases.remove(id), ByteString.EMPTY);
        List<ByteString> leases = shard.reader().query(view -> ExpiryQueries.attachedLeases(view, after));
        if (leases.isEmpty()) {
            return null;
        }
        if (leases.size() == Limits.MAX_GET_KEYS) {
            checkedLeases.put(id, leases.get(leases.size() - 1));
        }
        Map<ShardId, List<ByteString>> byOwner = leases.stream()
                .collect(Collectors.groupingBy(lease -> Objects.requireNonNull(map.shardFor(TxnMessages.tokenOf(lease)))
                        .id()));
        return TransactionUpkeep.settled(byOwner.entrySet().stream()
                .map(owned -> endedOf(owned.getKey(), owned.getValue())
                        .thenComposeAsync(ended -> expireKeysOf(shard, ended), thread)));
    }

    private CompletableFuture<List<ByteString>> endedOf(ShardId owner, List<ByteString> leases) {
        LeasesOp read = LeasesOp.newBuilder().addAllLeases(leases).build();
        return calls.get()
                .call(OperationType.OPERATION_TYPE_LEASES, read, new Target.Shard(owner), TransactionUpkeep.TIMEOUT)
                .thenApply(reply -> {
                    Set<ByteString> alive = Protobuf.stored(
                                    LeasesResult.parser(),
                                    TransactionUpkeep.requireOk(reply).getBody().toByteArray())
                            .getLeasesList()
                            .stream()
                            .map(LeasesResult.Lease::getId)
                            .collect(Collectors.toSet());
                    return leases.stream()
                            .filter(lease -> !alive.contains(lease))
                            .toList();
                });
    }

    private CompletableFuture<Boolean> expireKeysOf(LedShard shard, List<ByteString> ended) {
        List<ByteString> keys =
                ended.isEmpty() ? List.of() : shard.reader().query(view -> ExpiryQueries.keysOf(view, ended));
        return keys.isEmpty()
                ? CompletableFuture.completedFuture(false)
                : expire(shard, keys, ended)
                        .thenComposeAsync(
                                more -> more ? expireKeysOf(shard, ended) : CompletableFuture.completedFuture(false),
                                thread);
    }

    private static CompletableFuture<Boolean> expire(
            LedShard shard, List<ByteString> keys, List<ByteString> endedLeases) {
        ExpireKeysOp operation = ExpireKeysOp.newBuilder()
                .addAllKeys(keys)
                .addAllEndedLeases(endedLeases)
                .build();
        return shard.propose(Opcode.EXPIRE_KEYS, operation)
                .thenApply(deleted -> deleted > 0 && keys.size() == ExpiryQueries.KEYS_MAX);
    }
}

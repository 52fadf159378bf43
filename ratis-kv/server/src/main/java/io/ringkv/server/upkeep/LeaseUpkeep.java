package io.ringkv.server.upkeep;

import com.google.protobuf.ByteString;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.LeasePosition;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.LeasesResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.frontend.ShardMapSource;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.store.query.ExpiryQueries;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the keys of one shard whose leases have ended. It looks up a lease when a key is attached to it, and from
 * then on asks the lease's shard only which leases have ended, so its work does not grow with the number of leases.
 * Runs in the upkeep lane.
 *
 * <p>Invariants: only a linearizable answer of its shard ends a lease; a failed read does not. Every attached lease is
 * known to have ended, or awaits a lookup or a sweep, or was alive at or after the position from which its shard is
 * followed.
 */
final class LeaseUpkeep {

    /** A sweep pauses while this many lookups are pending. */
    private static final int PENDING_MAX = Limits.MAX_LEASES;

    private final Supplier<ShardCalls> calls;
    private final ShardMapSource maps;
    private final ExpiryUpkeep expiry;
    private final Executor thread;
    private final Map<ShardId, Owner> owners = new HashMap<>();
    private final Set<ByteString> ended = new LinkedHashSet<>();
    private final AttachmentSweep sweep = new AttachmentSweep();
    private long attachedCount;

    /**
     * A shard that owns leases of these keys. Each has one read in flight, so that one without a leader delays no
     * other.
     */
    private static final class Owner {
        final Set<ByteString> toLookUp = new LinkedHashSet<>();

        @Nullable
        LeasePosition position;

        boolean isReading;
    }

    LeaseUpkeep(Supplier<ShardCalls> calls, ShardMapSource maps, ExpiryUpkeep expiry, Executor thread) {
        this.calls = calls;
        this.maps = maps;
        this.expiry = expiry;
        this.thread = thread;
    }

    /**
     * Starts the reads that are due.
     *
     * @param onEnded runs after each read, which may have found leases that have ended
     */
    CompletableFuture<NextRun> findEnded(LedShard shard, Runnable onEnded) {
        ShardMap map = maps.shardMap();
        if (map == null || !map.isComplete() || shard.summary().counts().indexEntries() == 0) {
            return NextRun.nothingDue();
        }
        List<ByteString> attached = shard.summary().attachedLeases().since(attachedCount);
        attachedCount = shard.summary().attachedLeases().count();
        boolean hasRoom = owners.values().stream()
                        .mapToInt(owner -> owner.toLookUp.size())
                        .sum()
                < PENDING_MAX;
        if (attached == null || !hasRoom) {
            sweep.request();
        } else {
            attached.forEach(lease -> lookUpLater(lease, map));
        }
        List<byte[]> page = hasRoom ? sweep.nextPage(shard) : List.of();
        page.forEach(entry -> lookUpLater(ExpiryIndex.leaseOf(entry), map));
        List.copyOf(owners.entrySet()).forEach(owner -> read(owner.getKey(), owner.getValue(), onEnded));
        return page.size() == Limits.MAX_GET_KEYS
                ? CompletableFuture.completedFuture(NextRun.AT_ONCE)
                : NextRun.nothingDue();
    }

    private void lookUpLater(ByteString lease, ShardMap map) {
        ShardId owner =
                Objects.requireNonNull(map.shardFor(TxnMessages.tokenOf(lease))).id();
        owners.computeIfAbsent(owner, first -> new Owner()).toLookUp.add(lease);
    }

    private void read(ShardId id, Owner owner, Runnable onEnded) {
        if (owner.isReading || (owner.position == null && owner.toLookUp.isEmpty())) {
            return;
        }
        ShardCalls shards = calls.get();
        List<ByteString> leases =
                owner.toLookUp.stream().limit(Limits.MAX_GET_KEYS).toList();
        leases.forEach(owner.toLookUp::remove);
        LeasesOp.Builder read = LeasesOp.newBuilder().addAllLeases(leases);
        if (owner.position != null) {
            read.setEndedSince(owner.position);
        }
        owner.isReading = true;
        var unused = shards.call(
                        OperationType.OPERATION_TYPE_LEASES,
                        read.build(),
                        new OperationRequest.Target.Shard(id),
                        TransactionUpkeep.TIMEOUT)
                .thenApply(reply -> Protobuf.stored(
                        LeasesResult.parser(),
                        TransactionUpkeep.requireOk(reply).getBody().toByteArray()))
                .whenCompleteAsync(
                        (result, failure) -> {
                            owner.isReading = false;
                            if (failure != null) {
                                failed(owner, leases);
                                return;
                            }
                            take(owner, leases, result);
                            onEnded.run();
                            if (!owner.toLookUp.isEmpty()) {
                                read(id, owner, onEnded);
                            }
                        },
                        thread);
    }

    private void take(Owner owner, List<ByteString> asked, LeasesResult result) {
        Set<ByteString> alive =
                result.getLeasesList().stream().map(LeasesResult.Lease::getId).collect(Collectors.toSet());
        asked.stream().filter(lease -> !alive.contains(lease)).forEach(ended::add);
        ended.addAll(result.getEndedList());
        if (owner.position != null && !result.getEndedComplete()) {
            sweep.request();
        }
        owner.position = result.getPosition();
    }

    private void failed(Owner owner, List<ByteString> asked) {
        // A split may have moved the leases.
        ShardMap map = Objects.requireNonNull(maps.shardMap());
        List<ByteString> pending =
                Stream.concat(asked.stream(), owner.toLookUp.stream()).toList();
        owner.toLookUp.clear();
        pending.forEach(lease -> lookUpLater(lease, map));
    }

    /** Deletes the keys of the ended leases, and forgets those that have none left. */
    CompletableFuture<NextRun> deleteKeys(LedShard shard) {
        if (ended.isEmpty()) {
            return NextRun.nothingDue();
        }
        List<ExpiryUpkeep.Due> due = new ArrayList<>();
        shard.reader().query(view -> ExpiryQueries.keysOf(view, ended)).forEach((lease, keys) -> {
            if (keys.isEmpty()) {
                ended.remove(lease);
            }
            keys.forEach(key -> due.add(new ExpiryUpkeep.Due(key, lease)));
        });
        return due.isEmpty() ? NextRun.nothingDue() : expiry.delete(shard, due).thenApply(NextRun::atOnceIf);
    }
}

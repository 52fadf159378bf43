package io.ringkv.server.frontend.write;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.ringkv.client.LeaseId;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.shard.keys.OperationKeys;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.StoredRecord;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the leases that a write depends on before the leader proposes it: those that it attaches, and those of the
 * locks that guard it. The state machine cannot, because a lease may belong to another shard. Thread-safe.
 *
 * <p>Invariant: a write that arrives after a lease has ended does not pass, because the lookup is linearizable and
 * starts later.
 */
public final class LeaseCheck {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final Supplier<RingKvClient> client;
    private final Executor storeReads;

    /** @param threads may wait for the disk; one of them is used at a time */
    public LeaseCheck(Supplier<RingKvClient> client, Executor threads) {
        this.client = client;
        this.storeReads = MoreExecutors.newSequentialExecutor(threads);
    }

    /**
     * Completes with OK, LOCK_LOST or LEASE_ENDED, or fails if a lease cannot be read. Null if there is nothing to
     * check.
     */
    @Nullable
    CompletableFuture<ErrorCode> start(MessageBody body, ShardReader reader) {
        List<TxnCheck> guards = body.checks().stream()
                .filter(TxnCheck::hasCreateRevision)
                .distinct()
                .toList();
        List<ByteString> attached = body.keys().keys().stream()
                .map(OperationKeys.Key::lease)
                .filter(Objects::nonNull)
                .toList();
        if (guards.isEmpty() && attached.isEmpty()) {
            return null;
        }
        return allAlive(guards.stream().map(guard -> leaseOf(guard, reader)))
                .thenCombine(
                        allAlive(attached.stream().distinct().map(CompletableFuture::completedFuture)),
                        (holdsLocks, hasLeases) ->
                                !holdsLocks ? ErrorCode.LOCK_LOST : hasLeases ? ErrorCode.OK : ErrorCode.LEASE_ENDED);
    }

    private CompletableFuture<ByteString> leaseOf(TxnCheck guard, ShardReader reader) {
        byte[] key = guard.getKey().toByteArray();
        return CompletableFuture.completedFuture(List.of(key)).thenCompose(keys -> {
            List<@Nullable StoredRecord> cached = reader.multiGetFromMemory(keys, Long.MAX_VALUE);
            return cached != null
                    ? CompletableFuture.completedFuture(leaseIn(cached.get(0), guard))
                    : CompletableFuture.supplyAsync(() -> leaseIn(reader.get(key), guard), storeReads);
        });
    }

    /** Empty if the token does not hold the key, which the state machine will report. */
    private static ByteString leaseIn(@Nullable StoredRecord lock, TxnCheck guard) {
        return lock == null || lock.createRevision() != guard.getCreateRevision() ? ByteString.EMPTY : lock.lease();
    }

    private CompletableFuture<Boolean> allAlive(Stream<CompletableFuture<ByteString>> leases) {
        return leases.map(lease -> lease.thenCompose(this::isAlive))
                .reduce(
                        CompletableFuture.completedFuture(true),
                        (all, next) -> all.thenCombine(next, Boolean::logicalAnd));
    }

    private CompletableFuture<Boolean> isAlive(ByteString lease) {
        return lease.isEmpty()
                ? CompletableFuture.completedFuture(true)
                : client.get()
                        .leases()
                        .withTimeout(TIMEOUT)
                        .find(new LeaseId(TxnMessages.tokenOf(lease), TxnMessages.revisionOf(lease)))
                        .thenApply(Optional::isPresent);
    }
}

package io.ringkv.lab.workload.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.client.Batch;
import io.ringkv.client.Bytes;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * A two-phase commit whose caller takes each step itself, and so can wait or do something else in between. It uses the
 * client in which no other caller writes, because a stalled commit holds back its session. Used once, by one thread.
 *
 * <p>Like a client of release 0.2, it asks for no hold time, so the shards abort its parts after a second although it
 * is alive.
 */
public final class StepwiseCommit {
    private static final Reply NO_REPLY =
            Reply.newBuilder().setCode(ErrorCode.UNAVAILABLE.number()).build();

    private final ShardCalls calls;
    private final Duration timeout;
    private final ShardId home;
    private final Reservation reservation;
    private final Map<ShardId, PrepareOp> parts = new TreeMap<>();
    private final TxnOp.Builder txn = TxnOp.newBuilder();

    private StepwiseCommit(Access access, ShardId home, Map<ShardId, PrepareOp.Builder> participants) {
        this.calls = access.reader() instanceof ShardCalls own ? own : ShardCalls.of(access.reader());
        this.timeout = access.timeout();
        this.home = home;
        this.reservation = Access.await(calls.reserve(home, timeout));
        participants.forEach((shard, part) -> parts.put(
                shard,
                part.setId(reservation.id()).setFloor(reservation.floor()).build()));
    }

    /** Begins to commit a batch. Its lowest shard is the home. */
    public static StepwiseCommit writing(Access access, Batch batch) {
        NavigableMap<ShardId, PrepareOp.Builder> byShard = new TreeMap<>();
        for (BatchItem item : batch.toOperation().getItemsList()) {
            byShard.computeIfAbsent(shardOf(item, access), first -> PrepareOp.newBuilder())
                    .addWritesBuilder()
                    .setItem(item);
        }
        ShardId home = byShard.firstKey();
        StepwiseCommit commit = new StepwiseCommit(access, home, byShard.tailMap(home, false));
        commit.txn.addAllWrites(byShard.firstEntry().getValue().getWritesList());
        return commit;
    }

    /** Begins to commit a batch for one shard, in a transaction that has found a key of another shard absent. */
    public static StepwiseCommit writingIfAbsent(Access access, Batch batch, Bytes absent) {
        PrepareOp.Builder part = PrepareOp.newBuilder();
        part.addChecksBuilder()
                .setKey(ByteString.copyFrom(absent.toByteArray()))
                .setModRevision(0);
        List<BatchItem> items = batch.toOperation().getItemsList();
        StepwiseCommit commit =
                new StepwiseCommit(access, shardOf(items.get(0), access), Map.of(access.shardOf(absent), part));
        items.forEach(item -> commit.txn.addWritesBuilder().setItem(item));
        return commit;
    }

    private static ShardId shardOf(BatchItem item, Access access) {
        return access.shardOf(Bytes.copyOf(TxnMessages.keyOf(item).toByteArray()));
    }

    /**
     * Begins to take shared locks on keys of one shard, as a read-only transaction of release 0.2 does after conflicts.
     */
    public static StepwiseCommit locking(Access access, List<Bytes> keys) {
        PrepareOp.Builder part = PrepareOp.newBuilder();
        keys.forEach(key -> part.addChecksBuilder().setKey(ByteString.copyFrom(key.toByteArray())));
        ShardId shard = access.shardOf(keys.get(0));
        return new StepwiseCommit(access, shard, Map.of(shard, part));
    }

    /** Prepares all parts. If one fails, aborts the others and returns false. */
    public boolean prepare() {
        sendPrepares().forEach((shard, reply) -> {
            if (reply.getCode() == 0) {
                txn.setId(reservation.id())
                        .addPartsBuilder()
                        .setShard(shard.value())
                        .setPrepareId(reply.getRevision());
            }
        });
        boolean isPrepared = txn.getPartsCount() == parts.size();
        if (!isPrepared) {
            abort();
        }
        return isPrepared;
    }

    /** Sends each PREPARE, or a copy of it. */
    Map<ShardId, Reply> sendPrepares() {
        Map<ShardId, CompletableFuture<Reply>> sent = new TreeMap<>();
        parts.forEach((shard, part) -> sent.put(shard, send(OperationType.OPERATION_TYPE_PREPARE, part, shard)));
        Map<ShardId, Reply> replies = new TreeMap<>();
        sent.forEach((shard, reply) -> replies.put(shard, reply.join()));
        return replies;
    }

    /**
     * Sends the TXN and returns whether it committed; throws like the client. The parts stay locked until the home's
     * leader or {@link #finish} ends them.
     */
    public boolean decide() {
        try {
            return Access.await(calls.call(reservation, txn.build(), timeout)).getCode() == 0;
        } catch (RingKvException e) {
            // The shards give up on a part after a second, so being too late is expected.
            if (e.code() == ErrorCode.ABANDONED) {
                return false;
            }
            throw e;
        }
    }

    /** Sends the TXN under another sequence number, which the home must refuse. */
    void sendUnderOtherSequence() {
        TxnOp copy = txn.build();
        calls.reserve(home, timeout)
                .thenCompose(other -> calls.call(other, copy, timeout))
                .exceptionally(failure -> NO_REPLY)
                .join();
    }

    /** Ends the transaction in place of {@link #decide}. Never throws. */
    public void abort() {
        finish(OperationType.OPERATION_TYPE_ABORT);
        // A reserved sequence number must be used, and a TXN without writes changes nothing.
        calls.call(reservation, TxnOp.getDefaultInstance(), timeout)
                .exceptionally(failure -> NO_REPLY)
                .join();
    }

    /** Sends COMMIT or ABORT to the prepared parts. */
    void finish(OperationType type) {
        for (TxnPart part : txn.getPartsList()) {
            FinishOp finish = FinishOp.newBuilder()
                    .addParts(FinishOp.Part.newBuilder().setId(reservation.id()).setPrepareId(part.getPrepareId()))
                    .build();
            send(type, finish, new ShardId(part.getShard())).join();
        }
    }

    /** No failure of a step at a participant affects the outcome that the home has decided, or will. */
    private CompletableFuture<Reply> send(OperationType type, MessageLite operation, ShardId participant) {
        return calls.call(type, operation, new Target.Shard(participant), timeout)
                .exceptionally(failure -> NO_REPLY);
    }
}

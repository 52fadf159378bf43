package io.ringkv.lab.workload;

import com.google.protobuf.MessageLite;
import io.ringkv.client.Batch;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import io.ringkv.rpc.TxnWrite;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Commits two writes on two shards step by step, with one of the mishaps that the protocol must survive. The nemeses
 * cannot cause these, because they never touch the callers. Used once, by one thread.
 */
final class UnreliableCommit {
    /** The shards give up on a part after a second, so the TXN arrives before or after that, or races it. */
    private static final long MIN_STALL_MILLIS = 500;

    private static final long MAX_STALL_MILLIS = 2_500;

    private enum Mishap {
        /** The client dies once the home has decided, so the shards have to finish. So it does after the next two. */
        DEATH,
        /** The client stalls between PREPARE and TXN. */
        STALL,
        /** The TXN first arrives under another sequence number, as if the client had resent it in a new session. */
        RESEND,
        /** Copies of PREPARE and COMMIT arrive after the COMMIT. */
        LATE_COPIES
    }

    private final ShardCalls calls;
    private final Duration timeout;
    private final ShardId home;
    private final ShardId participant;
    private final TxnWrite homeWrite;
    private final TxnWrite participantWrite;

    /** @param shards the shard of each of the batch's two writes */
    UnreliableCommit(Access access, Batch batch, List<ShardId> shards) {
        // A stalled commit holds back its session, so it uses the client in which no other caller writes.
        calls = access.reader() instanceof ShardCalls.Source own ? own.shardCalls() : ShardCalls.of(access.reader());
        timeout = access.timeout();
        int first = shards.get(0).compareTo(shards.get(1)) < 0 ? 0 : 1;
        home = shards.get(first);
        participant = shards.get(1 - first);
        homeWrite = write(batch, first);
        participantWrite = write(batch, 1 - first);
    }

    private static TxnWrite write(Batch batch, int index) {
        return TxnWrite.newBuilder()
                .setItem(batch.toOperation().getItems(index))
                .build();
    }

    /** Returns whether the transaction committed; throws like the client if a step fails. */
    boolean run(SplittableRandom random) {
        Mishap mishap = Mishap.values()[random.nextInt(Mishap.values().length)];
        Reservation reservation = Futures.await(calls.reserve(home, timeout));
        PrepareOp prepare = PrepareOp.newBuilder()
                .setId(reservation.id())
                .setFloor(reservation.floor())
                .addWrites(participantWrite)
                .build();
        Reply prepared = send(OperationType.OPERATION_TYPE_PREPARE, prepare);
        if (prepared.getCode() != 0) {
            // A reserved sequence number must be used, and a TXN without writes changes nothing.
            calls.call(reservation, TxnOp.getDefaultInstance(), timeout)
                    .exceptionally(failure -> prepared)
                    .join();
            return false;
        }
        TxnOp txn = TxnOp.newBuilder()
                .setId(reservation.id())
                .addWrites(homeWrite)
                .addParts(TxnPart.newBuilder().setShard(participant.value()).setPrepareId(prepared.getRevision()))
                .build();
        if (mishap == Mishap.STALL) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextLong(MIN_STALL_MILLIS, MAX_STALL_MILLIS)));
        } else if (mishap == Mishap.RESEND) {
            calls.reserve(home, timeout)
                    .thenCompose(other -> calls.call(other, txn, timeout))
                    .exceptionally(failure -> prepared)
                    .join();
        }
        boolean committed = isCommitted(calls.call(reservation, txn, timeout));
        if (committed && mishap == Mishap.LATE_COPIES) {
            FinishOp commit = FinishOp.newBuilder()
                    .addParts(FinishOp.Part.newBuilder().setId(reservation.id()).setPrepareId(prepared.getRevision()))
                    .build();
            send(OperationType.OPERATION_TYPE_COMMIT, commit);
            send(OperationType.OPERATION_TYPE_PREPARE, prepare);
            send(OperationType.OPERATION_TYPE_COMMIT, commit);
        }
        return committed;
    }

    /** Being too late is the expected end of a stall, not an error. */
    private static boolean isCommitted(CompletableFuture<Reply> decision) {
        try {
            return Futures.await(decision).getCode() == 0;
        } catch (RingKvException e) {
            if (e.code() == ErrorCode.ABANDONED) {
                return false;
            }
            throw e;
        }
    }

    /** No failure of a step at the participant affects the outcome that the home has decided, or will. */
    private Reply send(OperationType type, MessageLite operation) {
        return calls.call(type, operation, new Target.Shard(participant), timeout)
                .exceptionally(failure -> Reply.newBuilder()
                        .setCode(ErrorCode.UNAVAILABLE.number())
                        .build())
                .join();
    }
}

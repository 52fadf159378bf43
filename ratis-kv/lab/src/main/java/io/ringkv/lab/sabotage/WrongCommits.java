package io.ringkv.lab.sabotage;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.Opcode;
import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.rpc.DecideOp;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.store.read.ShardReader;
import io.ringkv.testing.ForwardingClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Sabotages that break the atomicity of two-phase commit. */
final class WrongCommits {
    private static final long PATIENCE_MILLIS = 2;

    private WrongCommits() {}

    /** The home takes a TXN for the transaction of whichever session and sequence number it arrives under. */
    static EntryRule withAnySession() {
        return EntryRule.changing(Opcode.TXN, operation -> {
            TxnOp.Builder txn = Protobuf.body(TxnOp.parser(), operation).toBuilder();
            txn.getIdBuilder().setSession(operation.session()).setSequence(operation.sequence());
            return txn;
        });
    }

    /** The home keeps no commit record, as if it logged FORGET right after the TXN. */
    static EntryRule withEarlyForget() {
        return EntryRule.changing(
                Opcode.TXN,
                operation ->
                        Protobuf.body(TxnOp.parser(), operation).toBuilder().clearParts());
    }

    /** COMMIT commits the part that the transaction has now, whichever PREPARE made it. */
    static EntryRule withAnyPrepareId(ShardReader reader) {
        return EntryRule.changing(Opcode.COMMIT, operation -> {
            FinishOp.Builder commit = Protobuf.body(FinishOp.parser(), operation).toBuilder();
            for (FinishOp.Part.Builder named : commit.getPartsBuilderList()) {
                reader.summary().transactions().parts().stream()
                        .filter(part -> part.id().equals(named.getId()))
                        .forEach(part -> named.setPrepareId(part.prepareId()));
            }
            return commit;
        });
    }

    /**
     * DECIDE answers "abort" without abandoning the sequence number, because it is given a session that does not exist.
     */
    static EntryRule withDecideAsRead(ShardReader reader) {
        return EntryRule.changing(Opcode.DECIDE, operation -> {
            DecideOp.Builder decide = Protobuf.body(DecideOp.parser(), operation).toBuilder();
            if (reader.summary().transactions().commits().stream()
                    .noneMatch(commit -> commit.getId().equals(decide.getId()))) {
                decide.getIdBuilder().setSession(Long.MAX_VALUE);
            }
            return decide;
        });
    }

    /**
     * A client that aborts the parts when the home is slow to answer its TXN. Affects only commits made step by step.
     */
    static RingKvClient abortingInDoubt(RingKvClient real) {
        return new ImpatientClient(real);
    }

    private static final class ImpatientClient extends ForwardingClient implements ShardCalls {
        private final ShardCalls calls;

        ImpatientClient(RingKvClient real) {
            super(real);
            calls = ShardCalls.of(real);
        }

        @Override
        public CompletableFuture<Reply> call(OperationRequest request) {
            return calls.call(request);
        }

        @Override
        public CompletableFuture<Reservation> reserve(ShardId shard, Duration timeout) {
            return calls.reserve(shard, timeout);
        }

        @Override
        public CompletableFuture<Reply> call(Reservation reservation, TxnOp txn, Duration timeout) {
            CompletableFuture<Reply> decision = calls.call(reservation, txn, timeout);
            CompletableFuture.delayedExecutor(PATIENCE_MILLIS, TimeUnit.MILLISECONDS, Threads.perTask("sabotage"))
                    .execute(() -> {
                        if (!decision.isDone()) {
                            txn.getPartsList().forEach(part -> abort(txn, part, timeout));
                        }
                    });
            return decision;
        }

        private void abort(TxnOp txn, TxnPart part, Duration timeout) {
            FinishOp abort = FinishOp.newBuilder()
                    .addParts(FinishOp.Part.newBuilder().setId(txn.getId()).setPrepareId(part.getPrepareId()))
                    .build();
            Target participant = new Target.Shard(new ShardId(part.getShard()));
            var unused = calls.call(OperationType.OPERATION_TYPE_ABORT, abort, participant, timeout);
        }
    }
}

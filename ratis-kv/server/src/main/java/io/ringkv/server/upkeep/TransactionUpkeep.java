package io.ringkv.server.upkeep;

import com.google.protobuf.MessageLite;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.DecideOp;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnPart;
import io.ringkv.shard.TransactionTable;
import io.ringkv.shardlog.proto.CommitRecord;
import io.ringkv.shardlog.proto.ForgetOp;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Finishes transactions without their clients, so that a dead client blocks no other client. */
final class TransactionUpkeep {
    static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** An older part is resolved, unless its client is known to be alive. A split or backup waits for no client. */
    private static final long OVERDUE_MILLIS = 1_000;

    private final Supplier<ShardCalls> calls;

    TransactionUpkeep(Supplier<ShardCalls> calls) {
        this.calls = calls;
    }

    /** As the home: commits all parts, and forgets a transaction only when each of its shards has confirmed that. */
    CompletableFuture<NextRun> finishCommitted(LedShard shard) {
        List<CommitRecord> commits = List.copyOf(shard.summary().transactions().commits());
        if (commits.isEmpty()) {
            return NextRun.nothingDue();
        }
        Map<Integer, FinishOp.Builder> byShard = new TreeMap<>();
        for (CommitRecord commit : commits) {
            commit.getPartsList()
                    .forEach(part -> byShard.computeIfAbsent(part.getShard(), first -> FinishOp.newBuilder())
                            .addPartsBuilder()
                            .setId(commit.getId())
                            .setPrepareId(part.getPrepareId()));
        }
        Set<Integer> confirmed = ConcurrentHashMap.newKeySet();
        return settled(byShard.entrySet().stream()
                        .map(parts -> send(
                                        OperationType.OPERATION_TYPE_COMMIT,
                                        parts.getValue().build(),
                                        parts.getKey())
                                .thenRun(() -> confirmed.add(parts.getKey()))))
                .thenCompose(sent -> {
                    ForgetOp.Builder forget = ForgetOp.newBuilder();
                    commits.stream()
                            .filter(commit -> commit.getPartsList().stream()
                                    .allMatch(part -> confirmed.contains(part.getShard())))
                            .forEach(commit -> forget.addIds(commit.getId()));
                    return forget.getIdsCount() == 0
                            ? CompletableFuture.completedFuture(0L)
                            : shard.propose(Opcode.FORGET, forget.build());
                })
                .thenApply(forgotten -> NextRun.LATER);
    }

    /** As a participant: asks the home about each overdue part, and finishes it as the home says. */
    CompletableFuture<NextRun> resolveOverdue(LedShard shard) {
        List<TransactionTable.Part> overdue = shard.summary().transactions().parts().stream()
                .filter(part -> shard.now() - part.sinceMillis() >= OVERDUE_MILLIS)
                .filter(part -> shard.summary().control().getHold() != 0
                        || !shard.locks().isCommitting(part.id()))
                .toList();
        return overdue.isEmpty()
                ? NextRun.nothingDue()
                : settled(overdue.stream()
                        .map(part -> resolve(part, shard.meta().shard().value())));
    }

    private CompletableFuture<Reply> resolve(TransactionTable.Part part, int own) {
        DecideOp decide = DecideOp.newBuilder()
                .setId(part.id())
                .setPart(TxnPart.newBuilder().setShard(own).setPrepareId(part.prepareId()))
                .setFloor(part.floor())
                .build();
        FinishOp finish = FinishOp.newBuilder()
                .addParts(FinishOp.Part.newBuilder().setId(part.id()).setPrepareId(part.prepareId()))
                .build();
        return send(OperationType.OPERATION_TYPE_DECIDE, decide, part.id().getHome())
                .thenCompose(decision -> send(
                        decision.getNumber() == 1
                                ? OperationType.OPERATION_TYPE_COMMIT
                                : OperationType.OPERATION_TYPE_ABORT,
                        finish,
                        own));
    }

    private CompletableFuture<Reply> send(OperationType type, MessageLite body, int shard) {
        return calls.get()
                .call(type, body, new Target.Shard(new ShardId(shard)), TIMEOUT)
                .thenApply(TransactionUpkeep::requireOk);
    }

    static Reply requireOk(Reply reply) {
        if (reply.getCode() != 0) {
            throw RingKvException.fromWire(reply.getCode(), reply.getMessage(), 0);
        }
        return reply;
    }

    /** Completes when all calls have ended. The next tick repeats those that failed. */
    static CompletableFuture<NextRun> settled(Stream<? extends CompletableFuture<?>> calls) {
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> NextRun.LATER);
    }
}

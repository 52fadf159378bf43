package io.ringkv.lab.sabotage;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.Opcode;
import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.lab.sabotage.hook.ForwardingEngine;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.Position;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.engine.ShardEngine;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sabotages that break fencing. */
final class WrongLocks {
    private WrongLocks() {}

    /** A transaction locks the key that guards it, but does not compare the token. */
    static EntryRule withoutGuards() {
        return (place, to) -> {
            OperationCursor operation = place.operation();
            if (operation.type() == Opcode.TXN) {
                TxnOp txn = Protobuf.body(TxnOp.parser(), operation);
                EntryRule.rewrite(
                        operation, txn.toBuilder().clearChecks().addAllChecks(unguarded(txn.getChecksList())), to);
            } else if (operation.type() == Opcode.PREPARE) {
                PrepareOp prepare = Protobuf.body(PrepareOp.parser(), operation);
                EntryRule.rewrite(
                        operation,
                        prepare.toBuilder().clearChecks().addAllChecks(unguarded(prepare.getChecksList())),
                        to);
            } else {
                EntryRule.copy(operation, to);
            }
        };
    }

    private static List<TxnCheck> unguarded(List<TxnCheck> checks) {
        return checks.stream()
                .map(check -> check.toBuilder().clearCreateRevision().build())
                .toList();
    }

    /** The reply to a write with a lease has the key's version in place of the revision, which is the token. */
    static ShardEngine withVersionAsToken(ShardEngine real) {
        return new ForwardingEngine(real) {
            @Override
            public @Nullable EntryOutcome apply(Position position, byte[] entry) throws EngineFailedException {
                EntryOutcome outcome = super.apply(position, entry);
                try {
                    return outcome == null
                            ? null
                            : withVersions(outcome, LogEntry.parse(entry).operations());
                } catch (EntryFormatException e) {
                    throw new EngineFailedException("the entry cannot be read", e);
                }
            }
        };
    }

    private static EntryOutcome withVersions(EntryOutcome entry, OperationCursor operation)
            throws EntryFormatException {
        List<OperationOutcome> outcomes = new ArrayList<>();
        for (OperationOutcome real : entry.operations()) {
            boolean givesToken = operation.next()
                    && real.code() == ErrorCode.OK
                    && operation.type() == Opcode.TXN
                    && Protobuf.body(TxnOp.parser(), operation).getWritesList().stream()
                            .anyMatch(TxnWrite::hasLease);
            long version = real.number();
            outcomes.add(
                    givesToken
                            ? new OperationOutcome(
                                    ErrorCode.OK, version, version, 0, null, real.session(), real.duplicate())
                            : real);
        }
        return new EntryOutcome(entry.position(), entry.revision(), outcomes);
    }
}

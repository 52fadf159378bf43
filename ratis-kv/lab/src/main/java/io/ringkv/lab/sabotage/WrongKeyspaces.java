package io.ringkv.lab.sabotage;

import io.ringkv.common.wire.Opcode;
import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.store.query.QueryResult;
import java.util.List;

/** Sabotages of the keyspaces behind the etcd port. */
final class WrongKeyspaces {
    private WrongKeyspaces() {}

    /** A transaction does not compare revisions. */
    static EntryRule withoutRevisionCompares() {
        return EntryRule.changing(Opcode.KEYSPACE_WRITE, operation -> {
            KeyspaceWriteOp.Builder write = Protobuf.body(KeyspaceWriteOp.parser(), operation).toBuilder();
            if (write.hasTxn()) {
                List<KeyspaceTxn.Condition> others = write.getTxn().getConditionsList().stream()
                        .filter(condition -> condition.getSubject() != KeyspaceTxn.Condition.Field.MOD_REVISION)
                        .toList();
                write.getTxnBuilder().clearConditions().addAllConditions(others);
            }
            return write;
        });
    }

    /** A page of changes lacks those of leased keys that were deleted. */
    static QueryResult withoutExpiries(QueryResult result) {
        if (!(result.body() instanceof KeyspacePage page)) {
            return result;
        }
        KeyspacePage.Builder rest = page.toBuilder().clearChanges();
        page.getChangesList().stream()
                .filter(change -> change.getEntry().getVersion() != 0
                        || change.getFormer().getLease().isEmpty())
                .forEach(rest::addChanges);
        return new QueryResult(result.code(), result.revision(), rest.build(), result.sentence());
    }
}

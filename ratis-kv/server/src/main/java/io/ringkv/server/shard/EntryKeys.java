package io.ringkv.server.shard;

import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.server.log.LogEntry;
import io.ringkv.server.log.OperationCursor;
import io.ringkv.server.log.Protobuf;
import io.ringkv.server.shard.keyspace.KeyspaceKeys;
import java.util.ArrayList;
import java.util.List;

/** Lists the internal keys that applying an entry will probably read. It only guides prefetching, so it may miss some. Pure. */
public final class EntryKeys {
    private final List<byte[]> keys = new ArrayList<>();
    private final KeyCommand command = new KeyCommand();

    private EntryKeys() {}

    /** In the order of the entry. */
    public static List<byte[]> of(LogEntry entry) {
        EntryKeys found = new EntryKeys();
        for (OperationCursor operation = entry.operations(); operation.next(); ) {
            try {
                found.add(operation);
            } catch (RuntimeException malformed) {
                // Applying the operation refuses it. A failure here must not stop the replica.
            }
        }
        return found.keys;
    }

    private void add(OperationCursor operation) {
        switch (operation.type()) {
            case PUT, DELETE, COMPARE_AND_SET, INCREMENT ->
                add(operation.type(), operation, operation.bodyOffset(), operation.bodyLength());
            case BATCH -> {
                BatchItems items = new BatchItems();
                for (items.reset(operation); items.next(); ) {
                    add(items.type(), operation, items.offset(), items.length());
                }
            }
            case IDEMPOTENT -> add(IdempotencyRecords.writeOf(operation));
            case TXN -> {
                TxnOp txn = Protobuf.body(TxnOp.parser(), operation);
                add(txn.getChecksList(), txn.getWritesList());
            }
            case PREPARE -> {
                PrepareOp part = Protobuf.body(PrepareOp.parser(), operation);
                add(part.getChecksList(), part.getWritesList());
            }
            case KEYSPACE_WRITE -> {
                KeyspaceWriteOp write = Protobuf.body(KeyspaceWriteOp.parser(), operation);
                add(new KeyspaceKeys(KeyspaceMessages.tokenOf(write.getName())), write.getTxn());
            }
            default -> {
                // The other operations read few records, or records that were written a moment ago.
            }
        }
    }

    private void add(Opcode type, OperationCursor operation, int offset, int length) {
        command.read(type, operation.array(), offset, length);
        keys.add(InternalKey.data(command.array(), command.keyOffset(), command.keyLength()));
    }

    private void add(List<TxnCheck> checks, List<TxnWrite> writes) {
        checks.forEach(check -> keys.add(InternalKey.data(check.getKey())));
        writes.forEach(write -> keys.add(InternalKey.data(TxnMessages.keyOf(write.getItem()))));
    }

    private void add(KeyspaceKeys keyspace, KeyspaceTxn txn) {
        txn.getConditionsList()
                .forEach(condition -> keys.add(
                        keyspace.outer(InternalKey.data(condition.getSpan().getStart()))));
        for (KeyspaceTxn.Step step : txn.getThenList()) {
            keys.add(keyspace.outer(InternalKey.data(
                    step.hasPut() ? step.getPut().getKey() : step.getDelete().getStart())));
        }
    }
}

package io.ringkv.shard.keys;

import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.shard.write.BatchItems;
import io.ringkv.shard.write.KeyCommand;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.OperationCursor;
import java.util.ArrayList;
import java.util.List;

/**
 * Lists the internal keys that applying an entry will probably read. It only guides prefetching, so it may miss some.
 * Pure.
 */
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
        // Puts and batches are the most frequent operations, so they are read in place.
        if (operation.type() == Opcode.PUT) {
            add(Opcode.PUT, operation, operation.bodyOffset(), operation.bodyLength());
        } else if (operation.type() == Opcode.BATCH) {
            BatchItems items = new BatchItems();
            for (items.reset(operation); items.next(); ) {
                add(items.type(), operation, items.offset(), items.length());
            }
        } else {
            add(OperationKeys.of(operation));
        }
    }

    private void add(Opcode type, OperationCursor operation, int offset, int length) {
        command.read(type, operation.array(), offset, length);
        keys.add(InternalKey.data(command.array(), command.keyOffset(), command.keyLength()));
    }

    private void add(OperationKeys used) {
        used.keys().forEach(key -> keys.add(InternalKey.data(key.key())));
        if (used.keyspace() != null && used.keyspace().operation() instanceof KeyspaceWriteOp write) {
            add(new KeyspaceKeys(KeyspaceMessages.tokenOf(write.getName())), write.getTxn());
        }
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

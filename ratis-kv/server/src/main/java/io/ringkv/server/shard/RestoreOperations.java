package io.ringkv.server.shard;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.EndRestoreOp;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.LoadOp;

/**
 * Applies LOAD and END_RESTORE; see restore.proto.
 *
 * <p>Invariant: only LOAD changes the keys of a closed shard, and it changes none of an open one. A shard is closed only
 * from its creation until its first END_RESTORE, so a late copy of LOAD overwrites nothing that a user has written.
 */
final class RestoreOperations {
    private final EntryChanges changes;

    RestoreOperations(EntryChanges changes) {
        this.changes = changes;
    }

    /** What a closed shard applies: the restore, and what its servers propose to manage it. */
    static boolean isAllowedWhileClosed(Opcode type) {
        return switch (type) {
            case LOAD, END_RESTORE, KEYSPACE_ADMIN, EXPIRE, CREATE_SHARD, FENCE, SET_LEVEL, RESTORE_MARK, EXPIRE_KEYS ->
                true;
            default -> false;
        };
    }

    OperationOutcome load(LoadOp operation) {
        if (!changes.meta().frozen()) {
            return OperationOutcome.of(ErrorCode.RESTORE_ENDED);
        }
        for (Entry entry : operation.getEntriesList()) {
            if (!isValid(entry)) {
                return OperationOutcome.of(ErrorCode.INVALID_ARGUMENT);
            }
            if (!changes.meta().range().contains(KeyHash.token(entry.getKey().toByteArray()))) {
                return OperationOutcome.of(ErrorCode.NOT_RESPONSIBLE);
            }
        }
        for (Entry entry : operation.getEntriesList()) {
            byte[] key = InternalKey.data(entry.getKey().toByteArray());
            byte[] value = entry.getValue().toByteArray();
            byte[] record = DataRecord.encode(
                    entry.getCreateRevision(), entry.getModRevision(), entry.getVersion(), value, 0, value.length);
            if (entry.getExpiresAt() != 0) {
                record = DataRecord.parse(record).encodeExpiring(entry.getExpiresAt());
            }
            changes.changeKey(key, changes.record(key), record, false);
        }
        return OperationOutcome.ok(changes.revision(), operation.getEntriesCount());
    }

    private boolean isValid(Entry entry) {
        return !entry.getKey().isEmpty()
                && entry.getCreateRevision() >= 1
                && entry.getCreateRevision() <= entry.getModRevision()
                && entry.getModRevision() < changes.revision()
                && entry.getVersion() >= 1
                && entry.getExpiresAt() >= 0
                && entry.getLease().isEmpty();
    }

    OperationOutcome end(EndRestoreOp operation) {
        ShardMeta meta = changes.meta();
        if (meta.frozen()) {
            changes.state().setMeta(meta.opened().withShardTime(operation.getShardTimeMillis()));
        }
        return OperationOutcome.ok(changes.revision(), 0);
    }
}

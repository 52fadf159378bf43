package io.ringkv.shard.apply;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.EndRestoreOp;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.LoadOp;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.shard.write.EntryChanges;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.shardlog.Protobuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Applies LOAD and END_RESTORE; see restore.proto.
 *
 * <p>Invariant: only LOAD changes the keys of a closed shard, and it changes none of an open one. A shard is closed
 * only from its creation until its first END_RESTORE, so a late copy of LOAD overwrites nothing that a user has
 * written.
 */
public final class RestoreOperations {
    private final EntryChanges changes;
    private boolean isAlone;
    private @Nullable StagedRecords installed;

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

    /** Whether applying this entry may install staged tables. */
    public static boolean mayInstall(byte[] entry) {
        try {
            OperationCursor first = LogEntry.parse(entry).operations();
            return first.next()
                    && first.type() == Opcode.LOAD
                    && Protobuf.aliasedBody(LoadOp.parser(), first).hasInstall();
        } catch (EntryFormatException | RuntimeException malformed) {
            // Applying the entry reports it.
            return false;
        }
    }

    void beginEntry(int operations) {
        isAlone = operations == 1;
        installed = null;
    }

    /** What the current entry has installed. */
    @Nullable
    StagedRecords installed() {
        return installed;
    }

    OperationOutcome load(LoadOp operation) {
        if (!changes.meta().frozen()) {
            return OperationOutcome.of(ErrorCode.RESTORE_ENDED);
        } else if (operation.hasInstall()
                && Feature.STAGED_TABLES.isActive(changes.meta().level())) {
            return install(operation);
        }
        for (Entry entry : operation.getEntriesList()) {
            ErrorCode code = check(entry, changes.meta().range(), changes.revision());
            if (code != ErrorCode.OK) {
                return OperationOutcome.of(code);
            }
        }
        for (Entry entry : operation.getEntriesList()) {
            byte[] key = InternalKey.data(entry.getKey());
            changes.changeKey(key, changes.record(key), recordOf(entry), false);
        }
        return OperationOutcome.ok(changes.revision(), operation.getEntriesCount());
    }

    private OperationOutcome install(LoadOp operation) {
        ShardState state = changes.state();
        if (operation.getEntriesCount() > 0) {
            return OperationOutcome.of(ErrorCode.INVALID_ARGUMENT);
        } else if (state.keys() > state.internalCounts().records()) {
            return OperationOutcome.of(ErrorCode.KEY_EXISTS);
        } else if (!isAlone) {
            // The store gets the records only after the entry, so another operation would miss them. The client tries
            // again.
            return OperationOutcome.of(ErrorCode.OVERLOADED);
        }
        installed = operation.getInstall();
        state.countStaged(installed);
        return OperationOutcome.ok(changes.revision(), installed.getKeys());
    }

    /** Whether a closed shard with this range and revision can take an entry of a backup. */
    public static ErrorCode check(Entry entry, TokenRange range, long revision) {
        boolean isValid = !entry.getKey().isEmpty()
                && entry.getCreateRevision() >= 1
                && entry.getCreateRevision() <= entry.getModRevision()
                && entry.getModRevision() < revision
                && entry.getVersion() >= 1
                && entry.getExpiresAt() >= 0
                && entry.getLease().isEmpty();
        if (!isValid) {
            return ErrorCode.INVALID_ARGUMENT;
        }
        return range.contains(KeyHash.token(entry.getKey().toByteArray())) ? ErrorCode.OK : ErrorCode.NOT_RESPONSIBLE;
    }

    /** The stored form of an entry that has passed {@link #check}. */
    public static byte[] recordOf(Entry entry) {
        byte[] head = DataRecord.encode(
                entry.getCreateRevision(), entry.getModRevision(), entry.getVersion(), new byte[0], 0, 0);
        head = entry.getExpiresAt() == 0 ? head : DataRecord.parse(head).encodeExpiring(entry.getExpiresAt());
        // The value is the rest of a record, so it is copied only once.
        byte[] record = Arrays.copyOf(head, head.length + entry.getValue().size());
        entry.getValue().copyTo(record, head.length);
        return record;
    }

    OperationOutcome end(EndRestoreOp operation) {
        ShardMeta meta = changes.meta();
        if (meta.frozen()) {
            changes.state().setMeta(meta.opened().withShardTime(operation.getShardTimeMillis()));
        }
        return OperationOutcome.ok(changes.revision(), 0);
    }
}

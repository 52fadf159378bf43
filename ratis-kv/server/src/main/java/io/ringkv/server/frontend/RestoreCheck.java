package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.LoadOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ShardMeta;
import org.jspecify.annotations.Nullable;

/**
 * Keeps users out of a shard that is closed for a restore, and the restore out of one that is open. A shard never
 * closes again, so a read that has passed this check sees the whole backup.
 */
public final class RestoreCheck {
    private RestoreCheck() {}

    /** Why the shard does not serve this type of operation; null if it does. */
    public static @Nullable Refusal check(OperationType type, ShardMeta meta) {
        boolean needsClosed =
                type == OperationType.OPERATION_TYPE_LOAD || type == OperationType.OPERATION_TYPE_SCAN_LOADED;
        // A keyspace has its own closed state.
        boolean takesBoth = type == OperationType.OPERATION_TYPE_END_RESTORE
                || type == OperationType.OPERATION_TYPE_KEYSPACE_ADMIN
                || type == OperationType.OPERATION_TYPE_KEYSPACE_READ;
        if (needsClosed == meta.frozen() || takesBoth) {
            return null;
        }
        return needsClosed
                ? Refusal.of(ErrorCode.RESTORE_ENDED, "Shard " + meta.shard() + " is open to users")
                : Refusal.of(
                        ErrorCode.RESTORING, "Shard " + meta.shard() + " is closed until a backup is restored into it");
    }

    /** Refuses to install tables that the leader lacks. If no replica had them, none could apply the entry. */
    public static @Nullable Refusal checkInstall(@Nullable MessageBody body, ShardReplica leader) {
        return body != null
                        && body.message() instanceof LoadOp load
                        && load.hasInstall()
                        && !leader.hasStaged(load.getInstall())
                ? Refusal.of(
                        ErrorCode.CONDITION_FAILED,
                        "The leader of shard " + leader.shard() + " has not staged these records")
                : null;
    }
}

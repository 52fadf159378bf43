package io.ringkv.server.frontend.migration;

import io.ringkv.common.migration.Migration;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.shard.ShardMeta;
import org.jspecify.annotations.Nullable;

/**
 * Refuses every read and write of a shard below {@link Migration#LEVEL}.
 *
 * <p>Invariant: no request is executed under the rules of a lower level. A shard's level never falls, and an entry is
 * applied after all that its leader had applied, so a write that has passed is applied at that level or a higher one.
 */
public final class MigrationGate {
    private MigrationGate() {}

    /** Why a replica in this state serves no request; null if it does. */
    public static @Nullable Refusal check(ShardMeta meta) {
        return Migration.isPending(meta.level()) ? Refusal.of(Migration.notFinished("Shard " + meta.shard())) : null;
    }

    /**
     * Makes a write to a migrated shard wait for the other shards; null if it need not wait. That holds for the
     * deletion of a keyspace, because the managers could not yet delete its users. It also holds for an outdated form,
     * which the client of release 0.7 chooses until its map has the level.
     */
    public static @Nullable Refusal checkWrite(@Nullable MessageBody body, boolean isOutdated, @Nullable ShardMap map) {
        boolean deletesKeyspace = body != null && body.message() instanceof KeyspaceAdminOp admin && admin.hasDelete();
        return (isOutdated || deletesKeyspace) && map != null && Migration.isPending(map)
                ? Refusal.of(Migration.notFinished("The cluster"))
                : null;
    }
}

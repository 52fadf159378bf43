package io.ringkv.server.frontend.migration;

import io.ringkv.common.migration.Migration;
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
}

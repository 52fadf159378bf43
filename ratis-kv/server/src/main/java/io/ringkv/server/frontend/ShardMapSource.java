package io.ringkv.server.frontend;

import io.ringkv.common.shardmap.ShardMap;
import org.jspecify.annotations.Nullable;

/** Supplies the latest shard map known to this server. */
@FunctionalInterface
public interface ShardMapSource {
    /** The map, or null when none has arrived yet. Cheap; called by any thread. */
    @Nullable
    ShardMap shardMap();
}

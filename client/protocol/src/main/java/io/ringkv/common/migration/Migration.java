package io.ringkv.common.migration;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;

/**
 * Feature levels below {@link #LEVEL} are replayed and never served. The managers raise such a cluster through its
 * logs, and until then each shard refuses all requests. See docs/internals/migration.md.
 */
public final class Migration {
    /** The lowest feature level at which this release serves. */
    public static final int LEVEL = 7;

    private Migration() {}

    /** Whether a cluster, shard or data directory at this level has yet to be migrated. */
    public static boolean isPending(int level) {
        return level < LEVEL;
    }

    /** Whether some shard in the map has yet to be migrated. A cluster without shards has no level in its map. */
    public static boolean isPending(ShardMap map) {
        return !map.shards().isEmpty() && isPending(map.activeLevel());
    }

    /**
     * The refusal of a request that has to wait for the migration. Clients retry it.
     *
     * @param holder what is being migrated, such as "Shard 3"
     */
    public static RingKvException notFinished(String holder) {
        return RingKvException.builder(ErrorCode.UNAVAILABLE)
                .sentence(holder + " is being migrated to feature level " + LEVEL)
                .advice("If that does not end within a minute, ringkv status says what it waits for")
                .build();
    }

    /**
     * Starts the refusal to work with a process of an older release that serves below the level.
     *
     * @param process its address, or a description that can begin a sentence
     */
    public static RingKvException.Builder servedByOlderRelease(ErrorCode code, String process, int level) {
        return RingKvException.builder(code)
                .sentence(process + " runs an older release and serves at feature level " + level
                        + ", but this release needs level " + LEVEL)
                .advice("Stop all nodes, and then start all with the new release, which migrates their data. If all run"
                        + " release 0.7, you can instead run its ringkv cluster upgrade --wait, and then upgrade them"
                        + " one at a time. See docs/operate/upgrade.md");
    }
}

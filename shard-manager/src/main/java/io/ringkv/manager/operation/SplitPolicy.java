package io.ringkv.manager.operation;

import io.ringkv.common.FeatureLevel;

/**
 * The cluster's settings for automatic splits.
 *
 * @param bytes a larger shard is split
 */
public record SplitPolicy(boolean isOn, long bytes) {
    /** The feature level from which shards can be split. */
    public static final int FIRST_LEVEL = 2;

    /** The policy of a log that has never set one. Part of the replicated state: a change needs a new level. */
    public static final SplitPolicy INITIAL = new SplitPolicy(false, 256L << 20);

    /** @throws IllegalArgumentException if the size is out of bounds */
    public SplitPolicy {
        if (bytes < 1L << 20 || bytes > 1L << 40) {
            throw new IllegalArgumentException("split size: " + bytes + " bytes (expected: 1MiB to 1TiB)");
        }
    }

    /**
     * Turns splitting on for a new cluster. Every shard adds a Raft group, so shards may grow larger where their snapshots link the tables
     * instead of copying them.
     */
    public SplitPolicy forNewCluster(int level, int replicationFactor) {
        boolean linksSnapshots = level >= FeatureLevel.LINKED_SNAPSHOTS && replicationFactor >= 3;
        return new SplitPolicy(true, linksSnapshots && equals(INITIAL) ? 1L << 30 : bytes);
    }
}

package io.ringkv.manager.operation;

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
}

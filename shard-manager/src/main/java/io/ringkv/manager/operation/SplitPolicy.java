package io.ringkv.manager.operation;

import io.ringkv.manager.proto.StoredOperations;
import io.ringkv.manager.proto.StoredSplitPolicy;

/**
 * The cluster's settings for automatic splits.
 *
 * @param bytes a larger shard is split
 * @param grows whether that size holds only while the servers have few replicas; see {@link #bytesFor}
 */
public record SplitPolicy(boolean isOn, long bytes, boolean grows) {

    /** The policy of a log that has never set one. Part of the replicated state: a change needs a new level. */
    public static final SplitPolicy INITIAL = new SplitPolicy(false, 256L << 20);

    private static final long GIB = 1L << 30;

    /** With fewer replicas per server, data and leaders cannot be spread evenly. */
    private static final int FEW_REPLICAS = 4;

    private static final long GROWN_BYTES_MIN = 16 * GIB;

    /** Bounds the time that a move or a repair of one replica takes. */
    private static final long GROWN_BYTES_MAX = 64 * GIB;

    /** The lower half of a larger shard is unavailable for minutes if it is copied only after the split. */
    private static final long QUICK_BYTES_MAX = 2 * GIB;

    /** @throws IllegalArgumentException if the size is out of bounds */
    public SplitPolicy {
        if (bytes < 1L << 20 || bytes > 1L << 40) {
            throw new IllegalArgumentException("split size: " + bytes + " bytes (expected: 1MiB to 1TiB, or auto)");
        }
    }

    /** A policy with a fixed size. */
    public SplitPolicy(boolean isOn, long bytes) {
        this(isOn, bytes, false);
    }

    /**
     * A policy whose size grows. It starts larger with three replicas, whose snapshots link the tables instead of
     * copying them.
     */
    public static SplitPolicy growing(boolean isOn, int replicationFactor) {
        return new SplitPolicy(isOn, replicationFactor >= 3 ? GIB : INITIAL.bytes, true);
    }

    /** Turns splitting on for a new cluster, and keeps a size that was set before. */
    public SplitPolicy forNewCluster(int replicationFactor) {
        return equals(INITIAL) ? growing(true, replicationFactor) : new SplitPolicy(true, bytes, grows);
    }

    /**
     * The size above which a shard is split. Each replica has its own log, so the CPU time of a write grows with the
     * replicas of a server. A growing size keeps them few: it is 16 GiB from four replicas per server, and 1 GiB per
     * replica beyond 16. New servers lower the average, and so get shards of their own.
     *
     * @param replicas of all shards together
     */
    public long bytesFor(long replicas, long servers) {
        long each = replicas / Math.max(1, servers);
        return !grows || each < FEW_REPLICAS ? bytes : Math.min(GROWN_BYTES_MAX, Math.max(GROWN_BYTES_MIN, each * GIB));
    }

    /** The fewest equal shards that hold this data without exceeding the split size; at most {@code most}. */
    public int shardsFor(long dataBytes, int replicationFactor, int servers, int most) {
        int shards = 1;
        while (shards < most && dataBytes / shards >= bytesFor((long) shards * replicationFactor, servers)) {
            shards++;
        }
        return shards;
    }

    /**
     * Whether an automatic split of such a shard is given up if the early copy cannot follow the writes. An operator
     * who sets a large size, or forces a split, has accepted the pause instead.
     */
    public boolean needsEarlyCopy(long shardBytes) {
        return grows && shardBytes > QUICK_BYTES_MAX;
    }

    public static SplitPolicy of(StoredSplitPolicy message) {
        return new SplitPolicy(message.getOn(), message.getBytes(), message.getGrows());
    }

    static SplitPolicy in(StoredOperations settings) {
        return settings.hasSplitPolicy() ? of(settings.getSplitPolicy()) : INITIAL;
    }

    public StoredSplitPolicy toMessage() {
        return StoredSplitPolicy.newBuilder()
                .setOn(isOn)
                .setBytes(bytes)
                .setGrows(grows)
                .build();
    }

    /** Leaves out the initial policy, so that equal states have equal snapshots. */
    public StoredOperations.Builder writeTo(StoredOperations.Builder settings) {
        return equals(INITIAL) ? settings.clearSplitPolicy() : settings.setSplitPolicy(toMessage());
    }
}

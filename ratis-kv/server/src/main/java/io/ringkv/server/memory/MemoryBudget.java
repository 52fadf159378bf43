package io.ringkv.server.memory;

/**
 * Divides the memory of one server among its uses, and derives how many replicas fit. Pure.
 *
 * <p>The heap is divided into sixteenths:
 *
 * <ul>
 *   <li>4 for the write buffers;
 *   <li>3 for the fixed cost of the replicas;
 *   <li>2 for unanswered requests, and 2 for results that clients have not read yet;
 *   <li>2 for Ratis' records of unpurged log entries, which {@code SnapshotPressure} limits for the whole process;
 *   <li>1 for the log caches;
 *   <li>2 for everything else, including half a sixteenth for the read cache. A larger cache takes the rest from the
 *       write buffers.
 * </ul>
 *
 * <p>Each replica also has a log write buffer in direct memory. An eighth of the direct memory is left to the network.
 *
 * @param heapBytes the heap that this server may use
 * @param directBytes the direct memory that this server may use
 */
public record MemoryBudget(long heapBytes, long directBytes) {

    private static final long KIB = 1L << 10;
    private static final long MIB = 1L << 20;

    /** The heap of a replica without its caches and buffers: the Raft group, its store and their threads. */
    public static final long REPLICA_HEAP_BYTES = 512 * KIB;

    /** The size of Ratis' log write buffer, which must hold the largest entry. */
    public static final long REPLICA_DIRECT_BYTES = 4 * MIB + 64 * KIB;

    /** A smaller budget is raised to this, so that a server can always hold a few replicas. */
    private static final long HEAP_BYTES_MIN = 32 * MIB;

    /** What a process keeps for the network if an eighth of its direct memory is less, as in a small container. */
    private static final long NETWORK_DIRECT_BYTES_MIN = 32 * MIB;

    /** Leaves room for the largest request frame. */
    private static final long REQUEST_BYTES_MIN = 8 * MIB;

    /** @throws IllegalArgumentException if a size is not positive */
    public MemoryBudget {
        if (heapBytes < 1 || directBytes < 1) {
            throw new IllegalArgumentException(
                    "memory: " + heapBytes + " bytes of heap, " + directBytes + " direct (expected: 1 or more)");
        }
    }

    /**
     * The budget of a server in a process with these limits. It gets the same fraction of the direct memory as of the heap.
     *
     * @param configuredBytes the setting {@code memory.budget}; 0 for the whole heap
     */
    public static MemoryBudget of(long configuredBytes, long maxHeapBytes, long maxDirectBytes) {
        long wanted = configuredBytes == 0 ? maxHeapBytes : Math.max(HEAP_BYTES_MIN, configuredBytes);
        long heap = Math.min(wanted, maxHeapBytes);
        long forReplicas = Math.max(maxDirectBytes / 2, maxDirectBytes - NETWORK_DIRECT_BYTES_MIN);
        long direct = Math.min(maxDirectBytes, forReplicas / 7 * 8);
        return new MemoryBudget(heap, Math.max(1, (long) (direct * ((double) heap / maxHeapBytes))));
    }

    /** The limit of all write buffers together. */
    public long writeBufferBytes() {
        return sixteenths(4);
    }

    /** The limit of all write buffers beside a read cache of this size. */
    public long writeBufferBytes(long readCacheBytes) {
        return writeBufferBytes() - Math.max(0, readCacheBytes - readCacheBytes(0));
    }

    /**
     * The limit of the read cache.
     *
     * @param configuredBytes the setting {@code cache.size}; 0 for the default share
     */
    public long readCacheBytes(long configuredBytes) {
        return configuredBytes == 0 ? sixteenths(1) / 2 : Math.min(configuredBytes, sixteenths(3));
    }

    /** The limit of all log caches together. */
    public long logCacheBytes() {
        return sixteenths(1);
    }

    /** The limit of all unanswered requests together, and also of all unread results. */
    public long requestBytes() {
        return Math.max(REQUEST_BYTES_MIN, sixteenths(2));
    }

    /** How many replicas fit. */
    public int replicasMax() {
        return (int) Math.min(Integer.MAX_VALUE, Math.min(replicasInHeap(), replicasInDirectMemory()));
    }

    /** Whether direct memory, and not the heap, limits the number of replicas. */
    public boolean isLimitedByDirectMemory() {
        return replicasInDirectMemory() < replicasInHeap();
    }

    /** Describes the replica limit with its numbers, and says how to raise it. */
    public String describeLimit(int replicas) {
        String held = "this server has " + replicas + " replicas, and its memory allows " + replicasMax();
        if (isLimitedByDirectMemory()) {
            return held + " (" + REPLICA_DIRECT_BYTES / KIB + " KiB each, in 7/8 of " + directBytes / MIB
                    + " MiB of direct memory). Raise -XX:MaxDirectMemorySize in RINGKV_JAVA_OPTS, or add servers.";
        }
        return held + " (" + REPLICA_HEAP_BYTES / KIB + " KiB each, in 3/16 of a budget of " + heapBytes / MIB
                + " MiB). Raise RINGKV_HEAP, and memory.budget if it is set, or add servers.";
    }

    private long replicasInHeap() {
        return sixteenths(3) / REPLICA_HEAP_BYTES;
    }

    private long replicasInDirectMemory() {
        return directBytes / 8 * 7 / REPLICA_DIRECT_BYTES;
    }

    private long sixteenths(int count) {
        return heapBytes / 16 * count;
    }
}

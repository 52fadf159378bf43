package io.ringkv.memory;

/**
 * Divides the memory of one server among its {@linkplain Use uses}, and derives how many replicas fit. Pure.
 *
 * <p>Invariant: the limits of all uses add up to at most the budget, if that is 56 MiB or more. Whatever a use gets
 * above its share, because of its minimum, a setting or the number of replicas, is taken from the write buffers.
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

    private static final int PARTS = 64;

    /** The write buffers keep this many parts, whatever the other uses take from them. */
    private static final int WRITE_BUFFER_PARTS_MIN = 8;

    /** Replicas may take this many parts. Few servers have that many, so the rest is not set aside for them. */
    private static final int REPLICA_PARTS_MAX = 12;

    /** Every use of the heap, with its share in 64ths and its minimum in MiB. */
    public enum Use {
        WRITE_BUFFERS(16, 0),
        TABLE_INDEXES(4, 0),
        READ_CACHE(2, 0),
        REPLICAS(8, 0),
        LOG_RECORDS(8, 0),
        LOG_CACHES(3, 0),
        SESSIONS(4, 0),
        /** The minimum leaves room for the largest request frame. */
        REQUESTS(3, 8),
        RESULTS(4, 4),
        OTHER_PORTS(8, 8),
        /**
         * Connections, a few objects for each watch, and the process itself. Their numbers are limited, not their
         * bytes.
         */
        REST(4, 0);

        private final int parts;
        private final long bytesMin;

        Use(int parts, int mebibytesMin) {
            this.parts = parts;
            this.bytesMin = mebibytesMin * MIB;
        }

        /** The share in 64ths of the budget. */
        public int parts() {
            return parts;
        }

        public long bytesMin() {
            return bytesMin;
        }
    }

    /** @throws IllegalArgumentException if a size is not positive */
    public MemoryBudget {
        if (heapBytes < 1 || directBytes < 1) {
            throw new IllegalArgumentException(
                    "memory: " + heapBytes + " bytes of heap, " + directBytes + " direct (expected: 1 or more)");
        }
    }

    /**
     * The budget of a server in a process with these limits. It gets the same fraction of the direct memory as of the
     * heap.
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

    /** The limit of a use, with the default size of the read cache. */
    public long bytes(Use use) {
        if (use != Use.WRITE_BUFFERS) {
            return Math.max(use.bytesMin, parts(use.parts));
        }
        long bytes = parts(use.parts);
        for (Use other : Use.values()) {
            bytes -= Math.max(0, other.bytesMin - parts(other.parts));
        }
        return Math.max(bytes, parts(WRITE_BUFFER_PARTS_MIN));
    }

    /** The limit of all write buffers together. */
    public long writeBufferBytes() {
        return bytes(Use.WRITE_BUFFERS);
    }

    /** The limit of all write buffers beside a read cache of this size and this many replicas. */
    public long writeBufferBytes(long readCacheBytes, int replicas) {
        long forCache = Math.max(0, readCacheBytes - bytes(Use.READ_CACHE));
        long forReplicas = Math.max(0, replicas * REPLICA_HEAP_BYTES - bytes(Use.REPLICAS));
        return Math.max(parts(1), writeBufferBytes() - forCache - forReplicas);
    }

    /** The limit of the indexes and Bloom filters of all tables together. */
    public long tableIndexBytes() {
        return bytes(Use.TABLE_INDEXES);
    }

    /**
     * The limit of the read cache, which may take up to 5/8 of the write buffers.
     *
     * @param configuredBytes the setting {@code cache.size}; 0 for the default share
     */
    public long readCacheBytes(long configuredBytes) {
        long share = bytes(Use.READ_CACHE);
        return configuredBytes == 0 ? share : Math.min(configuredBytes, share + writeBufferBytes() / 8 * 5);
    }

    /** The limit of Ratis' records of all unpurged log entries. */
    public long logRecordBytes() {
        return bytes(Use.LOG_RECORDS);
    }

    /** The limit of all log caches together. */
    public long logCacheBytes() {
        return bytes(Use.LOG_CACHES);
    }

    /** The limit of the session tables of all replicas together. */
    public long sessionBytes() {
        return bytes(Use.SESSIONS);
    }

    /** The limit of all unanswered requests of the client port, including those that wait for a lock. */
    public long requestBytes() {
        return bytes(Use.REQUESTS);
    }

    /** The limit of all results that clients of the client port have not read. */
    public long resultBytes() {
        return bytes(Use.RESULTS);
    }

    /**
     * The limit of the requests and replies of the HTTP, JSON lines, Redis and etcd ports, of running scripts and of
     * forwarded calls. These pass through a client port, so they would block themselves if they could use up
     * {@link #requestBytes}.
     */
    public long otherPortBytes() {
        return bytes(Use.OTHER_PORTS);
    }

    /** The part of {@link #otherPortBytes} that running scripts may allocate. */
    public long scriptBytes() {
        return otherPortBytes() / 2;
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
        return parts(REPLICA_PARTS_MAX) / REPLICA_HEAP_BYTES;
    }

    private long replicasInDirectMemory() {
        return directBytes / 8 * 7 / REPLICA_DIRECT_BYTES;
    }

    private long parts(int count) {
        return heapBytes / PARTS * count;
    }
}

package io.ringkv.common.limit;

/**
 * The hard limits of the protocol and the stored formats. They are constants because all releases of a cluster and its
 * clients must agree on them; anything that may differ between installations is a setting.
 */
public final class Limits {

    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;

    /** Shortest key, in bytes. */
    public static final int MIN_KEY_BYTES = 1;

    /** Longest key, in bytes. */
    public static final int MAX_KEY_BYTES = 4 * KIB;

    /** Largest value, in bytes. An empty value is allowed. */
    public static final int MAX_VALUE_BYTES = MIB;

    /** Maximum number of operations in a batch. */
    public static final int MAX_BATCH_KEYS = 128;

    /** Maximum size of keys and values in a batch, expected values of conditions included. */
    public static final int MAX_BATCH_BYTES = 2 * MIB;

    /** Maximum number of keys in a multi-get request to one shard. */
    public static final int MAX_GET_KEYS = 1000;

    /**
     * Maximum size of the keys and values in a multi-get reply or a scan page, unless the first entry alone is larger.
     */
    public static final int MAX_PAGE_BYTES = MIB;

    /** Maximum number of entries in a page of a scan, and the default. */
    public static final int MAX_SCAN_PAGE_ENTRIES = 1000;

    /**
     * Operations at least this large, and scans, travel on a second stream, so that small ones do not wait behind them.
     */
    public static final int LARGE_OPERATION_BYTES = 64 * KIB;

    /** Largest encoded operation: the largest batch and its framing. */
    public static final int MAX_OPERATION_BYTES = MAX_BATCH_BYTES + MAX_BATCH_KEYS * 64;

    /**
     * A server batches operations into one Raft entry up to this size; an operation that alone is larger is an entry of
     * its own.
     */
    public static final int ENTRY_GATHER_BYTES = 512 * KIB;

    /** Maximum number of operations batched into one Raft entry. */
    public static final int MAX_ENTRY_OPERATIONS = 4096;

    /**
     * Largest Raft entry. A larger one would make the leader step down, and its successor too when the write is
     * retried, so encoded sizes are checked before anything is proposed.
     */
    public static final int MAX_RAFT_ENTRY_BYTES = 4 * MIB;

    /** Largest frame of requests or replies: the largest operation plus a full frame. */
    public static final int MAX_FRAME_BYTES = 4 * MIB;

    /**
     * Largest message that grows with the number of shards: a shard map, a heartbeat, the cluster status or the answer
     * to a query. Enough for the most shards, replicas and servers that a cluster may have.
     */
    public static final int MAX_CLUSTER_MESSAGE_BYTES = 64 * MIB;

    /** Maximum number of requests in one frame. */
    public static final int MAX_FRAME_REQUESTS = 4096;

    /** The number of results that a session keeps, counted from its smallest outstanding sequence number. */
    public static final int SESSION_WINDOW = 1024;

    /** Maximum number of sessions of a shard. A server with a small heap admits fewer. */
    public static final int MAX_SESSIONS = 250_000;

    /** Maximum size of sessions and their results in a shard. */
    public static final long MAX_SESSION_BYTES = 64L * MIB;

    /** Idle time after which a session expires, in shard time, unless it was opened with a shorter one. */
    public static final long SESSION_IDLE_MILLIS = 60 * 60 * 1000L;

    /**
     * Idle time of the sessions of one-shot commands. It exceeds the longest timeout, so no delayed request outlives
     * it.
     */
    public static final long ONE_SHOT_SESSION_IDLE_MILLIS = 10 * 60 * 1000L;

    /** How long a shard keeps the result of a write with an idempotency key, in shard time. */
    public static final long IDEMPOTENCY_MILLIS = 60 * 60 * 1000L;

    /** The size of the digest that stands for an idempotency key. */
    public static final int IDEMPOTENCY_DIGEST_BYTES = 16;

    /** Maximum number of reads and writes in a transaction. */
    public static final int MAX_TXN_OPERATIONS = 20_000;

    /** Maximum number of shards in a transaction. */
    public static final int MAX_TXN_SHARDS = 64;

    /** Maximum number of scans in a transaction, and of prefixes in a snapshot. */
    public static final int MAX_SPANS = 64;

    /** Maximum size of a transaction: the keys that it reads, and the keys and values that it writes, as encoded. */
    public static final int MAX_TXN_BYTES = 2 * MIB;

    /**
     * Longest time for which a transaction's claim keeps its keys: less than the default timeout of the writes that
     * wait.
     */
    public static final long MAX_CLAIM_MILLIS = 4_000;

    /** Shortest time to live of a key. */
    public static final long MIN_TTL_MILLIS = 1;

    /** Longest time to live of a key, about 8900 years, and its latest deadline in milliseconds since 1970. */
    public static final long MAX_TTL_MILLIS = 1L << 48;

    /** Shortest time to live below feature level 3. */
    public static final long LEVEL_2_MIN_TTL_MILLIS = 1_000;

    /** Longest time to live below feature level 3. */
    public static final long LEVEL_2_MAX_TTL_MILLIS = 365 * 24 * 60 * 60 * 1000L;

    /** Longest time for which a shard keeps history. */
    public static final long MAX_HISTORY_MILLIS = 365 * 24 * 60 * 60 * 1000L;

    /** The history that a shard keeps without a pin. */
    public static final long MAX_HISTORY_BYTES = 64L << 20;

    /**
     * From this many keys on, a deletion is always in the audit log, and is a bulk deletion even if its request has a
     * limit.
     */
    public static final int LARGE_DELETION_KEYS = 100;

    /** Shortest time to live of a lease. */
    public static final long MIN_LEASE_MILLIS = 5_000;

    /** Longest time to live of a lease. */
    public static final long MAX_LEASE_MILLIS = 60 * 60 * 1000L;

    /** The size of a lease id. */
    public static final int LEASE_ID_BYTES = 16;

    /** Maximum number of leases of a shard. */
    public static final int MAX_LEASES = 100_000;

    /** Maximum number of watch requests that wait at one shard. A client's watches share requests. */
    public static final int MAX_WATCHES = 10_000;

    /** Maximum number of keys and prefixes in one watch request. */
    public static final int MAX_WATCH_FILTERS = 512;

    /** The size of the ticket that orders the waiters for a lock. */
    public static final int LOCK_TICKET_BYTES = 24;

    /** The default timeout of a request. */
    public static final int DEFAULT_REQUEST_TIMEOUT_MILLIS = 5_000;

    /** Longest timeout of a request. */
    public static final int MAX_REQUEST_TIMEOUT_MILLIS = 5 * 60 * 1000;

    /** Maximum number of replicas of a shard. */
    public static final int MAX_REPLICATION_FACTOR = 7;

    /** Maximum number of addresses a tool takes as endpoints. */
    public static final int MAX_ENDPOINTS = 64;

    /** Longest label of a server or manager, in characters. */
    public static final int MAX_LABEL_CHARACTERS = 63;

    private Limits() {}
}

package io.ringkv.server.main;

import io.ringkv.common.cache.SetAssociativeCache;
import io.ringkv.etcd.EtcdConfig;
import io.ringkv.gateway.GatewayConfig;
import io.ringkv.process.ProcessSettings;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.process.config.Settings;
import io.ringkv.process.tls.TlsConfig;
import io.ringkv.raft.node.RatisSettings;
import io.ringkv.server.probe.ProbeSettings;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.support.text.ByteSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The settings of a KV server. {@code conf/server.yaml} and {@code --help} are generated from these definitions. */
public final class ServerSettings {
    private static final int AUTOMATIC_EVENT_LOOPS_MAX = 16;

    static final Setting<Path> DATA = ProcessSettings.data("server");
    static final Setting<List<String>> JOIN = Setting.of(
            "join",
            SettingTypes.listOf(SettingTypes.address()),
            List.of("127.0.0.1:8400", "127.0.0.1:8410", "127.0.0.1:8420"),
            "Client addresses of any managers or servers of the cluster. One reachable address is enough.");
    static final Setting<Integer> BASE_PORT = ProcessSettings.basePort(7_400, 65_532);
    static final Setting<String> ZONE = Setting.of(
            "zone",
            SettingTypes.name(),
            "",
            "Failure domain, such as a rack. The replicas of a shard are placed in different zones if"
                    + " there are enough zones.");
    static final Setting<ByteSize> MEMORY_BUDGET = Setting.of(
                    "memory.budget",
                    SettingTypes.size(ByteSize.ofBytes(0), ByteSize.ofMebibytes(1 << 20)),
                    ByteSize.ofBytes(0),
                    "Heap that this server divides among write buffers, replicas, logs, sessions and requests. It"
                            + " determines how many replicas the server accepts. With 0, it is the whole heap"
                            + " (7/8 of it in a node), or an equal share if servers run in one process. Other values"
                            + " are raised to 32 MiB and capped at the heap.")
            .withEffects(
                    "replicas are refused, and writes are slower",
                    "a process that needs heap for other things runs out of memory");

    static final Setting<ByteSize> CACHE_SIZE = Setting.of(
                    "cache.size",
                    SettingTypes.size(ByteSize.ofBytes(0), ByteSize.ofMebibytes(1 << 20)),
                    ByteSize.ofBytes(0),
                    "Heap for the read cache in front of the stores, capped at 3/16 of the memory budget. With 0, it"
                            + " is 1/32 of the budget. Anything above that is taken from the write buffers.")
            .withEffects("more reads go to the store", "smaller write buffers, so writes are slower");

    static final Setting<Integer> CACHE_SETS = Setting.of(
                    "cache.sets",
                    SettingTypes.integer(1, SetAssociativeCache.MAX_SETS),
                    16_384,
                    "Number of sets in the read cache. It holds at most sets times ways records.")
            .withUnit("sets")
            .withEffects("records are evicted although the cache has room", "empty sets take memory");

    static final Setting<Integer> CACHE_WAYS = Setting.of(
                    "cache.ways",
                    SettingTypes.integer(0, SetAssociativeCache.MAX_WAYS),
                    8,
                    "Number of records in each set of the read cache. 0 disables the cache.")
            .withUnit("records")
            .withEffects("frequently read keys evict each other", "lookups are slower");

    static final Setting<Duration> LINGER = Setting.of(
                    "batch.linger",
                    SettingTypes.duration(Duration.ZERO, Duration.ofMillis(100)),
                    Duration.ofMillis(2),
                    "Maximum time that a write waits to share a log entry with other writes. It waits only if"
                            + " more writes are expected, and never longer than the previous entry took.")
            .withEffects("more and smaller entries, so lower throughput", "higher write latency");
    static final Setting<Integer> ENTRY_OPERATIONS_MAX = Setting.of(
                    "batch.entry-operations-max",
                    SettingTypes.integer(1, 4_096),
                    1_024,
                    "Maximum number of operations in one log entry.")
            .withUnit("operations")
            .withEffects(
                    "more entries, so lower throughput",
                    "an entry takes longer to apply, and reads of the shard wait meanwhile");
    static final Setting<ByteSize> ENTRY_BYTES_MAX = Setting.of(
                    "batch.entry-bytes-max",
                    SettingTypes.size(ByteSize.ofKibibytes(4), ByteSize.ofMebibytes(2)),
                    ByteSize.ofKibibytes(512),
                    "Maximum size of a log entry, unless a single operation is larger.")
            .withEffects("more entries, so lower throughput", "long pauses on slow links");
    static final Setting<Integer> QUEUE_OPERATIONS_MAX = Setting.of(
                    "batch.queue-operations-max",
                    SettingTypes.integer(1, 1 << 20),
                    16_384,
                    "Maximum number of queued writes per shard. Further writes are rejected with"
                            + " SHARD_QUEUE_FULL.")
            .withUnit("operations")
            .withEffects("short bursts are rejected", "long queueing delays before writes are rejected");
    static final Setting<ByteSize> QUEUE_BYTES_MAX = Setting.of(
                    "batch.queue-bytes-max",
                    SettingTypes.size(ByteSize.ofMebibytes(4), ByteSize.ofMebibytes(1_024)),
                    ByteSize.ofMebibytes(32),
                    "Maximum total size of the queued writes per shard.")
            .withEffects("short bursts are rejected", "higher memory use");
    static final Setting<Integer> STREAMS_MAX = Setting.of(
                    "frontend.streams-max",
                    SettingTypes.integer(1, 1 << 16),
                    4_096,
                    "Maximum number of client batch streams. Further streams are rejected with"
                            + " TOO_MANY_CONNECTIONS.")
            .withUnit("streams")
            .withEffects("clients are rejected", "higher memory use");
    static final Setting<ByteSize> STREAM_CREDIT = Setting.of(
                    "frontend.stream-credit",
                    SettingTypes.size(ByteSize.ofMebibytes(4), ByteSize.ofMebibytes(256)),
                    ByteSize.ofMebibytes(8),
                    "Maximum total size of the unanswered requests on one client stream.")
            .withEffects("clients wait although the server has capacity", "a single client can hold that much memory");
    static final Setting<ByteSize> REQUEST_BYTES_MAX = Setting.of(
                    "frontend.request-bytes-max",
                    SettingTypes.size(ByteSize.ofMebibytes(8), ByteSize.ofMebibytes(1 << 16)),
                    ByteSize.ofMebibytes(128),
                    "Memory for the unanswered requests of all clients together, capped at 3/64 of the"
                            + " memory budget. Beyond it, requests are rejected with OVERLOADED. It also limits the"
                            + " results that clients have not read yet, to at most 1/32 of the budget.")
            .withEffects("OVERLOADED under normal load", "requests queue for longer under overload");
    static final Setting<ByteSize> STREAM_RESULTS = Setting.of(
                    "frontend.stream-results",
                    SettingTypes.size(ByteSize.ofMebibytes(1), ByteSize.ofMebibytes(1_024)),
                    ByteSize.ofMebibytes(8),
                    "Maximum total size of the results that the client of one stream has not read yet. Beyond"
                            + " it, further reads on that stream wait.")
            .withEffects(
                    "large scan pages are read one at a time",
                    "higher memory use for each client that does not read its results");
    static final Setting<Duration> FRONTEND_HEARTBEAT = Setting.of(
                    "frontend.heartbeat",
                    SettingTypes.duration(Duration.ofMillis(50), Duration.ofMillis(500)),
                    Duration.ofMillis(300),
                    "Each side of a client stream sends a frame at least this often. A client switches to"
                            + " another server after 1 s without a frame.")
            .withEffects("idle streams cost CPU time", "one late frame makes the server look dead");
    static final Setting<Duration> REPLICA_WAIT = Setting.of(
                    "frontend.replica-wait",
                    SettingTypes.duration(Duration.ofMillis(10), Duration.ofSeconds(10)),
                    Duration.ofMillis(200),
                    "How long a read with a session token waits for this replica to catch up. After that, the"
                            + " client tries another replica.")
            .withEffects("reads bounce from replica to replica", "reads stall on a replica that is far behind");
    static final Setting<Duration> SLOW_REQUEST = Setting.of(
                    "frontend.slow-request",
                    SettingTypes.duration(Duration.ofMillis(1), Duration.ofHours(1)),
                    Duration.ofMillis(100),
                    "A request that takes at least this long is logged with the time of each stage. The server logs"
                            + " one a second, and any that is twice as slow as the last.")
            .withEffects("ordinary requests fill the log", "slow requests go unexplained");

    static final Setting<Duration> IDLE_TIMEOUT = Setting.of(
                    "frontend.idle-timeout",
                    SettingTypes.duration(Duration.ofSeconds(1), Duration.ofMinutes(10)),
                    Duration.ofSeconds(10),
                    "A stream is closed if its client sends nothing, or reads nothing, for this long.")
            .withEffects("a short pause disconnects a client", "dead clients hold memory for longer");
    static final Setting<Duration> RETRY_AFTER = Setting.of(
                    "frontend.retry-after",
                    SettingTypes.duration(Duration.ofMillis(1), Duration.ofSeconds(10)),
                    Duration.ofMillis(20),
                    "How long a client is told to wait after a request is rejected because of overload.")
            .withEffects("rejected clients retry at once and cost CPU time", "the server is idle after a burst");
    static final Setting<Duration> EXPIRY_INTERVAL = Setting.of(
                    "frontend.expiry-interval",
                    SettingTypes.duration(Duration.ofMillis(10), Duration.ofSeconds(5)),
                    Duration.ofMillis(50),
                    "How often waiting requests are checked for an expired deadline.")
            .withEffects("higher CPU use", "expired requests are answered late");
    static final Setting<Duration> BARRIER_HEDGE = Setting.of(
                    "barrier.hedge",
                    SettingTypes.duration(Duration.ofMillis(1), Duration.ofSeconds(10)),
                    Duration.ofMillis(8),
                    "If the servers that are asked to confirm leadership for reads have not replied within"
                            + " this time, further servers are asked.")
            .withEffects("unnecessary requests", "reads wait for a slow server although another could reply");
    static final Setting<Duration> BARRIER_TIMEOUT = Setting.of(
                    "barrier.timeout",
                    SettingTypes.duration(Duration.ofMillis(10), Duration.ofMinutes(1)),
                    Duration.ofMillis(800),
                    "A read is rejected if no majority has confirmed the leadership within this time. Must be"
                            + " above barrier.hedge.")
            .withEffects("reads are rejected on a busy machine", "reads at a partitioned leader fail late");
    static final Setting<Duration> BARRIER_DEPOSE_AFTER = Setting.of(
                    "barrier.depose-after",
                    SettingTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(5)),
                    Duration.ofSeconds(1),
                    "A leader steps down if reads are waiting and it cannot confirm its leadership for this" + " long.")
            .withEffects("a short pause makes leaders step down", "reads of the affected shards fail for longer");
    static final Setting<Integer> BARRIER_READS_MAX = Setting.of(
                    "barrier.reads-max",
                    SettingTypes.integer(1, 10_000_000),
                    65_536,
                    "Maximum number of reads that wait for a leadership confirmation. Further reads are"
                            + " rejected with OVERLOADED.")
            .withUnit("reads")
            .withEffects("reads are rejected under load", "long queueing delays before reads are rejected");
    static final Setting<Duration> BARRIER_LINGER = Setting.of(
                    "barrier.linger",
                    SettingTypes.duration(Duration.ZERO, Duration.ofMillis(100)),
                    Duration.ofMillis(1),
                    "Maximum time that a read waits to share a leadership confirmation with other reads. It waits only"
                            + " while at least 16 clients read within 5 ms.")
            .withEffects("lower read throughput with many clients", "higher read latency");
    static final Setting<Duration> FRESHNESS = Setting.of(
                    "stale-reads.freshness",
                    SettingTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(1)),
                    Duration.ofSeconds(1),
                    "How often each replica checks with its leader how up to date it is. Stale reads report"
                            + " the resulting staleness to the client.")
            .withEffects(
                    "one request to the leader per replica and interval, even on idle servers",
                    "stale reads report a higher staleness");
    static final Setting<Long> SNAPSHOT_ENTRIES = Setting.of(
                    "snapshot.entries",
                    SettingTypes.number(100, 100_000_000),
                    100_000L,
                    "A replica takes a snapshot after about this many log entries. The threshold is higher if"
                            + " its state is large, lower if all logs together fill the heap, and 1/32 of this value if"
                            + " its state is smaller than those entries.")
            .withUnit("entries")
            .withEffects("snapshots are written constantly", "a restart replays a long log");
    static final Setting<ByteSize> SNAPSHOT_LOG_BYTES = Setting.of(
                    "snapshot.log-size",
                    SettingTypes.size(ByteSize.ofMebibytes(1), ByteSize.ofMebibytes(1 << 20)),
                    ByteSize.ofMebibytes(64),
                    "A replica takes a snapshot after about this much log. The threshold is higher if its"
                            + " state is large.")
            .withEffects(
                    "snapshots are written constantly",
                    "the log takes more disk space, and a restart replays more of it");
    static final Setting<Duration> SNAPSHOT_AGE = Setting.of(
                    "snapshot.age",
                    SettingTypes.duration(Duration.ofSeconds(10), Duration.ofDays(30)),
                    Duration.ofHours(1),
                    "A replica that has new log entries takes a snapshot about this often. A leader waits a"
                            + " quarter longer, and a replica whose state is much larger than those entries waits longer in"
                            + " proportion.")
            .withEffects("mostly idle replicas write snapshots constantly", "mostly idle replicas keep old logs");
    static final Setting<ByteSize> SNAPSHOT_COPY_MAX = Setting.of(
                    "snapshot.copy-max",
                    SettingTypes.size(new ByteSize(0), new ByteSize(1L << 40)),
                    new ByteSize(EngineSettings.DEFAULTS.copyBytesMax()),
                    "Up to this size of a shard, its snapshots are copies, from which a server can rebuild a damaged store by itself. The snapshots of a larger shard share the files of the store, unless the shard has fewer than three replicas.")
            .withEffects("damage is repaired over the network", "snapshots take more disk space and bandwidth");
    static final Setting<ByteSize> SNAPSHOT_TRANSFER_RATE = Setting.of(
                    "snapshot.transfer-rate",
                    SettingTypes.size(ByteSize.ofMebibytes(1), ByteSize.ofMebibytes(1 << 14)),
                    ByteSize.ofBytes(RatisSettings.DEFAULT_SNAPSHOT_BYTES_PER_SECOND),
                    "Maximum total bytes per second at which this server sends snapshots, to replicas that"
                            + " are moving to another server or have fallen far behind.")
            .withEffects("moves and repairs are slow", "moves and repairs slow down client requests");
    static final Setting<Integer> DISK_READ_ONLY = Setting.of(
                    "disk.read-only",
                    SettingTypes.integer(1, 100),
                    90,
                    "Disk usage, counting the files of all programs, at which writes that need space are"
                            + " rejected with READ_ONLY. Deletes and reads continue. Writes are accepted again 2"
                            + " percentage points below it. 100 disables the limit.")
            .withUnit("percent")
            .withEffects("disk space stays unused", "the disk fills up, and a failed log write ends the process");
    static final Setting<ByteSize> DISK_ENOUGH_FREE = Setting.of(
                    "disk.enough-free",
                    SettingTypes.size(ByteSize.ofBytes(0), ByteSize.ofMebibytes(1 << 26)),
                    ByteSize.ofMebibytes(20 << 10),
                    "A disk with this much free space never counts as full, whatever its size. With 0, only"
                            + " the percentage decides.")
            .withEffects("snapshots and repairs may run out of space", "large disks count as full early");
    static final Setting<Duration> HEARTBEAT = Setting.of(
                    "manager.heartbeat",
                    SettingTypes.duration(Duration.ofMillis(50), Duration.ofSeconds(10)),
                    Duration.ofMillis(500),
                    "Interval between heartbeats to the manager. Keep it well below the manager's" + " suspect-after.")
            .withEffects("higher load on the manager", "a healthy server is marked SUSPECT");
    static final Setting<Integer> PROBE_TARGETS = Setting.of(
                    "probe.targets",
                    SettingTypes.integer(0, ProbeSettings.TARGETS_MAX),
                    ProbeSettings.DEFAULTS.targets(),
                    "Number of other servers that this server probes. It reports their reachability to the"
                            + " manager. 0 disables probing.")
            .withUnit("servers")
            .withEffects(
                    "a broken link between a server and the manager is mistaken for a server failure",
                    "unnecessary traffic");
    static final Setting<Duration> PROBE_PERIOD = Setting.of(
                    "probe.period",
                    SettingTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(1)),
                    Duration.ofMillis(ProbeSettings.DEFAULTS.periodMillis()),
                    "Interval between probes of each target. Keep it well below the manager's suspect-after.")
            .withEffects("unnecessary traffic", "unresponsive servers are detected late");
    static final Setting<Duration> PROBE_TIMEOUT = Setting.of(
                    "probe.timeout",
                    SettingTypes.duration(Duration.ofMillis(50), Duration.ofMinutes(1)),
                    Duration.ofMillis(ProbeSettings.DEFAULTS.timeoutMillis()),
                    "A probe fails if its reply takes longer than this.")
            .withEffects("short pauses count as failures", "unresponsive servers are detected late");
    static final Setting<Duration> START_TIMEOUT = Setting.of(
                    "start-timeout",
                    SettingTypes.duration(Duration.ZERO, Duration.ofHours(1)),
                    Duration.ofSeconds(15),
                    "After a start, the etcd, Redis and JSON lines ports stay closed until the server has caught up, or has made no progress for this long. With 0 they open at once.")
            .withEffects(
                    "clients use a server that is still slow",
                    "a cluster without a majority can be inspected only late");

    static final Setting<Duration> STOP_TIMEOUT = ProcessSettings.stopTimeout(Duration.ofSeconds(5), Duration.ZERO);
    static final Setting<Integer> EVENT_LOOP_THREADS = Setting.of(
                    ProcessSettings.EVENT_LOOP_THREADS.key(),
                    SettingTypes.integer(0, 64),
                    0,
                    "Number of network threads. Each connection is served by one of them. 0 means one for every two"
                            + " cores, at least 1 and at most " + AUTOMATIC_EVENT_LOOPS_MAX + ".")
            .withUnit("threads")
            .withEffects(
                    "busy network threads limit the throughput while cores are idle",
                    "smaller batches, so each request takes more CPU time");

    private static final Settings ALL = Settings.of(
            DATA,
            ProcessSettings.LABEL,
            JOIN,
            ProcessSettings.LISTEN_HOST,
            ProcessSettings.ADVERTISE_HOST,
            ProcessSettings.ADVERTISE_PORT,
            BASE_PORT,
            ZONE,
            ProcessSettings.ELECTION_TIMEOUT_MIN,
            ProcessSettings.ELECTION_TIMEOUT_MAX,
            ProcessSettings.FREE_SPACE_MIN,
            MEMORY_BUDGET,
            CACHE_SIZE,
            CACHE_SETS,
            CACHE_WAYS,
            LINGER,
            ENTRY_OPERATIONS_MAX,
            ENTRY_BYTES_MAX,
            QUEUE_OPERATIONS_MAX,
            QUEUE_BYTES_MAX,
            STREAMS_MAX,
            STREAM_CREDIT,
            STREAM_RESULTS,
            REQUEST_BYTES_MAX,
            FRONTEND_HEARTBEAT,
            IDLE_TIMEOUT,
            REPLICA_WAIT,
            SLOW_REQUEST,
            RETRY_AFTER,
            EXPIRY_INTERVAL,
            BARRIER_HEDGE,
            BARRIER_TIMEOUT,
            BARRIER_DEPOSE_AFTER,
            BARRIER_READS_MAX,
            BARRIER_LINGER,
            FRESHNESS,
            SNAPSHOT_ENTRIES,
            SNAPSHOT_LOG_BYTES,
            SNAPSHOT_AGE,
            SNAPSHOT_COPY_MAX,
            SNAPSHOT_TRANSFER_RATE,
            DISK_READ_ONLY,
            DISK_ENOUGH_FREE,
            HEARTBEAT,
            PROBE_TARGETS,
            PROBE_PERIOD,
            PROBE_TIMEOUT,
            START_TIMEOUT,
            STOP_TIMEOUT,
            EVENT_LOOP_THREADS,
            ProcessSettings.BOOT_ID_FILE);

    private ServerSettings() {}

    /** All settings, in the order of the configuration file. */
    public static Settings all() {
        return ALL.plus(GatewayConfig.SETTINGS).plus(EtcdConfig.SETTINGS).plus(TlsConfig.SETTINGS);
    }

    /** The number of event loops. By default they get half of the cores; the rest is left to Raft and the stores. */
    public static int eventLoops(Config config, int cores) {
        int configured = config.get(EVENT_LOOP_THREADS);
        return configured > 0 ? configured : Math.max(1, Math.min(AUTOMATIC_EVENT_LOOPS_MAX, cores / 2));
    }
}

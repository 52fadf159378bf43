package io.ringkv.server.main;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.etcd.EtcdConfig;
import io.ringkv.gateway.GatewayConfig;
import io.ringkv.jvm.JvmMemory;
import io.ringkv.member.ProcessConfig;
import io.ringkv.memory.MemoryBudget;
import io.ringkv.process.BootIdSource;
import io.ringkv.process.Ports;
import io.ringkv.process.ProcessSettings;
import io.ringkv.process.config.Config;
import io.ringkv.process.tls.TlsConfig;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.agent.AgentSettings;
import io.ringkv.server.barrier.BarrierSettings;
import io.ringkv.server.batch.BatchLimits;
import io.ringkv.server.frontend.FrontendSettings;
import io.ringkv.server.probe.ProbeSettings;
import io.ringkv.store.disk.DiskWatermarks;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.storage.ReadCache;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/**
 * The validated configuration of one server.
 *
 * @param dataDirectory directory for all persistent state
 * @param bootIds supplies the host's boot id, to detect reboots
 * @param label requested name, may be empty
 * @param zone failure domain, may be empty
 * @param listenHost address to listen on
 * @param advertiseHost host under which other processes reach this server
 * @param advertisePort client port under which they reach it; 0 for the one it listens on
 * @param basePort first port; 0 picks free ports
 * @param electionTimeoutMinMillis lower bound of the election timeout
 * @param electionTimeoutMaxMillis upper bound of the election timeout
 * @param freeSpaceMinBytes free disk space required to open a replica
 * @param startTimeoutMillis how long the etcd, Redis and JSON lines ports stay closed after a start, unless the server
 *     is catching up
 * @param stopTimeoutMillis timeout for draining clients, and for transferring leaderships, at shutdown
 * @param eventLoops creates the event loops of all connections; they are closed with the server
 * @param agent settings of the manager agent
 * @param batch limits of the write batchers
 * @param frontend limits of the client frontend
 * @param barrier limits of the read barrier
 * @param probes settings for probing other servers
 * @param snapshots when replicas take snapshots
 * @param engine how they take them
 * @param snapshotBytesPerSecond maximum total rate at which this server sends snapshots
 * @param freshnessMillis how often each replica's staleness bound is refreshed
 * @param disk disk usage at which writes that add data are rejected
 * @param gateway settings of the HTTP, JSON lines and Redis ports
 * @param tls the TLS settings
 * @param cache the dimensions of the read cache
 * @param memory how this server divides its memory
 * @param isNode whether a manager shares this server's process and client port
 */
public record ServerConfig(
        Path dataDirectory,
        BootIdSource bootIds,
        String label,
        String zone,
        String listenHost,
        String advertiseHost,
        int advertisePort,
        int basePort,
        int electionTimeoutMinMillis,
        int electionTimeoutMaxMillis,
        long freeSpaceMinBytes,
        long startTimeoutMillis,
        long stopTimeoutMillis,
        Supplier<EventLoops> eventLoops,
        AgentSettings agent,
        BatchLimits batch,
        FrontendSettings frontend,
        BarrierSettings barrier,
        ProbeSettings probes,
        SnapshotSchedule snapshots,
        EngineSettings engine,
        long snapshotBytesPerSecond,
        int freshnessMillis,
        DiskWatermarks disk,
        GatewayConfig gateway,
        EtcdConfig etcd,
        TlsConfig tls,
        Cache cache,
        MemoryBudget memory,
        boolean isNode) {

    /** The dimensions of the read cache. Its size is 0 if it is off. */
    public record Cache(int sets, int ways, long bytes) {
        ReadCache create() {
            return new ReadCache(sets, ways, bytes);
        }
    }

    /**
     * One stalled shard must not use up all of a stream's credit, so that the stream keeps working for other shards.
     */
    private static final int CREDIT_PER_CLIENT_SHARE = 4;
    /** A shard that has been leaderless for this many election timeouts is unlikely to elect a leader soon. */
    private static final int LEADERLESS_ELECTIONS = 10;

    /**
     * Checks the constraints that individual settings cannot check.
     *
     * @throws io.ringkv.common.error.RingKvException INVALID_CONFIG_VALUE, or INVALID_ARGUMENT for the label
     */
    public ServerConfig {
        if (!label.isEmpty()) {
            LimitChecks.checkLabel(label);
        }
        ProcessSettings.checkReachable("server", advertiseHost);
        if (advertisePort != 0 && basePort == 0) {
            throw new RingKvException(
                    ErrorCode.INVALID_CONFIG_VALUE, "advertise-port needs a fixed base-port, but that is 0");
        }
    }

    /** Creates the configuration from settings. */
    public static ServerConfig of(Config config) {
        return of(config, loops(config));
    }

    /** Creates the configuration of a node's server, which needs no address to join. */
    public static ServerConfig ofNode(Config config) {
        return ofNode(config, loops(config));
    }

    /** Creates the configuration of a node's server, with the given event loops. */
    public static ServerConfig ofNode(Config config, Supplier<EventLoops> eventLoops) {
        return of(
                config,
                eventLoops,
                config.get(ServerSettings.JOIN).stream().map(HostPort::parse).toList(),
                true);
    }

    private static Supplier<EventLoops> loops(Config config) {
        int loops = ServerSettings.eventLoops(config, Runtime.getRuntime().availableProcessors());
        return () -> EventLoops.start(loops, "server-loop");
    }

    /** Creates the configuration from settings, with the given event loops. */
    public static ServerConfig of(Config config, Supplier<EventLoops> eventLoops) {
        return of(config, eventLoops, HostPort.parseList(String.join(",", config.get(ServerSettings.JOIN))), false);
    }

    private static ServerConfig of(
            Config config, Supplier<EventLoops> eventLoops, List<HostPort> join, boolean isNode) {
        ProcessSettings.checkOrder(config, ProcessSettings.ELECTION_TIMEOUT_MIN, ProcessSettings.ELECTION_TIMEOUT_MAX);
        ProcessSettings.checkOrder(config, ServerSettings.BARRIER_HEDGE, ServerSettings.BARRIER_TIMEOUT);

        long credit = config.get(ServerSettings.STREAM_CREDIT).bytes();
        MemoryBudget memory =
                JvmMemory.ofServer(config.get(ServerSettings.MEMORY_BUDGET).bytes());
        return new ServerConfig(
                config.get(ServerSettings.DATA),
                BootIdSource.of(config.get(ProcessSettings.BOOT_ID_FILE)),
                config.get(ProcessSettings.LABEL),
                config.get(ServerSettings.ZONE),
                config.get(ProcessSettings.LISTEN_HOST),
                ProcessSettings.advertiseHost(config),
                config.get(ProcessSettings.ADVERTISE_PORT),
                config.get(ServerSettings.BASE_PORT),
                (int) config.get(ProcessSettings.ELECTION_TIMEOUT_MIN).toMillis(),
                (int) config.get(ProcessSettings.ELECTION_TIMEOUT_MAX).toMillis(),
                config.get(ProcessSettings.FREE_SPACE_MIN).bytes(),
                config.get(ServerSettings.START_TIMEOUT).toMillis(),
                config.get(ServerSettings.STOP_TIMEOUT).toMillis(),
                eventLoops,
                AgentSettings.of(join)
                        .withHeartbeatMillis(
                                config.get(ServerSettings.HEARTBEAT).toMillis()),
                new BatchLimits(
                        config.get(ServerSettings.ENTRY_OPERATIONS_MAX),
                        (int) config.get(ServerSettings.ENTRY_BYTES_MAX).bytes(),
                        config.get(ServerSettings.LINGER).toNanos(),
                        config.get(ServerSettings.QUEUE_OPERATIONS_MAX),
                        config.get(ServerSettings.QUEUE_BYTES_MAX).bytes(),
                        credit / CREDIT_PER_CLIENT_SHARE),
                frontend(config, memory),
                new BarrierSettings(
                        config.get(ServerSettings.BARRIER_HEDGE).toMillis(),
                        config.get(ServerSettings.BARRIER_TIMEOUT).toMillis(),
                        config.get(ServerSettings.BARRIER_DEPOSE_AFTER).toMillis(),
                        config.get(ServerSettings.BARRIER_READS_MAX),
                        config.get(ServerSettings.BARRIER_LINGER).toNanos()),
                new ProbeSettings(
                        config.get(ServerSettings.PROBE_TARGETS),
                        config.get(ServerSettings.PROBE_PERIOD).toMillis(),
                        config.get(ServerSettings.PROBE_TIMEOUT).toMillis()),
                new SnapshotSchedule(
                        config.get(ServerSettings.SNAPSHOT_ENTRIES),
                        config.get(ServerSettings.SNAPSHOT_LOG_BYTES).bytes(),
                        config.get(ServerSettings.SNAPSHOT_AGE).toMillis()),
                new EngineSettings(
                        config.get(ServerSettings.SNAPSHOT_COPY_MAX).bytes(),
                        EngineSettings.DEFAULTS.closeTimeoutMillis()),
                config.get(ServerSettings.SNAPSHOT_TRANSFER_RATE).bytes(),
                (int) config.get(ServerSettings.FRESHNESS).toMillis(),
                DiskWatermarks.of(
                        config.get(ServerSettings.DISK_READ_ONLY),
                        config.get(ServerSettings.DISK_ENOUGH_FREE).bytes()),
                GatewayConfig.of(config),
                EtcdConfig.of(config),
                TlsConfig.of(config),
                cache(config, memory),
                memory,
                isNode);
    }

    ProcessConfig process() {
        return new ProcessConfig(
                listenHost,
                advertiseHost,
                Ports.from(basePort),
                agent.joinAddresses(),
                eventLoops,
                gateway,
                tls,
                memory);
    }

    long writeBufferBytes(int replicas) {
        return memory.writeBufferBytes(cache.bytes(), replicas);
    }

    private static Cache cache(Config config, MemoryBudget memory) {
        int ways = config.get(ServerSettings.CACHE_WAYS);
        long bytes = memory.readCacheBytes(config.get(ServerSettings.CACHE_SIZE).bytes());
        return new Cache(config.get(ServerSettings.CACHE_SETS), ways, ways == 0 ? 0 : bytes);
    }

    private static FrontendSettings frontend(Config config, MemoryBudget memory) {
        return new FrontendSettings(
                (int) config.get(ServerSettings.STREAM_CREDIT).bytes(),
                (int) config.get(ServerSettings.STREAM_RESULTS).bytes(),
                Math.min(config.get(ServerSettings.REQUEST_BYTES_MAX).bytes(), memory.requestBytes()),
                config.get(ServerSettings.STREAMS_MAX),
                (int) config.get(ServerSettings.FRONTEND_HEARTBEAT).toMillis(),
                (int) config.get(ServerSettings.IDLE_TIMEOUT).toMillis(),
                (int) config.get(ServerSettings.RETRY_AFTER).toMillis(),
                (int) config.get(ServerSettings.EXPIRY_INTERVAL).toMillis(),
                (int) config.get(ServerSettings.REPLICA_WAIT).toMillis(),
                config.get(ServerSettings.SLOW_REQUEST),
                LEADERLESS_ELECTIONS
                        * (int) config.get(ProcessSettings.ELECTION_TIMEOUT_MAX).toMillis());
    }
}

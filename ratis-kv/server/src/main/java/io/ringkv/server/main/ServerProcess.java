package io.ringkv.server.main;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.grpc.ServerServiceDefinition;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import io.ringkv.auth.AccessControl;
import io.ringkv.auth.MemberClient;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.BuildVersion;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.etcd.EtcdPorts;
import io.ringkv.etcd.snapshot.SortedSpool;
import io.ringkv.gateway.Gateway;
import io.ringkv.member.HostedManager;
import io.ringkv.member.NodeHost;
import io.ringkv.member.ProcessRuntime;
import io.ringkv.member.ProcessRuntime.Role;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.metrics.ProcessMetrics;
import io.ringkv.metrics.Samples;
import io.ringkv.process.CloseStack;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.DirectoryWatch;
import io.ringkv.process.Ports;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.process.rpc.Listener;
import io.ringkv.process.rpc.LossService;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.Traffic;
import io.ringkv.rpc.Vitals;
import io.ringkv.rpc.support.ChannelCache;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.agent.AdminRelay;
import io.ringkv.server.agent.AgentIdentity;
import io.ringkv.server.agent.AgentListener;
import io.ringkv.server.agent.ManagerAgent;
import io.ringkv.server.agent.ManagerRecoveryService;
import io.ringkv.server.agent.ServerClusterService;
import io.ringkv.server.agent.ServerVitals;
import io.ringkv.server.agent.ShardMapFile;
import io.ringkv.server.barrier.GrpcPeerConfirmations;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.barrier.TermBarrier;
import io.ringkv.server.barrier.TermConfirmationService;
import io.ringkv.server.batch.BatchMetrics;
import io.ringkv.server.batch.DelayTimer;
import io.ringkv.server.batch.GroupCommit;
import io.ringkv.server.batch.LogEntryWriter;
import io.ringkv.server.batch.ShardBatchers;
import io.ringkv.server.compaction.Compactor;
import io.ringkv.server.compaction.MaintenanceService;
import io.ringkv.server.disk.DiskWatch;
import io.ringkv.server.engine.PrefetchingSource;
import io.ringkv.server.engine.ReplicaEngines;
import io.ringkv.server.engine.ShardEngines;
import io.ringkv.server.engine.SnapshotPermit;
import io.ringkv.server.engine.WriteBufferBudget;
import io.ringkv.server.frontend.FrontendMetrics;
import io.ringkv.server.frontend.KvService;
import io.ringkv.server.frontend.ServingState;
import io.ringkv.server.frontend.read.Freshness;
import io.ringkv.server.frontend.read.ProvenFreshness;
import io.ringkv.server.frontend.read.ReadThreads;
import io.ringkv.server.identity.ServerIdentity;
import io.ringkv.server.identity.ServerIdentityFormat;
import io.ringkv.server.log.LogFormat;
import io.ringkv.server.probe.PeerContactTimes;
import io.ringkv.server.repair.DamagedFilesSweep;
import io.ringkv.server.repair.GrpcRepairPeers;
import io.ringkv.server.repair.RepairService;
import io.ringkv.server.replica.RatisReplicaHost;
import io.ringkv.server.replica.ReplicaHostConfig;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.storage.IndexCache;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.mapdb.MapDbOptions;
import io.ringkv.server.storage.mapdb.MapDbStoreProvider;
import io.ringkv.server.upkeep.ShardUpkeep;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running KV server. It wires together the data directory, the replicas, the read barrier, the client and peer ports,
 * and the agent that talks to the manager. Several servers may run in one JVM.
 *
 * <p>Threading: start and close it from one thread at a time; all other methods may be called from any thread.
 */
public final class ServerProcess implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerProcess.class);
    private static final int CHANNELS_MAX = 64;
    private static final int REPLICA_TICK_MILLIS = 250;
    private static final long ANNOUNCE_MILLIS = 500;
    private static final int DISK_CHECK_MILLIS = 1_000;
    private static final long DRAIN_MILLIS = 1_000;

    /**
     * Larger than the largest legal frame, so that a slightly oversized frame is rejected with its own error code
     * instead of by gRPC.
     */
    private static final int CLIENT_MESSAGE_BYTES_MAX = 2 * Limits.MAX_FRAME_BYTES;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final ServerConfig config;
    private final ServerParts parts;
    private final SecureRandom random = new SecureRandom();
    private final NanoClock clock = NanoClock.system();
    private final InstantSource wallClock = InstantSource.system();
    private final long startedNanos = clock.nanos();
    private final MeterRegistry meters;
    private final FrontendMetrics requests;
    private final CloseStack closing;
    private final ShardMapPublisher maps;
    private final DataDirectory<ServerIdentity> directory;
    private final ProcessAddresses addresses;
    private final RatisReplicaHost host;
    private final DiskWatch disk;
    private final WriteBufferBudget writeBuffers;
    private final ReadCache readCache;
    private final KvService kv;
    private final ManagerAgent agent;
    private final Gateway gateway;
    private final ProcessRuntime<ServerIdentity> runtime;
    private final boolean isNode;
    private final Listener clientListener;
    private final long listeningSinceNanos;
    private final ServerClusterService clusterService;
    private final List<ServerServiceDefinition> services;
    private volatile @Nullable HostedManager manager;
    private volatile ByteString cluster;

    private ServerProcess(ServerConfig config, ServerParts parts, boolean isNode, CloseStack closing)
            throws IOException {
        this.isNode = isNode;
        this.config = config;
        this.parts = parts;
        this.closing = closing;
        this.runtime =
                new ProcessRuntime<>(Role.SERVER, config.process(), this::openDirectory, clock, wallClock, closing);
        this.directory = runtime.directory();
        this.maps = runtime.maps();
        this.meters = metrics().registry();
        this.requests = new FrontendMetrics(meters);
        ServerIdentity identity = directory.identity();
        directory.checkLabel(identity.label(), config.label());
        this.cluster = identity.cluster() == null ? ByteString.EMPTY : IdMessages.toBytes(identity.cluster());
        ProcessAddresses former = identity.addresses();
        Ports ports = config.process().ports().keeping(config.advertiseHost(), former);
        boolean hasMoved = runtime.checkAddress(
                ports.advertising(config.advertisePort()),
                former,
                "Server " + identity.label(),
                identity.id().value());
        EventLoops loops = runtime.loops();
        EventLoop loop = loops.next();
        // Separate from the clients, so that their load does not delay heartbeats.
        EventLoops peerLoops = closing.add(EventLoops.start(1, "server-peers"));
        this.clientListener = runtime.listenForClients(ports.client(), CLIENT_MESSAGE_BYTES_MAX);
        this.listeningSinceNanos = clock.nanos();
        Listener peerListener = runtime.listenForPeers(ports.peer(), Limits.MAX_FRAME_BYTES, peerLoops);
        this.writeBuffers = new WriteBufferBudget(config::writeBufferBytes);
        this.disk =
                DiskWatch.start(new DataDirectorySpace(directory.path()), config.disk(), writeBuffers::unflushedBytes);
        this.readCache = config.cache().create();
        this.host = startReplicas(identity, ports.raft());
        this.addresses = new Ports(clientListener.port(), peerListener.port(), host.port())
                .advertising(config.advertisePort())
                .on(config.advertiseHost());
        PeerAddresses peerAddresses = new PeerAddresses(
                identity.id(), addresses, hasMoved, host.node().addresses());
        maps.addListener(() -> maps.current().ifPresent(peerAddresses::update));
        GrpcPeerConfirmations peers = closing.add(new GrpcPeerConfirmations(loops, loop, peerAddresses));
        TermBarrier first = new TermBarrier(() -> cluster, identity.id(), loop, peers, clock, config.barrier(), meters);
        ReadBarrier barrier = Barriers.onAllLoops(first, loop, loops, peerAddresses, closing);
        PeerContactTimes contacts =
                Probing.begin(config.probes(), identity.id(), () -> cluster, maps, peers, loop, clock);
        servePeers(peerListener, peerLoops, contacts);
        startStreams(loops, peerLoops.next(), peerAddresses);

        ScheduledThreadPoolExecutor timer = Threads.timer("server-timer");
        closing.add(() -> Threads.end(timer));
        new DirectoryWatch(directory.path()).start(timer, this::fail);
        ChannelCache channels = runtime.memberChannels(CHANNELS_MAX);
        ProvenFreshness freshness =
                new ProvenFreshness(host, barrier, new GrpcLeaderRevisionClient(maps, channels), clock);
        Threads.repeat(timer, freshness::tick, config.freshnessMillis());
        this.kv = newKv(loops, barrier, freshness, timer);
        this.agent = newAgent(loops, random.nextLong(), contacts);
        closing.add(this::stopServing);
        this.clusterService = closing.add(new ServerClusterService(maps, this::identity, loop, agent, channels));
        this.gateway = openGateway(contacts);
        startUpkeep(loops);
        maps.addListener(kv::ringEpochChanged);
        kv.setState(ServingState.SERVING);
        this.services = clientServices(loops, channels, timer);
        if (!isNode) {
            serveClients(null);
        }
        agent.start();
    }

    private List<ServerServiceDefinition> clientServices(
            EventLoops loops, ChannelCache channels, ScheduledThreadPoolExecutor timer) {
        return List.of(
                kv.bind(),
                runtime.health().bindService(loops),
                clusterService.bindService(),
                new AdminRelay(agent, channels).bindService(),
                new LossService(host.lossReports(), timer).bindService(),
                agent.discovery().bindService(),
                startCompaction(timer).bindService());
    }

    /** Serves the client port, together with the manager of this node or without one. */
    public void serveClients(@Nullable HostedManager hosted) {
        manager = hosted;
        clusterService.useOwnManager(hosted == null ? null : hosted.status());
        clientListener.serve(access().guard(
                        Stream.concat(services.stream(), hosted == null ? Stream.empty() : hosted.services().stream())
                                .toArray(ServerServiceDefinition[]::new)));
    }

    /** What this server shares with the manager of its node. */
    public NodeHost asHost() {
        return new NodeHost(
                runtime,
                clientListener,
                addresses.client(),
                listeningSinceNanos,
                gateway,
                host.lossReports(),
                agent.discovery(),
                () -> clusterId() != null,
                this::serveClients);
    }

    /**
     * Starts a server. Returns once its ports are open; it joins the cluster in the background.
     *
     * @throws RingKvException with a code that says what is wrong: PORT_IN_USE, DATA_DIRECTORY_LOCKED,
     *     DATA_DIRECTORY_FOREIGN, DATA_DIRECTORY_UNREADABLE, ADDRESS_CHANGED
     */
    public static ServerProcess start(ServerConfig config) {
        return start(config, ServerParts.STANDARD);
    }

    /** Starts a server whose components are wrapped by {@code parts}. */
    public static ServerProcess start(ServerConfig config, ServerParts parts) {
        return start(config, parts, false);
    }

    /** Starts the server of a node. Its client port answers {@code STARTING} until {@link #serveClients} is called. */
    public static ServerProcess startInNode(ServerConfig config, ServerParts parts) {
        return start(config, parts, true);
    }

    private static ServerProcess start(ServerConfig config, ServerParts parts, boolean isNode) {
        ServerFormatCheck.run(config.dataDirectory());
        return ProcessRuntime.start(Role.SERVER, closing -> {
            ServerProcess process = new ServerProcess(config, parts, isNode, closing);
            process.runtime.health().setRunning(true);
            LOG.info(
                    "event=server-started server={} client={} peer={} raft={} data={}",
                    process.id(),
                    process.addresses.client(),
                    process.addresses.peer(),
                    process.addresses.raft(),
                    process.directory.path());
            return process;
        });
    }

    private DataDirectory<ServerIdentity> openDirectory(CloseStack stack) {
        return stack.add(DataDirectory.open(
                config.dataDirectory(), new ServerIdentityFormat(), () -> ServerIdentity.fresh(newServerId(random))));
    }

    private static ServerId newServerId(SecureRandom random) {
        long value = random.nextLong();
        return value == 0 ? newServerId(random) : new ServerId(value);
    }

    private RatisReplicaHost startReplicas(ServerIdentity identity, int raftPort) {
        ThreadPoolExecutor background = Threads.pool(3, "store");
        closing.add(() -> Threads.end(background));
        ThreadPoolExecutor prefetch = Threads.elasticPool(PrefetchingSource.PARALLEL_READS, "prefetch");
        closing.add(() -> Threads.end(prefetch));
        ChannelCache repairChannels = runtime.memberChannels(CHANNELS_MAX);
        ShardEngines engines = parts.engines(new ReplicaEngines.Services(
                new MapDbStoreProvider(
                        MapDbOptions.DEFAULTS, new IndexCache(config.memory().tableIndexBytes())),
                background,
                new SnapshotPermit(disk, MapDbOptions.DEFAULTS.reserveBytes()),
                writeBuffers,
                config.engine(),
                readCache,
                prefetch));
        return closing.add(RatisReplicaHost.start(
                new ReplicaHostConfig(
                        identity.id(),
                        directory.path(),
                        identity.cluster() != null,
                        config.listenHost(),
                        raftPort,
                        config.electionTimeoutMinMillis(),
                        config.electionTimeoutMaxMillis(),
                        config.freeSpaceMinBytes(),
                        config.memory(),
                        config.snapshots(),
                        config.snapshotBytesPerSecond(),
                        REPLICA_TICK_MILLIS,
                        engines,
                        clock,
                        wallClock,
                        config.bootIds(),
                        directory::requireLevel,
                        (reason, cause) -> fail(
                                new RingKvException(ErrorCode.DISK_FAILED, "This server must stop: " + reason, cause)),
                        runtime.tls().raft(),
                        group -> new GrpcRepairPeers(group, identity.id(), maps, repairChannels)),
                meters,
                parts.diskSteps()));
    }

    /** Upkeep has its own client and thread, so that the gateway's users cannot delay it. */
    private void startUpkeep(EventLoops loops) {
        EventLoops loop = closing.add(EventLoops.start(1, "upkeep-client", loops.connections()));
        MemberClient client = memberClient("upkeep", loop);
        closing.add(new ShardUpkeep(
                host,
                new ShardLogEntries(id(), wallClock),
                disk,
                this::shardMap,
                () -> parts.calls(ShardCalls.of(client.get())),
                kv.locks(),
                access()::policy));
    }

    private MemberClient memberClient(String name, EventLoops loops) {
        HostPort own = HostPort.parse(addresses.client());
        return closing.add(new MemberClient(
                name, own, runtime.forMemberClient(loops, own), config.memory().heapBytes(), access()));
    }

    private MaintenanceService startCompaction(ScheduledThreadPoolExecutor timer) {
        Threads.repeat(
                timer,
                new DamagedFilesSweep(new ReplicaPaths(directory.path()), host.ledger(), id(), maps),
                Compactor.CHECK_MILLIS);
        Compactor compactor = Compactor.start(
                host,
                new ReplicaPaths(directory.path()),
                new ShardLogEntries(id(), wallClock),
                clock,
                Compactor.CHECK_MILLIS);
        return new MaintenanceService(id(), closing.add(compactor));
    }

    private void servePeers(Listener listener, EventLoops peerLoops, PeerContactTimes contacts) {
        TermConfirmationService terms =
                new TermConfirmationService(() -> cluster, id(), host::replica, contacts::asked);
        listener.serve(
                closing.add(new ManagerRecoveryService(this::identity, host, host.ledger(), maps, access()))
                        .bindService(),
                closing.add(new RepairService(() -> cluster, host, new ReplicaPaths(directory.path())))
                        .bindService(),
                terms.bindService(),
                terms.streaming().bindService(),
                host.node().replicationService(peerLoops.group()));
    }

    private void startStreams(EventLoops connections, EventLoop loop, PeerAddresses peerAddresses) {
        host.node()
                .replicator()
                .start(
                        loop,
                        member -> peerAddresses.openStream(
                                new ServerId(member), address -> Channels.open(address, connections, loop)));
    }

    private KvService newKv(
            EventLoops loops, ReadBarrier barrier, Freshness freshness, ScheduledThreadPoolExecutor timer) {
        // The frontend bounds the tasks.
        ExecutorService reads = Executors.newCachedThreadPool(Threads.named("server-reads"));
        closing.add(() -> Threads.end(reads));
        DelayTimer delays = (delayNanos, task) -> {
            var unused = timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        };
        ShardBatchers batchers = new ShardBatchers(
                config.batch(),
                new LogEntryWriter(id(), wallClock),
                clock,
                new GroupCommit(
                        config.batch(),
                        clock,
                        delays,
                        task -> EventLoops.running(loops.group()).execute(task)),
                new BatchMetrics(meters));
        closing.add(batchers::close);
        KvService service = KvService.of(new KvService.Parts(
                loops.group(),
                parts.replicas(host),
                batchers,
                parts.barrier(barrier),
                ReadThreads.forCores(Runtime.getRuntime().availableProcessors(), reads, delays),
                freshness,
                () -> maps.current().orElse(null),
                this::clusterId,
                id(),
                "ringkv " + BuildVersion.withCommit(),
                config.frontend(),
                config.memory(),
                requests,
                clock,
                disk,
                memberClient("lease-check", loops)::get));
        Threads.repeat(timer, disk::sample, DISK_CHECK_MILLIS);
        // A server without replicas learns the feature level only from the shard map.
        Threads.repeat(
                timer,
                () -> maps.current().ifPresent(map -> directory.requireLevel(map.activeLevel())),
                DISK_CHECK_MILLIS);
        Threads.repeat(timer, service::tick, config.frontend().heartbeatMillis());
        Threads.repeat(timer, service::sweep, config.frontend().sweepMillis());
        return service;
    }

    private ManagerAgent newAgent(EventLoops loops, long bootId, PeerContactTimes contacts) {
        ClusterId joined = directory.identity().cluster();
        return closing.add(new ManagerAgent(
                config.agent(),
                new AgentIdentity(record(), joined, bootId, BuildVersion.withCommit(), LogFormat.HIGHEST_LEVEL, isNode),
                parts.instructed(host, maps::current),
                new ServerVitals(
                        disk, new ProcessHeap(config.memory(), host, writeBuffers), clock, wallClock, this::activity),
                maps,
                shardMapFile(),
                contacts::reports,
                loops,
                clock,
                new Membership()));
    }

    private Gateway openGateway(PeerContactTimes contacts) throws IOException {
        ServerHealth.addChecks(runtime.health(), id(), maps, host, disk, contacts);
        if (isNode) {
            runtime.health().addReadiness("joined", () -> clusterId() != null);
        }
        metrics().addSource(this::sample);
        List<String> neighbours =
                shardMapFile().read().map(Gateway::clientAddresses).orElse(List.of());
        return runtime.openGateway(id().toString(), this::label, addresses, neighbours, this::openEtcdPorts);
    }

    private void openEtcdPorts(Gateway opening) {
        if (!config.etcd().ports().isEmpty()) {
            SortedSpool.Disk temporary = new SortedSpool.Disk(directory.path(), disk::hasRoomFor);
            LatencyHistogram fsyncs = host.node().metrics().fsyncs();
            closing.add(new EtcdPorts(opening, access(), this::record, meters, wallClock, random, temporary, fsyncs))
                    .open(config.etcd());
        }
    }

    private ShardMapFile shardMapFile() {
        return new ShardMapFile(directory.path().resolve("shard-map"));
    }

    private io.ringkv.rpc.ServerRecord record() {
        return io.ringkv.rpc.ServerRecord.newBuilder()
                .setServerId(id().value())
                .setLabel(label())
                .setClientAddress(addresses.client())
                .setPeerAddress(addresses.peer())
                .setRaftAddress(addresses.raft())
                .setZone(config.zone())
                .build();
    }

    private ProcessIdentity identity() {
        ProcessIdentity ofManager = managerIdentity();
        return runtime.waiting()
                .addTo(ofManager.toBuilder()
                        .setClusterId(cluster.isEmpty() ? ofManager.getClusterId() : cluster)
                        .setServer(record())
                        .setVersion(BuildVersion.withCommit())
                        .setUptimeMillis((clock.nanos() - startedNanos) / NANOS_PER_MILLI));
    }

    private ProcessIdentity managerIdentity() {
        HostedManager hosted = manager;
        return hosted == null
                ? ProcessIdentity.getDefaultInstance()
                : hosted.identity().get();
    }

    private Vitals.Builder activity() {
        Traffic.Builder traffic = requests.traffic().setUptimeMillis((clock.nanos() - startedNanos) / NANOS_PER_MILLI);
        Arrays.stream(host.node().metrics().fsyncs().counts()).forEach(traffic::addFsyncs);
        return Vitals.newBuilder()
                .setTraffic(traffic.setCacheHits(readCache.hits()).setCacheMisses(readCache.misses()))
                .putAllTableFill(kv.tableFill())
                .putAllRefusedCommands(gateway.refusedCommands().recent())
                .addAllConflictingClusters(runtime.conflictingClusters())
                .setCores(Runtime.getRuntime().availableProcessors())
                .setTls(runtime.tls().status())
                .putAllEtcdAddresses(Maps.filterKeys(gateway.addresses(), name -> name.startsWith("etcd")))
                .setHttpAddress(gateway.addresses().getOrDefault("http", ""));
    }

    private void sample(Samples samples) {
        HostedManager hosted = manager;
        if (hosted != null) {
            hosted.metrics().accept(samples);
        }
        samples.process(
                isNode ? "node" : "server",
                label(),
                disk.freeBytes(),
                disk.totalBytes(),
                host.losses().size() + managerIdentity().getLossesCount());
        requests.sample(samples);
        ServerMetrics.sample(samples, kv.tableFill());
        ServerMetrics.sample(samples, readCache);
        host.node().metrics().sample(samples);
        ServerMetrics.sample(
                samples, host.reports(), new ProcessHeap(config.memory(), host, writeBuffers).use(), disk.isReadOnly());
    }

    private void fail(RingKvException reason) {
        if (!failure().isDone()) {
            LOG.error("event=server-failed reason=\"{}\"", reason.getMessage());
        }
        failure().complete(reason);
    }

    /** This server's id. */
    public ServerId id() {
        return directory.identity().id();
    }

    /** The human-readable name; the configured one until the server is registered. */
    public String label() {
        String registered = directory.identity().label();
        return registered.isEmpty() ? config.label() : registered;
    }

    /** The advertised addresses. */
    public ProcessAddresses addresses() {
        return addresses;
    }

    /** The cluster it belongs to; null before it has joined one. */
    public @Nullable ClusterId clusterId() {
        ByteString bytes = cluster;
        return bytes.isEmpty() ? null : IdMessages.clusterId(bytes);
    }

    /** This server's current shard map; null until the first one arrives. */
    public @Nullable ShardMap shardMap() {
        return maps.current().orElse(null);
    }

    /** Its HTTP, JSON lines and Redis ports. */
    public Gateway gateway() {
        return gateway;
    }

    /** The access rules that it enforces. */
    public AccessControl access() {
        return runtime.access();
    }

    /** Its metrics. */
    public ProcessMetrics metrics() {
        return runtime.metrics();
    }

    /** Its replicas. */
    public RatisReplicaHost replicas() {
        return host;
    }

    /** Completes with the cause if this server hits a fatal error; the process should then exit. */
    public CompletableFuture<RingKvException> failure() {
        return runtime.failure();
    }

    /**
     * Shuts down gracefully: transfers leaderships first, so that clients are not disrupted, then finishes the admitted
     * requests.
     */
    @Override
    public void close() {
        announceStop();
        host.handLeadershipAway(config.stopTimeoutMillis());
        drain();
        closeQuickly();
    }

    /** Tells load balancers and the manager that this server is about to stop. */
    public void announceStop() {
        runtime.health().setRunning(false);
        agent.announceStop(ANNOUNCE_MILLIS);
    }

    /** Stops admitting requests, and waits briefly for the admitted ones to be answered. */
    private void drain() {
        kv.setState(ServingState.STOPPING);
        long deadline = clock.nanos() + DRAIN_MILLIS * NANOS_PER_MILLI;
        while (kv.unansweredBytes() > 0 && deadline - clock.nanos() > 0) {
            LockSupport.parkNanos(NANOS_PER_MILLI);
        }
    }

    /** Shuts down cleanly but without transferring leaderships. Use it when the whole cluster is stopping. */
    public void closeQuickly() {
        closing.close();
        LOG.info("event=server-stopped server={}", id());
    }

    /** Stops as if the process had been killed. For tests and fault drills in one process. */
    public void closeAbruptly() {
        host.closeAbruptly();
        closing.close();
        LOG.info("event=server-killed server={}", id());
    }

    private void stopServing() {
        kv.setState(ServingState.STOPPING);
        kv.closeStreams();
    }

    /** Stores the cluster membership that the manager reports for this server. */
    private final class Membership implements AgentListener {
        @Override
        public void joined(ClusterId joined, ServerRecord server) {
            ServerIdentity identity = directory.identity();
            ServerIdentity newer = identity.joined(joined, server.label(), addresses);
            if (!newer.equals(identity)) {
                directory.store(newer);
                LOG.info("event=server-joined server={} label={} cluster={}", id(), server.label(), joined);
            }
            cluster = IdMessages.toBytes(joined);
        }

        @Override
        public long accessVersion() {
            return access().storedVersion();
        }

        @Override
        public boolean onAccessRules(AccessRules rules) {
            access().enforce(rules);
            access().confirm();
            return access().store();
        }

        @Override
        public void waits(@Nullable RingKvException reason) {
            runtime.waiting().toJoin(reason);
        }

        @Override
        public void refused(RingKvException reason) {
            fail(reason);
        }
    }
}

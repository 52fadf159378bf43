package io.ringkv.server.main;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.grpc.ServerServiceDefinition;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import io.ringkv.admission.Admission;
import io.ringkv.admission.EventLoopLag;
import io.ringkv.auth.AccessControl;
import io.ringkv.auth.MemberClient;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.etcd.EtcdPorts;
import io.ringkv.gateway.Gateway;
import io.ringkv.jvm.Warmth;
import io.ringkv.member.HostedManager;
import io.ringkv.member.LossService;
import io.ringkv.member.NodeHost;
import io.ringkv.member.ProcessRuntime;
import io.ringkv.member.ProcessRuntime.Role;
import io.ringkv.member.StartState;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.metrics.ProcessMetrics;
import io.ringkv.metrics.Samples;
import io.ringkv.process.CloseStack;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.DirectoryWatch;
import io.ringkv.process.Ports;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.process.rpc.Listener;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.Readiness;
import io.ringkv.rpc.Traffic;
import io.ringkv.rpc.Vitals;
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
import io.ringkv.server.frontend.FrontendMetrics;
import io.ringkv.server.frontend.ServingState;
import io.ringkv.server.frontend.read.ProvenFreshness;
import io.ringkv.server.frontend.read.ReadThreads;
import io.ringkv.server.frontend.service.KvService;
import io.ringkv.server.identity.ServerIdentity;
import io.ringkv.server.identity.ServerIdentityFormat;
import io.ringkv.server.probe.PeerContactTimes;
import io.ringkv.server.repair.RepairService;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.replica.host.RatisReplicaHost;
import io.ringkv.server.upkeep.ShardUpkeep;
import io.ringkv.shardlog.LogFormat;
import io.ringkv.store.disk.DiskSpace;
import io.ringkv.store.disk.DiskWatch;
import io.ringkv.support.build.BuildVersion;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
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
    private static final long ANNOUNCE_MILLIS = 500;
    private static final int ABANDONED_DELETIONS_MILLIS = 5_000;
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
    private final InstantSource wallClock;
    private final long startedNanos = clock.nanos();
    private final MeterRegistry meters;
    private final FrontendMetrics requests;
    private final Admission admission;
    private final CloseStack closing;
    private final ShardMapPublisher maps;
    private final DataDirectory<ServerIdentity> directory;
    private final ProcessAddresses addresses;
    private final RatisReplicaHost host;
    private final DiskWatch disk;
    private final ServerStorage storage;
    private final KvService kv;
    private final ManagerAgent agent;
    private final Gateway gateway;
    private final StartupGate startup;
    private final ReadinessLatch readiness;
    private final ProcessRuntime<ServerIdentity> runtime;

    private final Listener clientListener;
    private final long listeningSinceNanos;
    private final ServerClusterService clusterService;
    private final List<ServerServiceDefinition> services;
    private volatile @Nullable HostedManager manager;
    private volatile ByteString cluster;
    private final AtomicBoolean isStopAnnounced = new AtomicBoolean();

    private ServerProcess(ServerConfig config, ServerParts parts, CloseStack closing) throws IOException {

        this.config = config;
        this.parts = parts;
        this.wallClock = parts.wallClock();
        this.closing = closing;
        this.runtime =
                new ProcessRuntime<>(Role.SERVER, config.process(), this::openDirectory, clock, wallClock, closing);
        this.directory = runtime.directory();
        this.maps = runtime.maps();
        this.meters = metrics().registry();
        this.requests = new FrontendMetrics(meters, config.frontend().slowRequest());
        this.admission = newAdmission();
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
        this.storage =
                new ServerStorage(config, parts, runtime, ports.raft(), admission.pressure(), this::fail, closing);
        this.disk = storage.disk();
        this.host = storage.host();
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
                Probing.begin(config.probes(), identity.id(), () -> cluster, maps, peers, loop, clock, runtime.time());
        startStreams(loops, peerLoops.next(), peerAddresses, contacts);
        Scheduler.Lane diskWork = runtime.newLane();
        servePeers(peerListener, peerLoops, contacts, diskWork);
        new DirectoryWatch(directory.path()).start(diskWork, this::fail);
        ChannelCache channels = runtime.memberChannels(CHANNELS_MAX);
        ProvenFreshness freshness =
                new ProvenFreshness(host, barrier, new GrpcLeaderRevisionClient(maps, channels), clock);
        this.kv = newKv(loops, barrier, freshness, diskWork);
        this.readiness = new ReadinessLatch(identity.id(), maps::current, clock);
        this.agent = newAgent(loops, random.nextLong(), contacts);
        closing.add(this::stopServing);
        this.clusterService = closing.add(new ServerClusterService(maps, this::identity, loop, agent, channels));
        this.gateway = openGateway(contacts);
        startUpkeep(loops);
        maps.addListener(kv::ringEpochChanged);
        kv.setState(ServingState.SERVING);
        this.services = clientServices(loops, channels, diskWork);
        if (!config.isNode()) {
            serveClients(null);
        }
        this.startup = new StartupGate(host, maps, gateway.heldPorts(), clock, config.startTimeoutMillis());
        runtime.health().addStartup("caught-up", startup::isOpen);
        startup.start(runtime.newLane(), this::fail);
        agent.start();
    }

    private Admission newAdmission() {
        var pressure = EventLoopLag.of(runtime.loops().group(), clock);
        return new Admission(config.etcd().hasFairShares(), config.frontend().slowRequest(), clock, pressure);
    }

    private List<ServerServiceDefinition> clientServices(
            EventLoops loops, ChannelCache channels, Scheduler.Lane diskWork) {
        return List.of(
                kv.bind(),
                runtime.health().bindService(loops),
                clusterService.bindService(),
                new AdminRelay(agent, channels).bindService(),
                new LossService(host.lossReports(), diskWork).bindService(),
                agent.discovery().bindService(),
                storage.startStaging().bindService(),
                storage.startCompaction(diskWork).bindService());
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
     * Starts a server. Returns once its ports are bound; it joins the cluster and passes its {@link StartupGate} in the
     * background.
     *
     * @throws RingKvException with a code that says what is wrong: PORT_IN_USE, DATA_DIRECTORY_LOCKED,
     *     DATA_DIRECTORY_FOREIGN, DATA_DIRECTORY_UNREADABLE, ADDRESS_CHANGED
     */
    public static ServerProcess start(ServerConfig config) {
        return start(config, ServerParts.STANDARD);
    }

    /**
     * Starts a server whose components are wrapped by {@code parts}. In a node, its client port answers
     * {@code STARTING} until {@link #serveClients} is called.
     */
    public static ServerProcess start(ServerConfig config, ServerParts parts) {
        ServerFormatCheck.run(config.dataDirectory());
        ServerFormatCheck.checkCluster(config);
        return ProcessRuntime.start(Role.SERVER, closing -> {
            ServerProcess process = new ServerProcess(config, parts, closing);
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

    /** Upkeep has its own client and lane, so that the gateway's users cannot delay it. */
    private void startUpkeep(EventLoops loops) {
        EventLoops loop = closing.add(EventLoops.start(1, "upkeep-client", loops.connections()));
        MemberClient client = memberClient("upkeep", loop);
        ShardUpkeep upkeep = new ShardUpkeep(
                host,
                new ShardLogEntries(id(), runtime.time()),
                disk,
                this::shardMap,
                () -> parts.calls(ShardCalls.of(client.get())),
                kv.locks(),
                access()::policy,
                runtime.newLane());
        host.onLeaderReady(upkeep::checkExpirySoon);
    }

    private MemberClient memberClient(String name, EventLoops loops) {
        HostPort own = HostPort.parse(addresses.client());
        return closing.add(new MemberClient(
                name, own, runtime.forMemberClient(loops, own), config.memory().heapBytes(), access()));
    }

    private void servePeers(
            Listener listener, EventLoops peerLoops, PeerContactTimes contacts, Scheduler.Lane diskWork) {
        RepairService repairs =
                closing.add(new RepairService(() -> cluster, id(), host, new ReplicaPaths(directory.path())));
        TermConfirmationService terms =
                new TermConfirmationService(() -> cluster, id(), host::replica, contacts::asked, wallClock);
        listener.serve(
                closing.add(new ManagerRecoveryService(this::identity, host, host.ledger(), maps, access()))
                        .bindService(),
                repairs.bindService(),
                terms.bindService(),
                terms.streaming().bindService(),
                host.node().replicationService(peerLoops.group()));
        diskWork.repeat(repairs::closeIdleCopies, Compactor.CHECK_MILLIS);
    }

    private void startStreams(
            EventLoops connections, EventLoop loop, PeerAddresses peerAddresses, PeerContactTimes contacts) {
        host.node().replicator().useUptimes(Probing.uptimes(id(), contacts));
        host.node()
                .replicator()
                .start(
                        loop,
                        member -> peerAddresses.openStream(
                                new ServerId(member), address -> Channels.open(address, connections, loop)));
    }

    private KvService newKv(EventLoops loops, ReadBarrier barrier, ProvenFreshness freshness, Scheduler.Lane diskWork) {
        // The frontend bounds the tasks.
        ExecutorService reads = Executors.newCachedThreadPool(Threads.named("server-reads"));
        closing.add(() -> Threads.end(reads));
        DelayTimer delays = runtime.scheduler()::runAfter;
        ShardBatchers batchers = new ShardBatchers(
                config.batch(),
                new LogEntryWriter(id(), runtime.time()),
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
                admission,
                memberClient("lease-check", loops)::get));
        diskWork.repeat(disk::sample, DISK_CHECK_MILLIS);
        diskWork.repeat(access()::auditAbandonedDeletions, ABANDONED_DELETIONS_MILLIS);
        // A server without replicas learns the feature level only from the shard map.
        diskWork.repeat(
                () -> maps.current().ifPresent(map -> directory.requireLevel(map.activeLevel())), DISK_CHECK_MILLIS);
        // In a lane of their own, so that a slow disk does not delay the heartbeats to clients.
        Scheduler.Lane ticks = runtime.newLane();
        ticks.repeat(freshness::tick, config.freshnessMillis());
        ticks.repeat(service::tick, config.frontend().heartbeatMillis());
        service.sweepIn(ticks);
        return service;
    }

    private ManagerAgent newAgent(EventLoops loops, long bootId, PeerContactTimes contacts) {
        ClusterId joined = directory.identity().cluster();
        return closing.add(new ManagerAgent(
                config.agent(),
                new AgentIdentity(
                        record(), joined, bootId, BuildVersion.withCommit(), LogFormat.HIGHEST_LEVEL, config.isNode()),
                parts.instructed(host, maps::current),
                new ServerVitals(disk, storage.heap(), clock, wallClock, this::activity),
                maps,
                shardMapFile(),
                contacts::reports,
                loops,
                runtime.scheduler().newLane(),
                clock,
                new Membership()));
    }

    private Gateway openGateway(PeerContactTimes contacts) throws IOException {
        ServerHealth.addChecks(runtime.health(), id(), maps, host, contacts, readiness);
        if (config.isNode()) {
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
            closing.add(new EtcdPorts(
                            opening,
                            access(),
                            this::record,
                            meters,
                            runtime.time(),
                            random,
                            temporary,
                            fsyncs,
                            admission))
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
        return storage.vitals()
                .setTraffic(storage.addTo(traffic))
                .setStarting(startup.isStarting())
                .setJvmUptimeMillis(Warmth.ownUptimeMillis())
                .putAllTableFill(kv.tableFill())
                .putAllSlowedKeyspaces(admission.slowed())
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
                config.isNode() ? "node" : "server",
                label(),
                disk.freeBytes(),
                disk.totalBytes(),
                host.losses().size() + managerIdentity().getLossesCount());
        requests.sample(samples);
        admission.sample(samples);
        samples.gauge(
                "ringkv_clock_offset_seconds",
                "How far this machine's clock is ahead of the majority's",
                runtime.time().aheadMillis() / 1e3);
        ServerMetrics.sample(samples, kv.tableFill());
        storage.sample(samples);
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

    /** How far its start has come. */
    public StartState startState() {
        return runtime.startState();
    }

    /** Its metrics. */
    public ProcessMetrics metrics() {
        return runtime.metrics();
    }

    /** Its disk, as of the last sample. */
    public DiskSpace disk() {
        return disk;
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
     * Shuts down gracefully: drains the gateway's clients, transfers the leaderships, and then finishes the admitted
     * requests.
     */
    @Override
    public void close() {
        drainGateway();
        host.handLeadershipAway(config.stopTimeoutMillis());
        drain();
        // If this node's manager led, its successor has not received the first announcement.
        agent.announceStop(ANNOUNCE_MILLIS);
        closeQuickly();
    }

    /**
     * The first step of a graceful shutdown. The gateway's requests need this server, so they end while it still
     * serves.
     */
    public void drainGateway() {
        announceStop();
        gateway.drain(config.stopTimeoutMillis());
    }

    /** Tells load balancers and the manager that this server is about to stop. */
    public void announceStop() {
        if (!isStopAnnounced.getAndSet(true)) {
            runtime.health().setRunning(false);
            agent.announceStop(ANNOUNCE_MILLIS);
        }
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
            readiness.heardManager();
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
        public long accessFingerprint() {
            return access().policy().fingerprint();
        }

        @Override
        public boolean onAccessDelta(AccessDelta delta) {
            access().follow(delta);
            return access().store();
        }

        @Override
        public boolean asksReadiness() {
            return readiness.asks();
        }

        @Override
        public void onReadiness(Readiness verdict) {
            readiness.answered(verdict);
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

package io.ringkv.manager.main;

import io.grpc.ServerServiceDefinition;
import io.ringkv.auth.AccessControl;
import io.ringkv.auth.rules.Policy;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.gateway.Gateway;
import io.ringkv.manager.bootstrap.Bootstrap;
import io.ringkv.manager.bootstrap.ClusterBeacon;
import io.ringkv.manager.bootstrap.FirstUsers;
import io.ringkv.manager.bootstrap.Formation;
import io.ringkv.manager.bootstrap.FormationSettings;
import io.ringkv.manager.bootstrap.JoinPreparation;
import io.ringkv.manager.bootstrap.Membership;
import io.ringkv.manager.control.ControlSettings;
import io.ringkv.manager.control.Leadership;
import io.ringkv.manager.control.loop.ManagerControl;
import io.ringkv.manager.identity.AdvertisedAddresses;
import io.ringkv.manager.identity.KnownAddresses;
import io.ringkv.manager.identity.ManagerIdentity;
import io.ringkv.manager.identity.ManagerIdentityFormat;
import io.ringkv.manager.identity.Quarantine;
import io.ringkv.manager.identity.RunMarker;
import io.ringkv.manager.membership.AddressController;
import io.ringkv.manager.membership.ManagerHeartbeatSender;
import io.ringkv.manager.membership.MemberCalls;
import io.ringkv.manager.membership.MemberControl;
import io.ringkv.manager.membership.roster.GroupObservation;
import io.ringkv.manager.raft.ManagerRaft;
import io.ringkv.manager.service.AccessDeltas;
import io.ringkv.manager.service.AccessDistribution;
import io.ringkv.manager.service.AdminService;
import io.ringkv.manager.service.ClusterService;
import io.ringkv.manager.service.CoordinationService;
import io.ringkv.manager.service.ManagerService;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.member.HostedManager;
import io.ringkv.member.LossReports;
import io.ringkv.member.LossService;
import io.ringkv.member.NodeHost;
import io.ringkv.member.ProcessRuntime;
import io.ringkv.member.ProcessRuntime.Role;
import io.ringkv.member.StartState;
import io.ringkv.metrics.ProcessMetrics;
import io.ringkv.metrics.Samples;
import io.ringkv.process.CloseStack;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.DirectoryWatch;
import io.ringkv.process.HostName;
import io.ringkv.process.Ports;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.process.address.ManagerAddressBook;
import io.ringkv.process.address.ManagerDiscovery;
import io.ringkv.process.rpc.Listener;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.raft.node.RatisSettings;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running manager: wires together the data directory, Raft, the control loops and the gRPC services. Several may run
 * in one JVM.
 *
 * <p>Threading: made and closed by one thread at a time; the rest may be called by any.
 */
public final class ManagerProcess implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ManagerProcess.class);
    private static final int CHANNELS_MAX = 128;
    private static final int BOOTSTRAP_QUEUE = 16;
    private static final int ANSWER_QUEUE = 16;
    private static final long RAFT_TICK_MILLIS = 1_000;
    private static final long STORE_RULES_MILLIS = 250;
    static final String LOG_DIRECTORY = "raft";

    private final AccessDeltas accessDeltas = new AccessDeltas();
    private final InstantSource wallClock;
    private final ManagerConfig config;
    private final ManagerSelfDescription selfDescription;
    private final CloseStack closing;
    private final ShardMapPublisher maps;
    private final CompletableFuture<Void> created = new CompletableFuture<>();
    private final CompletableFuture<Void> gone = new CompletableFuture<>();
    private final DataDirectory<ManagerIdentity> directory;
    private final LossReports losses;
    private final Scheduler.Lane diskWork;
    private final EventLoops loops;
    private final ManagerRaft raft;
    private final ManagerControl control;
    private final MemberControl members;
    private final ChannelCache channels;
    private final ScheduledExecutorService controlThread;
    private final ManagerAddressBook book = new ManagerAddressBook();
    private final Gateway gateway;

    private final ProcessRuntime<ManagerIdentity> runtime;
    private final boolean hasMoved;
    private final @Nullable Node node;
    private volatile boolean stopsCleanly;
    private volatile @Nullable ManagerRecord address;

    private record Node(NodeHost host, FormationSettings formation) {}

    private ManagerProcess(
            ManagerConfig config, @Nullable Node node, NanoClock clock, InstantSource wallClock, CloseStack closing)
            throws IOException {
        this.wallClock = wallClock;
        this.config = config;
        this.closing = closing;
        this.node = node;
        this.runtime = node != null
                ? new ProcessRuntime<>(node.host().runtime(), config.process(), this::openDirectory, closing)
                : new ProcessRuntime<>(Role.MANAGER, config.process(), this::openDirectory, clock, wallClock, closing);
        this.directory = runtime.directory();
        this.maps = runtime.maps();
        this.loops = runtime.loops();
        this.losses = LossReports.open(directory.path());
        this.selfDescription = new ManagerSelfDescription(directory, config.label(), this::self, losses, clock);
        ManagerRecord known = directory.identity().record();
        if (directory.identity().bootstrapRecord() != null) {
            directory.checkLabel(known == null ? "" : known.label(), config.label());
        }
        ProcessAddresses former = known == null ? null : AdvertisedAddresses.read(directory.path(), known);
        Ports ports = config.ports().keeping(config.advertiseHost(), former);
        String who = "Manager " + (known == null ? config.label() : known.label());
        this.hasMoved = runtime.checkAddress(
                ports, former, who, directory.identity().id().value());
        RunMarker marker = RunMarker.read(directory.path(), config.bootIds().bootId());
        this.raft = ManagerRaft.start(
                directory.identity().id(), ratis(ports.raft()), runtime.scheduler(), clock, new Events());
        closing.add(() -> closeLog(marker));
        // Closed after the control thread has ended, because its periodic tasks open connections.
        this.channels = runtime.memberChannels(CHANNELS_MAX);
        this.controlThread = Threads.timer("manager-control");
        closing.add(() -> Threads.end(controlThread));
        this.control = new ManagerControl(
                directory.identity().id(),
                ControlSettings.of(config.liveness(), config.operations()),
                raft,
                this::isComplete,
                maps,
                book,
                () -> new GroupId(UUID.randomUUID()),
                wallClock,
                clock,
                controlThread);
        this.members = new MemberControl(
                directory.identity().id(),
                config.members(),
                raft,
                raft.members(),
                new MemberCalls(channels),
                control::isActing,
                control::isIsolated,
                wallClock,
                clock,
                controlThread);
        Membership membership =
                new Membership(directory, raft, marker, control::setBootstrapRecord, () -> gone.complete(null));
        this.diskWork = runtime.newLane();
        watchForRestores(membership);
        Runnable serveClients = openPorts(ports, membership, clock);
        control.start();
        Threads.repeat(controlThread, members::tick, MemberControl.TICK_MILLIS);
        Threads.repeat(controlThread, raft::tick, RAFT_TICK_MILLIS);
        membership.resume();
        serveClients.run();
        this.gateway = node == null ? openGateway() : node.host().gateway();
        if (node == null) {
            gateway.heldPorts().open();
        }
        addFirstUsers();
    }

    private void addFirstUsers() {
        if (config.tls().addsFirstUsers()) {
            new FirstUsers(config.tls(), raft, gateway::client).start(runtime.newLane());
        }
    }

    /**
     * Starts a manager with the system clocks. Returns once its ports are open; the group may not have a leader yet.
     *
     * @throws RingKvException with a code that says what is wrong: {@code PORT_IN_USE}, {@code DATA_DIRECTORY_LOCKED},
     *     {@code DATA_DIRECTORY_FOREIGN}, {@code DATA_DIRECTORY_UNREADABLE}, {@code ADDRESS_CHANGED}
     */
    public static ManagerProcess start(ManagerConfig config) {
        return start(config, NanoClock.system(), InstantSource.system());
    }

    /**
     * The same with the given clocks.
     *
     * @param clock measures
     * @param wallClock time of day, for the log and the records of deleted keyspaces
     */
    public static ManagerProcess start(ManagerConfig config, NanoClock clock, InstantSource wallClock) {
        return start(config, null, clock, wallClock);
    }

    /** Starts the manager of a node. It answers on its server's client port, and opens no gateway. */
    public static ManagerProcess startInNode(ManagerConfig config, NodeHost host, FormationSettings formation) {
        return start(config, new Node(host, formation), NanoClock.system(), InstantSource.system());
    }

    private static ManagerProcess start(
            ManagerConfig config, @Nullable Node node, NanoClock clock, InstantSource wallClock) {
        ManagerFormatCheck.run(config.dataDirectory());
        if (node == null) {
            ManagerFormatCheck.checkCluster(config);
        }
        return ProcessRuntime.start(Role.MANAGER, closing -> {
            ManagerProcess process = new ManagerProcess(config, node, clock, wallClock, closing);
            process.runtime.health().setRunning(true);
            ManagerRecord self = process.self();
            LOG.info(
                    "event=manager-started manager={} client={} peer={} raft={} data={}",
                    self.id(),
                    self.clientAddress(),
                    self.peerAddress(),
                    self.raftAddress(),
                    process.directory.path());
            return process;
        });
    }

    private DataDirectory<ManagerIdentity> openDirectory(CloseStack stack) throws IOException {
        SecureRandom random = new SecureRandom();
        DataDirectory<ManagerIdentity> opened = stack.add(DataDirectory.open(
                config.dataDirectory(),
                new ManagerIdentityFormat(),
                () -> ManagerIdentity.fresh(newManagerId(random))));
        Quarantine.begin(opened, opened.resolve(LOG_DIRECTORY), () -> newManagerId(random));
        return opened;
    }

    private static ManagerId newManagerId(SecureRandom random) {
        long value = random.nextLong();
        return value == 0 ? newManagerId(random) : new ManagerId(value);
    }

    private boolean isComplete(ManagerId member) {
        GroupObservation seen = raft.members().observation();
        return seen != null && seen.isComplete(member, config.members());
    }

    /** If the log cannot be closed cleanly, the marker stays. */
    private void closeLog(RunMarker marker) throws IOException {
        raft.close();
        if (stopsCleanly) {
            marker.end();
        }
    }

    /**
     * Fails if the data directory is lost. A member whose leader lacks committed entries leaves like a replaced one:
     * its log is quarantined, and it returns as a standby.
     */
    private void watchForRestores(Membership membership) throws IOException {
        diskWork.repeat(access()::store, STORE_RULES_MILLIS);
        new DirectoryWatch(directory.path()).start(diskWork, failure()::complete);
        var unused = raft.conflict()
                .thenAcceptAsync(
                        conflict -> {
                            losses.record(
                                    LossReports.MANAGERS,
                                    conflict,
                                    directory.identity().id().toString());
                            try {
                                membership.markRemoved();
                                gone.complete(null);
                            } catch (RingKvException e) {
                                failure().complete(e);
                            }
                        },
                        diskWork);
    }

    private RatisSettings ratis(int port) {
        return RatisSettings.defaults(
                        directory.resolve(LOG_DIRECTORY), directory.resolve("removed"), config.listenHost(), port)
                .withElectionTimeoutMillis(config.electionTimeoutMinMillis(), config.electionTimeoutMaxMillis())
                .withFreeSpaceMinBytes(config.freeSpaceMinBytes())
                .withTls(runtime.raftTls());
    }

    /** The client port of a node may be mapped to another number. */
    private int advertisedPort(Listener client) {
        return config.ports().client() == 0 ? client.port() : config.ports().client();
    }

    /** Returns the step that makes the client port serve. */
    private Runnable openPorts(Ports ports, Membership membership, NanoClock clock) {
        ExecutorService worker = Threads.worker("manager-bootstrap", BOOTSTRAP_QUEUE);
        closing.add(() -> Threads.interrupt(worker));
        selfDescription.begin(controlThread, worker);
        Bootstrap bootstrap = newBootstrap(membership, channels, worker);
        Listener peer = runtime.listenForPeers(ports.peer(), Limits.MAX_CLUSTER_MESSAGE_BYTES, loops);
        Listener client = node != null
                ? node.host().clientPort()
                : runtime.listenForClients(ports.client(), Limits.MAX_FRAME_BYTES);
        address = new ManagerRecord(
                directory.identity().id(),
                config.label().isEmpty() ? "m" : config.label(),
                runtime.advertised(advertisedPort(client)),
                runtime.advertised(peer.port()),
                runtime.advertised(raft.port()));

        ClusterService cluster =
                closing.add(new ClusterService(control, members, maps, this::identity, loops.next(), channels));
        KnownAddresses addresses = KnownAddresses.read(directory.path());
        AccessDistribution rules =
                new AccessDistribution(control, raft::state, accessDeltas, runtime.tls()::status, wallClock);
        peer.serve(new CoordinationService(
                        control, members, new JoinPreparation(membership, addresses::write, worker), rules)
                .bindService());
        ManagerDiscovery discovery = discover(membership, addresses, worker);
        List<ServerServiceDefinition> services = new ArrayList<>(List.of(
                new ManagerService(bootstrap).bindService(),
                new LossService(
                                node == null
                                        ? List.of(losses)
                                        : List.of(losses, node.host().losses()),
                                diskWork)
                        .bindService(),
                discovery.bindService(),
                new AdminService(control, members, rules, startAnswerThread(), channels).bindService()));
        attend(membership, addresses, worker, advertisedPort(client));
        if (node == null) {
            services.addAll(List.of(cluster.bindService(), runtime.health().bindService(loops)));
            return () -> client.serve(access().guard(services.toArray(ServerServiceDefinition[]::new)));
        }
        NodeHost host = node.host();
        Formation formation =
                closing.add(new Formation(node.formation(), host, self().id(), membership, bootstrap, channels, clock));
        discovery.onRequest(request -> {
            formation.calledBy(ManagerDiscovery.addressesIn(request));
            host.discovery().receive(request);
        });
        ClusterBeacon beacon = new ClusterBeacon(host, config.join(), channels);
        Threads.repeat(controlThread, () -> beacon.tick(raft.state()), ClusterBeacon.TICK_MILLIS);
        return () -> {
            host.attach()
                    .accept(new HostedManager(
                            () -> formation.addTo(identity()), cluster::status, services, this::sampleCluster));
            formation.start();
        };
    }

    private ExecutorService startAnswerThread() {
        ThreadPoolExecutor answers = Threads.worker("manager-answers", ANSWER_QUEUE);
        answers.setRejectedExecutionHandler((task, full) -> {
            throw new RingKvException(
                    ErrorCode.OVERLOADED, ANSWER_QUEUE + " queries are already queued, which is the limit");
        });
        closing.add(() -> Threads.interrupt(answers));
        return answers;
    }

    private ManagerDiscovery discover(Membership membership, KnownAddresses addresses, ExecutorService worker) {
        AddressController controller = new AddressController(
                new AddressController.Parts(
                        directory,
                        this::self,
                        raft,
                        raft.addresses(),
                        control,
                        maps,
                        book,
                        addresses,
                        worker,
                        failure()::complete,
                        membership::supersede),
                hasMoved);
        ManagerDiscovery discovery =
                closing.add(new ManagerDiscovery(controller, book, config.join(), loops, controlThread));
        Threads.repeat(controlThread, () -> controller.tick(discovery), AddressController.TICK_MILLIS);
        return discovery;
    }

    private void attend(Membership membership, KnownAddresses addresses, ExecutorService worker, int clientPort) {
        ManagerHeartbeatSender sender = new ManagerHeartbeatListener(
                        directory,
                        raft,
                        control,
                        membership,
                        addresses,
                        maps,
                        access(),
                        worker,
                        node == null
                                ? () -> Optional.of(selfDescription.record())
                                : () -> selfDescription.recordInNode(maps.current()),
                        // A manager that was replaced still has the addresses from before its identity was reset.
                        (node == null && !config.join().isEmpty())
                                || !addresses.all().isEmpty(),
                        gone,
                        failure())
                .begin(
                        config.join(),
                        HostPort.parse(runtime.advertised(clientPort)),
                        new MemberCalls(channels),
                        controlThread);
        if (directory.identity().cluster() == null) {
            // The initial placement waits until every manager has reported its feature level.
            var unused = created.thenRunAsync(sender::tick, controlThread);
        }
    }

    private Gateway openGateway() throws IOException {
        // A standby is no member of the group, so it knows no leader.
        runtime.health()
                .addReadiness(
                        "leader",
                        () -> leadership().leader() != null
                                || maps.current()
                                        .filter(map -> map.manager(self().id()) == null)
                                        .isPresent());

        Succession succession = new Succession();
        Supplier<String> successionWait = () -> succession.waitsFor(
                self(), maps.current().map(ShardMap::managers).orElse(List.of()));
        runtime.health().addWait("replicated", successionWait);
        // It must see the predecessor even if no probe asks meanwhile.
        maps.addListener(() -> {
            var unused = successionWait.get();
        });
        metrics().addSource(this::sample);
        Runnable reportWait = () -> runtime.waiting()
                .toJoin(
                        maps.current().isPresent()
                                ? null
                                : ManagerWait.reason(
                                        self().clientAddress(), directory.identity(), config.join(), book.all()));
        reportWait.run();
        maps.addListener(reportWait);
        Threads.repeat(controlThread, reportWait, RAFT_TICK_MILLIS);
        List<String> neighbours =
                new ArrayList<>(KnownAddresses.read(directory.path()).all());
        BootstrapRecord first = directory.identity().bootstrapRecord();
        if (first != null) {
            neighbours.addAll(first.clientAddresses());
        }
        return runtime.openGateway(
                self().id().toString(), () -> self().label(), ProcessAddresses.of(self()), neighbours, opened -> {});
    }

    /**
     * This manager as others reach it; its label is a placeholder until the cluster exists, unless one is configured.
     */
    public ManagerRecord self() {
        ManagerRecord known = directory.identity().record();
        ManagerRecord own = address;
        if (own == null) {
            throw new RingKvException(ErrorCode.STARTING, "This manager is starting");
        }
        return known == null ? own : ProcessAddresses.of(own).applyTo(known);
    }

    /** Its HTTP, JSON lines and Redis ports. */
    public Gateway gateway() {
        return gateway;
    }

    private ProcessIdentity identity() {
        return runtime.waiting()
                .addTo(selfDescription.identity().toBuilder()
                        .setTls(runtime.tls().status())
                        .setHostName(node == null ? "" : HostName.of(node.host().clientAddress())));
    }

    private void sample(Samples samples) {
        ProcessIdentity own = selfDescription.identity();
        samples.process(
                "manager", self().label(), own.getDiskFreeBytes(), own.getDiskTotalBytes(), own.getLossesCount());
        raft.metrics().sample(samples);
        sampleCluster(samples);
    }

    private void sampleCluster(Samples samples) {
        ManagerMetrics.sample(samples, raft);
        if (isLeader()) {
            ClusterMetrics.sample(samples, control.status().thenCompose(members::complete));
        }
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

    /** The state of the cluster as far as this manager has applied its log. */
    public ClusterState state() {
        return raft.state();
    }

    /** Who leads the group, as this manager sees it. */
    public Leadership leadership() {
        return raft.leadership();
    }

    /** Whether this manager leads its group and has caught up. */
    public boolean isLeader() {
        return leadership().isLeader();
    }

    /** Completes with the reason if this manager can no longer do its part; the process should then end. */
    public CompletableFuture<RingKvException> failure() {
        return runtime.failure();
    }

    /**
     * Completes when this manager has learned that it is no longer a member, and written that down: the process should
     * close it and start it again in the same directory, where it then stands by under a new id.
     */
    public CompletableFuture<Void> gone() {
        return gone;
    }

    /** Stops gracefully: first transfers leadership to another member, with a timeout. */
    @Override
    public void close() {
        runtime.health().setRunning(false);
        raft.handLeadershipAway(config.stopTimeoutMillis());
        stopsCleanly = true;
        closeNow();
    }

    /** Stops immediately; the other members notice through their election timeout. */
    public void closeNow() {
        closing.close();
        LOG.info("event=manager-stopped manager={}", directory.identity().id());
    }

    /** Forwards Raft's notifications to the other components. */
    private final class Events implements ManagerRaft.Listener {

        @Override
        public void changed() {
            if (raft.state().exists()) {
                created.complete(null);
            }
            Policy rules = raft.state().access();
            accessDeltas.note(rules);
            // The rules of a node guard data, so they must not come from a log that is still being replayed.
            if ((node == null || isLeader()) && access().enforce(rules)) {
                access().confirm();
            }
            control.logChanged();
        }

        @Override
        public void requireLevel(int level) {
            directory.requireLevel(level);
        }

        @Override
        public void failed(RingKvException reason) {
            if (!directory.identity().isGone() && failure().complete(reason)) {
                LOG.error("event=manager-failed reason=\"{}\"", reason.getMessage());
            }
        }
    }

    private Bootstrap newBootstrap(Membership membership, ChannelCache channels, ExecutorService worker) {
        return new Bootstrap(
                membership,
                this::self,
                raft::state,
                control::leader,
                created,
                () -> new ClusterId(UUID.randomUUID()),
                () -> new GroupId(UUID.randomUUID()),
                () -> node == null
                        ? Optional.empty()
                        : node.host().runtime().maps().current().map(ShardMap::cluster),
                channels,
                worker);
    }
}

package io.ringkv.member;

import io.ringkv.auth.AccessControl;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.gateway.Gateway;
import io.ringkv.gateway.Health;
import io.ringkv.gateway.api.KeyspaceRoutes;
import io.ringkv.gateway.console.MetricsRoute;
import io.ringkv.gateway.console.WebConsole;
import io.ringkv.member.migration.OlderClusterCheck;
import io.ringkv.memory.PortMemory;
import io.ringkv.metrics.ProcessMetrics;
import io.ringkv.process.CloseStack;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.Ports;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.process.ProcessSettings;
import io.ringkv.process.RunFile;
import io.ringkv.process.address.FormerAddress;
import io.ringkv.process.rpc.Listener;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.process.tls.Exposure;
import io.ringkv.process.tls.ProcessTls;
import io.ringkv.raft.RaftTls;
import io.ringkv.rpc.ClusterSummary;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.support.time.MajorityClock;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What every server and manager needs: TLS, access control, listeners, health checks, metrics, the gateway with its
 * console, and the run file. It adds what it opens to its owner's {@link CloseStack}, so the order of calls decides the
 * order of closing.
 *
 * <p>Threading: the accessors may be called by any thread, the rest by the one that starts the process.
 *
 * @param <I> the identity in the data directory
 */
public final class ProcessRuntime<I> {

    /** The kind of process. */
    public enum Role {
        SERVER,
        MANAGER;

        String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** A step that opens resources and adds them to the stack. */
    public interface Startup<T> {
        T run(CloseStack closing) throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(ProcessRuntime.class);

    private final Role role;
    private final ProcessConfig config;
    private final CloseStack closing;
    private final Scheduler scheduler;
    private final ProcessTls tls;
    private final DataDirectory<I> directory;
    private final AccessControl access;
    private final EventLoops loops;
    private final ShardMapPublisher maps;
    private final MajorityClock time;
    private final PortMemory portMemory;
    private final Health health = new Health();
    private final ProcessMetrics metrics;
    private final CompletableFuture<RingKvException> failure = new CompletableFuture<>();
    private final WaitReason waiting;
    private @Nullable Listener clientListener;
    private volatile @Nullable ClusterIdWatch clusterIds;

    /** Checks the TLS settings before it opens the data directory. Opens no port yet. */
    public ProcessRuntime(
            Role role,
            ProcessConfig config,
            Startup<DataDirectory<I>> openDirectory,
            NanoClock clock,
            InstantSource wallClock,
            CloseStack closing)
            throws IOException {
        this.role = role;
        this.config = config;
        this.closing = closing;
        this.scheduler = closing.add(new Scheduler());
        this.maps = new ShardMapPublisher();
        this.time = new MajorityClock(wallClock, clock);
        this.portMemory = new PortMemory(config.memory().otherPortBytes());
        this.metrics = new ProcessMetrics();
        this.tls = ProcessTls.open(config.tls(), config.listenHost(), config.advertiseHost());
        tls.reloadIn(newLane());
        this.directory = openDirectory.run(closing);
        Exposure.record(config.tls(), directory.path());
        this.access = closing.add(new AccessControl(directory, role == Role.SERVER, clock, wallClock));
        if (config.tls().requiresAuthentication()) {
            access.requireAuthentication();
        }
        this.loops = tls.outgoing(closing.add(config.eventLoops().get()));
        this.waiting = new WaitReason(clock);
        health.explainWith(waiting::text);
        health.addLiveness("no-fatal-error", () -> !failure.isDone());
        OlderClusterCheck.whileRunning(newLane(), maps, loops, failure::complete);
    }

    /**
     * The runtime of a node's manager. It shares the scheduler, TLS, access control, the shard map and the metrics with
     * the server. It has its own event loops, so that clients cannot delay heartbeats.
     */
    public ProcessRuntime(
            ProcessRuntime<?> server, ProcessConfig config, Startup<DataDirectory<I>> openDirectory, CloseStack closing)
            throws IOException {
        this.role = Role.MANAGER;
        this.config = config;
        this.closing = closing;
        this.scheduler = server.scheduler;
        this.maps = server.maps;
        this.time = server.time;
        this.portMemory = server.portMemory;
        this.metrics = server.metrics;
        this.tls = server.tls;
        this.waiting = server.waiting;
        this.access = server.access;
        this.directory = openDirectory.run(closing);
        this.loops = tls.outgoing(closing.add(config.eventLoops().get()));
    }

    /** The time for wall-clock deadlines. A separate manager probes no servers, so it never has an agreed one. */
    public MajorityClock time() {
        return time;
    }

    /** Starts a process. If that fails, closes all that it has opened. */
    public static <T> T start(Role role, Startup<T> startup) {
        CloseStack closing = new CloseStack();
        try {
            return startup.run(closing);
        } catch (IOException e) {
            closing.close();
            throw new RingKvException(
                    ErrorCode.DATA_DIRECTORY_UNREADABLE, "The " + role.text() + " could not start", e);
        } catch (RuntimeException e) {
            closing.close();
            throw e;
        }
    }

    /**
     * Checks that the cluster can reach a new address, and that no process with this id still runs at the former one.
     *
     * @param former null if the process has not joined a cluster yet
     * @param who the name of the process in messages, such as {@code Server s1}
     * @return whether the process has moved
     */
    public boolean checkAddress(Ports ports, @Nullable ProcessAddresses former, String who, long id) {
        if (ports.on(config.advertiseHost()).equals(former)) {
            return false;
        }
        ProcessSettings.checkReachableFrom(config.join(), role.text(), config.advertiseHost());
        if (former != null) {
            FormerAddress.checkVacated(former.client(), who, id, loops);
        }
        return former != null;
    }

    public Listener listenForClients(int port, int messageBytesMax) {
        Listener listener = closing.add(
                Listener.listen("client", config.listenHost(), port, messageBytesMax, loops, tls::secureClientPort));
        clientListener = listener;
        warnIfOnlyOnLoopback();
        listener.fallBackTo(new CallForwarder(maps, access, loops, portMemory)::lookup);
        return listener;
    }

    private void warnIfOnlyOnLoopback() {
        InetAddress bound = new InetSocketAddress(config.listenHost(), 0).getAddress();
        if (bound != null && bound.isLoopbackAddress() && !ProcessSettings.isLoopback(config.advertiseHost())) {
            LOG.warn(
                    "event=listening-on-loopback reason=\"This process advertises {}, but listens on {}, which other hosts cannot reach\""
                            + " advice=\"Set listen-host to an IP address of this host, or to 0.0.0.0 with advertise-host\"",
                    config.advertiseHost(),
                    bound.getHostAddress());
        }
    }

    public Listener listenForPeers(int port, int messageBytesMax, EventLoops peerLoops) {
        return closing.add(
                Listener.listenForPeers(config.listenHost(), port, messageBytesMax, peerLoops, tls::securePeerPort));
    }

    /** Prepares loops for a {@link io.ringkv.auth.MemberClient}, which then reaches this process without a socket. */
    public EventLoops forMemberClient(EventLoops clientLoops, HostPort advertised) {
        EventLoops secured = tls.outgoing(clientLoops);
        return clientListener == null ? secured : clientListener.withLocalStreams(secured, advertised);
    }

    /** Creates a cache of channels on which this process is a member of its cluster. */
    public ChannelCache memberChannels(int channelsMax) {
        return closing.add(new ChannelCache(loops.withAuthorization(access::memberAuthorization), channelsMax));
    }

    /**
     * Opens the gateway with the console and the metrics, and writes the run file.
     *
     * @param neighbours see {@link Gateway#open}
     */
    public Gateway openGateway(
            String id,
            Supplier<String> label,
            ProcessAddresses addresses,
            List<String> neighbours,
            Consumer<Gateway> openOtherPorts)
            throws IOException {
        HostPort advertised = HostPort.parse(addresses.client());
        Gateway.Owner owner = new Gateway.Owner(
                config.listenHost(),
                config.ports().client() == 0
                        ? advertised
                        : new HostPort(advertised.host(), config.ports().client()),
                config.ports().client() == 0,
                config.memory(),
                portMemory,
                loops,
                clientLoop -> forMemberClient(clientLoop, advertised),
                maps,
                health,
                tls,
                time);
        Gateway gateway = closing.add(new Gateway(config.gateway(), owner, access));
        closing.add(metrics).addSource(tls::sample);
        ClusterIdWatch watch = closing.add(new ClusterIdWatch(advertised, config.join(), maps, loops));
        clusterIds = watch;
        metrics.addSource(watch::sample);
        metrics.addSource(samples -> gateway.refusedCommands()
                .all()
                .forEach((command, count) -> samples.counter(
                        "ringkv_redis_refused_total",
                        "Commands that the Redis port has refused",
                        count,
                        "command",
                        command)));
        KeyspaceRoutes.addTo(gateway.routes(), gateway::client, access);
        MetricsRoute.add(gateway.routes(), metrics);
        WebConsole.add(gateway.routes(), gateway::client, gateway.memberChannels(), label, time);
        openOtherPorts.accept(gateway);
        gateway.open(neighbours);
        closing.add(RunFile.write(directory.path(), role.text(), id, addresses, gateway.addresses()));
        return gateway;
    }

    /** The address under which others reach a port of this process. */
    public String advertised(int port) {
        return new HostPort(config.advertiseHost(), port).toString();
    }

    /** To be completed with the cause of a fatal error. */
    public CompletableFuture<RingKvException> failure() {
        return failure;
    }

    /** The clusters at the configured addresses, this one first; empty if there is no other. */
    public List<ClusterSummary> conflictingClusters() {
        ClusterIdWatch watch = clusterIds;
        return watch == null ? List.of() : watch.conflict();
    }

    public StartState startState() {
        return new StartState(
                health.waitsFor(),
                maps.current().map(map -> map.shards().isEmpty()).orElseGet(waiting::isForNewCluster));
    }

    public WaitReason waiting() {
        return waiting;
    }

    public Scheduler scheduler() {
        return scheduler;
    }

    /** A lane for background work. It is closed before all that this process has opened so far. */
    public Scheduler.Lane newLane() {
        return closing.add(scheduler.newLane());
    }

    public ProcessTls tls() {
        return tls;
    }

    /** The same for the Raft port and Ratis' connections. */
    public RaftTls raftTls() {
        return new RaftTls(
                tls.members(), tls.mode().acceptsPlaintext(), tls.mode().connectsWithTls(), tls::admits);
    }

    public DataDirectory<I> directory() {
        return directory;
    }

    public AccessControl access() {
        return access;
    }

    public EventLoops loops() {
        return loops;
    }

    public ShardMapPublisher maps() {
        return maps;
    }

    public Health health() {
        return health;
    }

    public ProcessMetrics metrics() {
        return metrics;
    }
}

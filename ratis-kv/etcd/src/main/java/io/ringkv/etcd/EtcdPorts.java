package io.ringkv.etcd;

import com.google.common.cache.CacheBuilder;
import io.grpc.Status;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import io.ringkv.admission.Admission;
import io.ringkv.auth.AccessControl;
import io.ringkv.auth.MemberClient;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.api.ClusterMethods;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.api.SnapshotMethods;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.etcd.call.KeyspaceMetrics;
import io.ringkv.etcd.call.Method;
import io.ringkv.etcd.call.PasswordHashes;
import io.ringkv.etcd.call.TokensInUse;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.etcd.keyspace.Wakeups;
import io.ringkv.etcd.transport.Connections;
import io.ringkv.etcd.transport.WarmUp;
import io.ringkv.gateway.Gateway;
import io.ringkv.gateway.net.Acceptor;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.Vitals;
import io.ringkv.rpc.support.EventLoops;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The etcd ports of one server. They reach the keyspaces through a client in this process, so any server serves any
 * keyspace. The connections of {@code etcd.port} take turns among several threads, and each other port has one thread,
 * so that a flood on one port does not queue before the requests of another.
 */
public final class EtcdPorts implements AutoCloseable {
    private static final ReadOptions STATUS_OPTIONS = ReadOptions.defaults().withTimeout(Duration.ofSeconds(1));

    /** At least two, so that the first two clients do not share one. */
    private static final int SHARED_PORT_THREADS =
            Math.max(2, Math.min(8, Runtime.getRuntime().availableProcessors() / 2));

    /** Further keyspace ports share these threads. Each thread has a client with connections to all servers. */
    private static final int KEYSPACE_PORT_THREADS = 8;

    private final Gateway gateway;
    private final Supplier<ServerRecord> self;
    private final MeterRegistry meters;
    private final RandomGenerator random;
    private final AccessControl access;
    private final PasswordHashes passwords;
    private final TokensInUse tokens = new TokensInUse();
    private final InstantSource clock;
    private final List<Group> groups = new ArrayList<>();
    private final Map<Long, Map<String, String>> reportedAddresses = new ConcurrentHashMap<>();
    private final SnapshotMethods snapshots;
    private final KeyspaceMetrics.Registry metrics;
    private final Map<String, String> addresses = new ConcurrentHashMap<>();
    private final AtomicLong watches = new AtomicLong();
    private final Admission admission;

    /** Opens no port yet. */
    public EtcdPorts(
            Gateway gateway,
            AccessControl access,
            Supplier<ServerRecord> self,
            MeterRegistry meters,
            InstantSource clock,
            RandomGenerator random,
            SortedSpool.Disk disk,
            LatencyHistogram fsyncs,
            Admission admission) {
        this.admission = admission;
        this.snapshots = new SnapshotMethods(disk);
        this.metrics = new KeyspaceMetrics.Registry(
                NanoClock.system(),
                fsyncs,
                name -> access.policy().deleted(name).lastMillis());
        this.random = random;
        this.gateway = gateway;
        this.access = access;
        this.passwords = new PasswordHashes(access);
        this.self = self;
        this.meters = meters;
        this.clock = clock;
    }

    /**
     * Opens the ports.
     *
     * @throws RingKvException PORT_IN_USE
     */
    public void open(EtcdConfig config) {
        Gauge.builder("ringkv.etcd.watches", watches::get)
                .description("Open watches on the etcd ports")
                .register(meters);
        List<Group> ofKeyspaces = new ArrayList<>();
        config.ports().forEach((port, setting) -> {
            Group group = port.isShared() || ofKeyspaces.size() < KEYSPACE_PORT_THREADS
                    ? startGroup(port.isShared() ? SHARED_PORT_THREADS : 1, config.version())
                    : ofKeyspaces.get(ofKeyspaces.size() % KEYSPACE_PORT_THREADS);
            if (!port.isShared()) {
                ofKeyspaces.add(group);
            }
            addresses.put(
                    port.name(),
                    gateway.open(
                            port.name(),
                            port.isShared() ? "etcd.port" : "etcd.keyspace-ports",
                            setting,
                            group.acceptor,
                            channel -> Objects.requireNonNull(group.workers.get(channel.eventLoop()))
                                    .connections(port)
                                    .open(channel)));
            group.workers.values().forEach(worker -> gateway.heldPorts().addWarmUp(() -> worker.connect(port)));
            Worker first = group.workers.values().iterator().next();
            if (addresses.size() == 1) {
                gateway.heldPorts().addWarmUp(() -> first.warmUp(port));
            }
            if (port.keyspace().equals(KeyspaceMessages.DEFAULT_NAME)) {
                first.loop.next().execute(first::createDefault);
            }
        });
    }

    /** The threads that serve the same ports. */
    private record Group(EventLoops loops, Acceptor acceptor, Map<EventLoop, Worker> workers) {}

    private Group startGroup(int threads, String version) {
        Gateway.Owner owner = gateway.owner();
        EventLoops loops = EventLoops.start(threads, "etcd", owner.loops().connections());
        Group group = new Group(
                loops, new Acceptor(owner.loops(), loops, owner.memory(), 1, owner.tls()), new LinkedHashMap<>());
        groups.add(group);
        loops.each().forEach(loop -> group.workers.put(loop.next(), new Worker(loop, version)));
        return group;
    }

    private ServerStatus ownStatus() {
        return ServerStatus.newBuilder()
                .setServer(self.get())
                .setVitals(Vitals.newBuilder().putAllEtcdAddresses(addresses))
                .build();
    }

    /**
     * Fills in the last reported etcd addresses of a server that has missed its heartbeats. All threads share these
     * addresses, so that all connections get the same member list.
     */
    private ClusterStatus withKnownAddresses(ClusterStatus status) {
        ClusterStatus.Builder complete = status.toBuilder();
        for (ServerStatus.Builder server : complete.getServersBuilderList()) {
            long id = server.getServer().getServerId();
            if (server.hasVitals()) {
                reportedAddresses.put(id, server.getVitals().getEtcdAddressesMap());
            } else if (reportedAddresses.containsKey(id)) {
                server.getVitalsBuilder().putAllEtcdAddresses(reportedAddresses.get(id));
            }
        }
        return complete.build();
    }

    /** One thread with all that its connections need, so that a request never leaves it. */
    private final class Worker {
        private final EventLoops loop;
        private final String version;
        private final ExecutorService encoder = Threads.elasticPool(1, "etcd-encoder");
        private final MemberClient client;
        private final EtcdConnection.Server server;
        private final Methods methods;
        private final Wakeups wakeups;
        private final Map<String, RemoteKeyspace> keyspaces = CacheBuilder.newBuilder()
                .concurrencyLevel(1)
                .softValues()
                .<String, RemoteKeyspace>build()
                .asMap();
        private final Map<String, Map<Status.Code, Counter>> counters = new HashMap<>();

        Worker(EventLoops loop, String version) {
            Gateway.Owner owner = gateway.owner();
            this.loop = loop;
            this.version = version;
            this.client = new MemberClient(
                    "etcd",
                    owner.address(),
                    owner.clientLoops().apply(loop),
                    owner.budget().heapBytes(),
                    access);
            this.wakeups =
                    new Wakeups(() -> Shards.of(client.get()), owner.maps()::current, loop.next(), NanoClock.system());
            this.server = server(
                    (method, status) -> counter(method.path(), status.getCode()).increment(), metrics);
            this.methods = new Methods(
                            new ClusterMethods(
                                    () -> client.get()
                                            .status(STATUS_OPTIONS)
                                            .thenApply(EtcdPorts.this::withKnownAddresses),
                                    EtcdPorts.this::ownStatus,
                                    version,
                                    loop.next(),
                                    metrics),
                            watches)
                    .with(snapshots);
            // A series that appears with its first call has no rate for that call.
            methods.paths().forEach(path -> counter(path, Status.Code.OK));
        }

        private EtcdConnection.Server server(BiConsumer<Method, Status> outcomes, KeyspaceMetrics.Registry counts) {
            return new EtcdConnection.Server(
                    access,
                    passwords,
                    tokens,
                    clock,
                    gateway.owner().memory(),
                    admission,
                    this::keyspace,
                    () -> client.get().admin(),
                    outcomes,
                    counts,
                    gateway.owner().health()::isServing,
                    () -> gateway.owner()
                            .maps()
                            .current()
                            .map(ShardMap::activeLevel)
                            .orElse(FeatureLevel.HIGHEST),
                    gateway.owner().tls().hasClusterKey());
        }

        /** Its calls appear in none of the port's metrics. */
        CompletableFuture<?> warmUp(EtcdConnection.Port port) {
            KeyspaceMetrics.Registry unused = new KeyspaceMetrics.Registry(NanoClock.system(), new LatencyHistogram());
            return WarmUp.run(server((method, status) -> {}, unused), port, methods, loop.next());
        }

        CompletableFuture<?> connect(EtcdConnection.Port port) {
            return CompletableFuture.supplyAsync(() -> keyspace(port.keyspace()), loop.next())
                    .thenComposeAsync(RemoteKeyspace::revisions, loop.next());
        }

        Connections connections(EtcdConnection.Port port) {
            return new Connections(
                    server, port, methods, version, gateway.origins().forPostedData(), encoder);
        }

        /**
         * Creates the default keyspace once the cluster has shards. The first request would do so too, but commands
         * such as {@code keyspace list} should find it before that.
         */
        private void createDefault() {
            Runnable retry = () -> {
                var unused = loop.next().schedule(this::createDefault, 1, TimeUnit.SECONDS);
            };
            if (gateway.owner().maps().current().filter(ShardMap::isComplete).isEmpty()) {
                retry.run();
                return;
            }
            var unused = keyspace(KeyspaceMessages.DEFAULT_NAME).revisions().whenComplete((now, failure) -> {
                if (failure != null
                        && !Futures.hasCode(failure, ErrorCode.KEYSPACE_NOT_FOUND)
                        && !Futures.hasCode(failure, ErrorCode.RESTORING)) {
                    retry.run();
                }
            });
        }

        /**
         * Returns the state of a keyspace. Tenants come and go, so the garbage collector may drop one that no call has
         * used for long.
         */
        private RemoteKeyspace keyspace(String name) {
            return keyspaces.computeIfAbsent(name, first -> {
                long token = KeyspaceMessages.tokenOf(name).bits();
                LongSupplier clusterId = () -> gateway.owner()
                        .maps()
                        .current()
                        .map(map -> map.cluster().value().getMostSignificantBits() ^ token)
                        .orElse(0L);
                return new RemoteKeyspace(
                        ShardCalls.of(client.get()),
                        name,
                        clusterId,
                        self.get().getServerId(),
                        () -> access.policy().version(),
                        loop.next(),
                        admission,
                        random,
                        wakeups.of(name));
            });
        }

        private Counter counter(String path, Status.Code status) {
            return counters.computeIfAbsent(path, first -> new EnumMap<>(Status.Code.class))
                    .computeIfAbsent(
                            status,
                            code -> Counter.builder("ringkv.etcd.calls")
                                    .description("Calls that have ended on the etcd ports")
                                    .tags("method", path.substring(path.lastIndexOf('/') + 1), "code", code.name())
                                    .register(meters));
        }
    }

    @Override
    public void close() {
        groups.forEach(group -> group.acceptor.close());
        snapshots.close();
        for (Group group : groups) {
            group.workers.values().forEach(worker -> worker.client.close());
            group.loops.close();
            group.workers.values().forEach(worker -> worker.encoder.shutdown());
        }
    }
}

package io.ringkv.etcd;

import io.grpc.Status;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.ringkv.auth.AccessControl;
import io.ringkv.auth.MemberClient;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.api.ClusterMethods;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.api.SnapshotMethods;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.etcd.call.KeyspaceMetrics;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.etcd.snapshot.SortedSpool;
import io.ringkv.etcd.transport.Connections;
import io.ringkv.gateway.Gateway;
import io.ringkv.gateway.net.Acceptor;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.Vitals;
import io.ringkv.rpc.support.EventLoops;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The etcd ports of one server. They reach the keyspaces through a client in this process, so any server serves any keyspace. They
 * share one event loop of their own, whose thread starts only if a port is open.
 */
public final class EtcdPorts implements AutoCloseable {
    private static final ReadOptions STATUS_OPTIONS = ReadOptions.defaults().withTimeout(Duration.ofSeconds(1));

    private final Gateway gateway;
    private final Supplier<ServerRecord> self;
    private final MeterRegistry meters;
    private final RandomGenerator random;
    private final EventLoops loop;
    private final ExecutorService worker = Threads.pool(1, "etcd-encoder");
    private final MemberClient client;
    private final Acceptor acceptor;
    private final SnapshotMethods snapshots;
    private final KeyspaceMetrics.Registry metrics;
    private final EtcdConnection.Server server;
    private final Map<String, RemoteKeyspace> keyspaces = new HashMap<>();
    private final Map<String, Map<Status.Code, Counter>> counters = new HashMap<>();
    private final Map<String, String> addresses = new ConcurrentHashMap<>();
    private final AtomicLong watches = new AtomicLong();

    /** Opens no port yet. */
    public EtcdPorts(
            Gateway gateway,
            AccessControl access,
            Supplier<ServerRecord> self,
            MeterRegistry meters,
            InstantSource clock,
            RandomGenerator random,
            SortedSpool.Disk disk,
            LatencyHistogram fsyncs) {
        this.snapshots = new SnapshotMethods(disk);
        this.metrics = new KeyspaceMetrics.Registry(NanoClock.system(), fsyncs);
        this.random = random;
        Gateway.Owner owner = gateway.owner();

        this.gateway = gateway;
        this.self = self;
        this.meters = meters;
        this.loop = EventLoops.start(1, "etcd", owner.loops().connections());
        this.client = new MemberClient(
                "etcd",
                owner.address(),
                owner.clientLoops().apply(loop),
                owner.budget().heapBytes(),
                access);
        this.acceptor = new Acceptor(owner.loops(), loop, owner.memory(), 1, owner.tls());
        this.server = new EtcdConnection.Server(
                access,
                clock,
                owner.memory(),
                this::keyspace,
                (method, status) -> counter(method.path(), status.getCode()).increment(),
                metrics);
    }

    /**
     * Opens the ports.
     *
     * @throws RingKvException PORT_IN_USE
     */
    public void open(EtcdConfig config) {
        Supplier<ServerStatus> status = () -> ServerStatus.newBuilder()
                .setServer(self.get())
                .setVitals(Vitals.newBuilder().putAllEtcdAddresses(addresses))
                .build();
        Methods methods = new Methods(
                        new ClusterMethods(
                                () -> client.get().status(STATUS_OPTIONS),
                                status,
                                config.version(),
                                loop.next(),
                                metrics),
                        watches)
                .with(snapshots);
        Gauge.builder("ringkv.etcd.watches", watches::get)
                .description("Open watches on the etcd ports")
                .register(meters);
        // A series that appears with its first call has no rate for that call.
        methods.paths().forEach(path -> counter(path, Status.Code.OK));
        config.ports().forEach((port, setting) -> {
            Connections connections = new Connections(
                    server, port, methods, config.version(), gateway.origins().forPostedData(), worker);
            addresses.put(
                    port.name(),
                    gateway.open(
                            port.name(),
                            port.isShared() ? "etcd.port" : "etcd.keyspace-ports",
                            setting,
                            acceptor,
                            connections::open));
            if (port.keyspace().equals(KeyspaceMessages.DEFAULT_NAME)) {
                loop.next().execute(this::createDefault);
            }
        });
    }

    /**
     * Creates the default keyspace once the cluster allows it. The first request would do so too, but commands such as
     * {@code keyspace list} should find it before that.
     */
    private void createDefault() {
        Runnable retry = () -> {
            var unused = loop.next().schedule(this::createDefault, 1, TimeUnit.SECONDS);
        };
        if (gateway.owner()
                .maps()
                .current()
                .filter(map -> map.isComplete() && map.activeLevel() >= FeatureLevel.KEYSPACES)
                .isEmpty()) {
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
     * Returns the state of a keyspace, which is kept permanently. Clients cannot fill the map, because only settings and access
     * rules name keyspaces.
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
                    ShardCalls.of(client.get()), name, clusterId, self.get().getServerId(), loop.next(), random);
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

    @Override
    public void close() {
        acceptor.close();
        snapshots.close();
        client.close();
        loop.close();
        worker.shutdown();
    }
}

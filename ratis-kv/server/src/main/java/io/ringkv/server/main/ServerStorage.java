package io.ringkv.server.main;

import io.ringkv.admission.CpuPressure;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.time.NanoClock;
import io.ringkv.member.ProcessRuntime;
import io.ringkv.metrics.Samples;
import io.ringkv.process.CloseStack;
import io.ringkv.process.DataDirectory;
import io.ringkv.rpc.Traffic;
import io.ringkv.rpc.Vitals;
import io.ringkv.server.compaction.Compactor;
import io.ringkv.server.compaction.LastBackup;
import io.ringkv.server.compaction.MaintenanceService;
import io.ringkv.server.identity.ServerIdentity;
import io.ringkv.server.repair.DamagedFilesSweep;
import io.ringkv.server.repair.GrpcRepairPeers;
import io.ringkv.server.replica.ReplicaHostConfig;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.replica.host.RatisReplicaHost;
import io.ringkv.server.restore.StagingService;
import io.ringkv.store.disk.DiskWatch;
import io.ringkv.store.engine.PrefetchingSource;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.storage.IndexCache;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.table.LayeredStore;
import io.ringkv.store.storage.table.StoreCounters;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.support.time.Scheduler;
import java.util.Arrays;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;

/** Wires the storage of a server: its replicas, and the disk, write buffers, cache and threads that they share. */
final class ServerStorage {
    private static final int REPLICA_TICK_MILLIS = 250;
    private static final int REPAIR_CHANNELS_MAX = 64;

    private final ServerConfig config;
    private final ProcessRuntime<ServerIdentity> runtime;
    private final CloseStack closing;
    private final WriteBufferBudget writeBuffers;
    private final DiskWatch disk;
    private final LastBackup lastBackup = new LastBackup(NanoClock.system());
    private final ReadCache readCache;
    private final IndexCache indexCache;
    private final StoreCounters counters;
    private final ShardEngines engines;
    private final RatisReplicaHost host;

    /** Opens the Raft port and the replicas. */
    ServerStorage(
            ServerConfig config,
            ServerParts parts,
            ProcessRuntime<ServerIdentity> runtime,
            int raftPort,
            CpuPressure pressure,
            Consumer<RingKvException> fail,
            CloseStack closing) {
        // While the stores replay an old log, they write manifests that older releases would misread.
        runtime.directory().requireLevel(Migration.LEVEL);
        this.config = config;
        this.runtime = runtime;
        this.closing = closing;
        this.counters = new StoreCounters(pressure);
        DataDirectory<ServerIdentity> directory = runtime.directory();
        ServerIdentity identity = directory.identity();
        this.writeBuffers = new WriteBufferBudget(config::writeBufferBytes);
        this.disk = DiskWatch.start(
                parts.diskSpace(new DataDirectorySpace(directory.path())), config.disk(), writeBuffers::unflushedBytes);
        this.readCache = config.cache().create();
        this.indexCache = new IndexCache(config.memory().tableIndexBytes());
        ThreadPoolExecutor background = Threads.pool(3, "store");
        closing.add(() -> Threads.end(background));
        ThreadPoolExecutor prefetch = Threads.elasticPool(PrefetchingSource.PARALLEL_READS, "prefetch");
        closing.add(() -> Threads.end(prefetch));
        ChannelCache repairChannels = runtime.memberChannels(REPAIR_CHANNELS_MAX);
        this.engines = parts.engines(new EngineServices(
                new MapDbStoreProvider(MapDbOptions.DEFAULTS, indexCache),
                background,
                new DiskReserve(disk, MapDbOptions.DEFAULTS.reserveBytes()),
                writeBuffers,
                config.engine(),
                readCache,
                prefetch,
                counters));
        this.host = closing.add(RatisReplicaHost.start(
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
                        parts.replicaClock(),
                        runtime.time(),
                        config.bootIds(),
                        directory::requireLevel,
                        (reason, cause) -> fail.accept(
                                new RingKvException(ErrorCode.DISK_FAILED, "This server must stop: " + reason, cause)),
                        runtime.raftTls(),
                        group -> new GrpcRepairPeers(group, identity.id(), runtime.maps(), repairChannels)),
                runtime.scheduler(),
                runtime.metrics().registry(),
                parts.diskSteps()));
        host.node().paceSnapshotsBy(pressure);
    }

    /** Starts the background work that frees disk space, and returns the service that runs it on demand. */
    MaintenanceService startCompaction(Scheduler.Lane diskWork) {
        ServerId id = runtime.directory().identity().id();
        ReplicaPaths paths = new ReplicaPaths(runtime.directory().path());
        diskWork.repeat(new DamagedFilesSweep(paths, host.ledger(), id, runtime.maps()), Compactor.CHECK_MILLIS);
        Compactor compactor = Compactor.start(
                host,
                paths,
                new ShardLogEntries(id, runtime.time()),
                NanoClock.system(),
                runtime.scheduler().newLane(),
                Compactor.CHECK_MILLIS);
        return new MaintenanceService(id, closing.add(compactor), lastBackup);
    }

    StagingService startStaging() {
        DataDirectory<ServerIdentity> directory = runtime.directory();
        return closing.add(
                new StagingService(directory.identity().id(), host, new ReplicaPaths(directory.path()), engines, disk));
    }

    RatisReplicaHost host() {
        return host;
    }

    DiskWatch disk() {
        return disk;
    }

    ProcessHeap heap() {
        return new ProcessHeap(config.memory(), host, writeBuffers);
    }

    Traffic.Builder addTo(Traffic.Builder traffic) {
        Arrays.stream(host.node().metrics().fsyncs().counts()).forEach(traffic::addFsyncs);
        return traffic.setCacheHits(readCache.hits()).setCacheMisses(readCache.misses());
    }

    Vitals.Builder vitals() {
        Vitals.Builder vitals = Vitals.newBuilder()
                .setMergesBehind(storesBehind())
                .setObsoleteBytes(writeBuffers.stores().stream()
                        .mapToLong(store -> store.layout().obsoleteBytes())
                        .sum());
        lastBackup.ageMillis().ifPresent(vitals::setBackupAgeMillis);
        return vitals;
    }

    private int storesBehind() {
        return (int) writeBuffers.stores().stream()
                .filter(LayeredStore::areMergesBehind)
                .count();
    }

    void sample(Samples samples) {
        counters.sample(samples);
        ServerMetrics.sample(samples, indexCache);
        ServerMetrics.sample(
                samples,
                writeBuffers.stores().stream().map(LayeredStore::layout).toList(),
                storesBehind());
        ServerMetrics.sample(samples, readCache);
        host.node().metrics().sample(samples);
        ServerMetrics.sample(samples, host.reports(), heap().use(), disk.isReadOnly());
    }
}

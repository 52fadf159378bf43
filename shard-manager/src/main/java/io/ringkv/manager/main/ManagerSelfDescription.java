package io.ringkv.manager.main;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.identity.ManagerIdentity;
import io.ringkv.member.LossReports;
import io.ringkv.process.DataDirectory;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.support.build.BuildVersion;
import io.ringkv.support.file.DiskCapacity;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** Builds a manager's reply to identify requests. Thread-safe; replies never touch the disk, which may hang. */
final class ManagerSelfDescription {
    private static final long MEASURE_MILLIS = 30_000;
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final DataDirectory<ManagerIdentity> directory;
    private final String label;
    private final Supplier<ManagerRecord> self;
    private final LossReports losses;
    private final NanoClock clock;
    private final long startedNanos;
    private final AtomicBoolean isMeasuring = new AtomicBoolean();
    private volatile DiskSpace disk = new DiskSpace(0, 0);

    private record DiskSpace(long freeBytes, long totalBytes) {}

    /**
     * Of a manager that starts now.
     *
     * @param label configured one; empty if there is none
     * @param self this manager as others reach it
     */
    ManagerSelfDescription(
            DataDirectory<ManagerIdentity> directory,
            String label,
            Supplier<ManagerRecord> self,
            LossReports losses,
            NanoClock clock) {
        this.directory = directory;
        this.label = label;
        this.self = self;
        this.losses = losses;
        this.clock = clock;
        this.startedNanos = clock.nanos();
    }

    /**
     * Looks now and then how full the disk is.
     *
     * @param worker waits for the disk
     */
    void begin(ScheduledExecutorService timer, Executor worker) {
        measureBy(worker);
        Threads.repeat(timer, () -> measureBy(worker), MEASURE_MILLIS);
    }

    private void measureBy(Executor worker) {
        if (isMeasuring.compareAndSet(false, true)) {
            try {
                worker.execute(this::measure);
            } catch (RejectedExecutionException busy) {
                isMeasuring.set(false);
            }
        }
    }

    private void measure() {
        try {
            disk = new DiskSpace(DiskCapacity.usableBytes(directory.path()), DiskCapacity.of(directory.path()));
        } finally {
            isMeasuring.set(false);
        }
    }

    /** This manager as others reach it; without label while none is known or configured. */
    io.ringkv.rpc.ManagerRecord record() {
        io.ringkv.rpc.ManagerRecord.Builder record = ShardMapMessages.toMessage(self.get()).toBuilder();
        if (directory.identity().record() == null) {
            record.setLabel(label);
        }
        return record.build();
    }

    /**
     * The same in a node, where a manager without a label takes that of its server; empty until the map lists the
     * server.
     */
    Optional<io.ringkv.rpc.ManagerRecord> recordInNode(Optional<ShardMap> map) {
        io.ringkv.rpc.ManagerRecord own = record();
        if (!own.getLabel().isEmpty()) {
            return Optional.of(own);
        }
        return map.stream()
                .flatMap(known -> known.servers().stream())
                .filter(server -> server.state() != ServerState.REMOVED
                        && server.clientAddress().equals(own.getClientAddress()))
                .findFirst()
                .map(server -> own.toBuilder().setLabel(server.label()).build());
    }

    /** The complete reply. */
    ProcessIdentity identity() {
        ClusterId cluster = directory.identity().cluster();
        DiskSpace space = disk;
        ProcessIdentity.Builder identity = ProcessIdentity.newBuilder()
                .setManager(record())
                .addAllLosses(losses.list())
                .setVersion(BuildVersion.withCommit())
                .setLevelHighest(FeatureLevel.HIGHEST)
                .setUptimeMillis((clock.nanos() - startedNanos) / NANOS_PER_MILLI)
                .setDiskFreeBytes(space.freeBytes())
                .setDiskTotalBytes(space.totalBytes());
        if (cluster != null) {
            identity.setClusterId(IdMessages.toBytes(cluster));
        }
        return identity.build();
    }
}

package io.ringkv.testing.barrier;

import io.grpc.ServerServiceDefinition;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.EventLoop;
import io.ringkv.admission.Admission;
import io.ringkv.admission.CpuPressure;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.memory.MemoryBudget;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.batch.BatchLimits;
import io.ringkv.server.batch.BatchMetrics;
import io.ringkv.server.batch.GroupCommit;
import io.ringkv.server.batch.LogEntryWriter;
import io.ringkv.server.batch.ShardBatchers;
import io.ringkv.server.frontend.FrontendMetrics;
import io.ringkv.server.frontend.FrontendSettings;
import io.ringkv.server.frontend.ServingState;
import io.ringkv.server.frontend.read.Freshness;
import io.ringkv.server.frontend.read.ReadThreads;
import io.ringkv.server.frontend.service.KvService;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.store.disk.DiskSpace;
import io.ringkv.store.disk.DiskWatch;
import io.ringkv.store.disk.DiskWatermarks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** The real frontend of one server of {@link ShardServers}, for as long as its replicas live. */
final class ShardFrontend implements AutoCloseable {
    private static final FrontendSettings SETTINGS = new FrontendSettings(
            256 << 10, 512 << 10, 4 << 20, 8, 1_000, 5_000, 5, 20, 60_000, Duration.ofMinutes(1), 10_000);
    private static final BatchLimits LIMITS = new BatchLimits(64, 512 << 10, 400_000, 1_000, 2 << 20, 1 << 20);

    private final KvService service;
    private final ShardBatchers batchers;
    private final ScheduledFuture<?> sweeps;

    ShardFrontend(
            ServerId server,
            ClusterId cluster,
            ReplicaHost replicas,
            ReadBarrier barrier,
            EventLoops loops,
            EventLoop loop) {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        batchers = new ShardBatchers(
                LIMITS,
                new LogEntryWriter(server, InstantSource.system()),
                NanoClock.system(),
                new GroupCommit(
                        LIMITS,
                        NanoClock.system(),
                        (delayNanos, task) -> {
                            ScheduledFuture<?> unused = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
                        },
                        loop),
                new BatchMetrics(meters));
        service = KvService.of(new KvService.Parts(
                loops.group(),
                replicas,
                batchers,
                barrier,
                ReadThreads.forCores(1, Runnable::run, (delayNanos, task) -> loop.execute(task)),
                Freshness.UNKNOWN,
                () -> null,
                () -> cluster,
                server,
                "attacked",
                SETTINGS,
                new MemoryBudget(1L << 30, 1),
                new FrontendMetrics(meters, Duration.ofMinutes(1)),
                NanoClock.system(),
                DiskWatch.start(DiskSpace.UNKNOWN, DiskWatermarks.of(90, 0), () -> 0),
                new Admission(true, Duration.ofMinutes(1), NanoClock.system(), CpuPressure.NONE),
                () -> {
                    throw new IllegalStateException("These tests use no leases.");
                }));
        service.setState(ServingState.SERVING);
        sweeps = loop.scheduleWithFixedDelay(
                service::sweep, SETTINGS.sweepMillis(), SETTINGS.sweepMillis(), TimeUnit.MILLISECONDS);
    }

    ServerServiceDefinition definition() {
        return service.bind();
    }

    @Override
    public void close() {
        sweeps.cancel(false);
        batchers.close();
    }
}

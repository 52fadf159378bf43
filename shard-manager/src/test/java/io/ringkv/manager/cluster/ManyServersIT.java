package io.ringkv.manager.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Await;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.rpc.GetShardMapRequest;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ShardMap;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three managers form a cluster of simulated servers, and repair it after the loss of a zone. The test prints what each
 * phase costs them. {@code -Dringkv.servers} sets the size.
 */
@Tag("soak")
class ManyServersIT {
    private static final int SERVERS =
            Integer.getInteger("ringkv.servers", System.getProperty("ringkv.rotation.part") == null ? 200 : 16);
    private static final int SHARDS = 4 * SERVERS;

    /** The defaults, except that a server is DOWN after 10 s instead of a minute. */
    private static final LivenessLimits LIVENESS = new LivenessLimits(500, 3_000, 10_000);

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void formsTheClusterAndRepairsALostZone(@TempDir Path directory) {
        try (ManagerGroup managers = new ManagerGroup(directory, 3, config -> config.withLiveness(LIVENESS))) {
            managers.bootstrap(0, SERVERS, SHARDS);
            try (SimulatedFleet fleet = new SimulatedFleet(managers, SERVERS)) {
                measure("forming", fleet, () -> fleet.shardsWithThreeLiveVoters() == SHARDS);
                measure("warm-up", fleet, () -> fleet.heartbeats.sum() >= 30L * SERVERS);
                measure("idle", fleet, () -> fleet.heartbeats.sum() >= 20L * SERVERS);
                fleet.loseZone();
                measure("until the first repair", fleet, () -> fleet.fences.sum() > 0);
                measure("repair", fleet, () -> fleet.shardsWithThreeLiveVoters() == SHARDS);

                ShardMap map = managers.cluster(managers.awaitLeader())
                        .getShardMap(GetShardMapRequest.getDefaultInstance())
                        .getShardMap();
                System.out.printf(
                        "%d servers, %d shards: the map has %d bytes%n", SERVERS, SHARDS, map.getSerializedSize());
                assertThat(map.getServersList())
                        .filteredOn(server -> server.getState() == ServerState.SERVER_STATE_DOWN)
                        .hasSize(SERVERS / 4);
            }
        }
    }

    private static void measure(String phase, SimulatedFleet fleet, BooleanSupplier hasEnded) {
        Stream.of(fleet.heartbeats, fleet.updates, fleet.updateBytes, fleet.fences)
                .forEach(LongAdder::reset);
        long beganNanos = System.nanoTime();
        long cpuNanos = managersCpuNanos();
        Await.untilSlow(phase, hasEnded);
        double nanos = System.nanoTime() - beganNanos;
        System.out.printf(
                "%s: %.1f s, %.2f cores; for each server %d heartbeats, and %d map updates with %d bytes%n",
                phase,
                nanos / 1e9,
                (managersCpuNanos() - cpuNanos) / nanos,
                fleet.heartbeats.sum() / SERVERS,
                fleet.updates.sum() / SERVERS,
                fleet.updateBytes.sum() / SERVERS);
        assertThat(fleet.failedCalls).as(phase).isEmpty();
    }

    /** Without the JIT compilers and the garbage collector, which also work for the fleet. */
    private static long managersCpuNanos() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread ->
                        !thread.getName().contains(SimulatedFleet.THREAD) && !thread.equals(Thread.currentThread()))
                .mapToLong(thread -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()))
                .sum();
    }
}

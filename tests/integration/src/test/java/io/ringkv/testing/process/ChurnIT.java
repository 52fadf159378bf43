package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.Rotation;
import io.ringkv.testing.process.Footprint.Resource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Looks for slow leaks: after much {@link Churn} under a steady load, nodes that were not restarted hold no more than
 * before.
 */
@EnabledOnOs(OS.LINUX)
@Tag("soak")
final class ChurnIT {
    private static final int ROUNDS = Integer.getInteger("ringkv.churn.rounds", Rotation.rounds(1_500, 20));

    /** Fills the caches, pools and bounded histories, and loads all classes. */
    private static final int WARM_UP_ROUNDS = Integer.getInteger("ringkv.churn.warm-up", Rotation.rounds(300, 20));

    private static final int DISTURBANCES = Rotation.rounds(30, 3);

    /**
     * What the managers keep of a deleted name, in their snapshot and on the heap. A round deletes one or two
     * keyspaces.
     */
    private static final int NAME_BYTES = 100;

    private static final int NAME_HEAP_BYTES = 1_000;

    /** Longer than a pin and an idle thread last. */
    private static final Duration SETTLING = Duration.ofMinutes(3);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    private final AtomicInteger failedCalls = new AtomicInteger();

    /** Completes when all calls of the steady load have ended. */
    private volatile CompletableFuture<?> lastCall = CompletableFuture.completedFuture(true);

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void nodesReturnToTheirEarlierLevel() throws Exception {
        Map<String, String> environment = Map.of(
                "RINGKV_HEAP", "512m",
                "RINGKV_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -XX:NativeMemoryTracking=summary",
                "RINGKV_RESP_PORT", "+" + Churn.REDIS,
                "RINGKV_ETCD_PORT", "+" + Churn.ETCD,
                "RINGKV_JSON_PORT", "+" + Churn.JSON);
        try (ClusterProcesses cluster = ClusterProcesses.start(
                        root, environment, "--nodes", "4", "--shards", "4", "--auto-split", "off");
                Churn churn = new Churn(cluster, root.resolve("backups"))) {
            // History would otherwise take ten minutes to return to its level.
            churn.ringkv("cluster set history on-demand --keep 30s");
            runUnderLoad(churn, WARM_UP_ROUNDS, 3);
            List<Footprint> before = measure(cluster, churn);
            churn.scatter();

            runUnderLoad(churn, ROUNDS, DISTURBANCES);
            long deadline = System.nanoTime() + SETTLING.toNanos();
            List<Footprint> after;
            do {
                after = measure(cluster, churn);
            } while (!excess(before, after).isEmpty() && System.nanoTime() - deadline < 0);

            print(before, after);
            assertThat(excess(before, after)).isEmpty();
            assertThat(failedCalls).hasValue(0);
        }
    }

    private void runUnderLoad(Churn churn, int rounds, int disturbances) throws Exception {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try (RingKvClient client = RingKvClient.connect(ClientOptions.of(churn.endpoints()))) {
            var load = timer.scheduleAtFixedRate(() -> putAndGet(client), 0, 20, TimeUnit.MILLISECONDS);
            int batches = Math.ceilDiv(rounds, Churn.BATCH);
            int disturbed = 0;
            for (int batch = 1; batch <= batches; batch++) {
                churn.runBatch();
                for (; disturbed < disturbances * batch / batches; disturbed++) {
                    churn.disturb();
                }
            }
            assertThat(load.isDone()).as("the load has stopped").isFalse();
            timer.shutdown();
            assertThat(timer.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
            lastCall.join();
        } finally {
            timer.shutdownNow();
        }
    }

    private void putAndGet(RingKvClient client) {
        String key = "steady/" + ThreadLocalRandom.current().nextInt(200);
        lastCall = client.put(key, "v".repeat(100))
                .thenCompose(written -> client.get(key))
                .handle((read, failure) -> failure == null ? 0 : failedCalls.incrementAndGet())
                .thenCombine(lastCall, (own, earlier) -> true);
    }

    private List<Footprint> measure(ClusterProcesses cluster, Churn churn) throws IOException {
        churn.gather();
        churn.ringkv("compact");
        List<Footprint> nodes = new ArrayList<>();
        for (int node = 1; node <= Churn.MEASURED_NODES; node++) {
            nodes.add(Footprint.of(cluster, node, root));
        }
        return nodes;
    }

    /** Sums over the nodes, because leaders move among them. */
    private static long total(List<Footprint> nodes, Resource resource) {
        return nodes.stream().mapToLong(node -> node.amount(resource)).sum();
    }

    private static long allowance(Resource resource) {
        long names = ROUNDS + ROUNDS / 5L;
        long ofNames =
                resource == Resource.LIVE_HEAP ? NAME_HEAP_BYTES : resource == Resource.MANAGER_STATE ? NAME_BYTES : 0;
        return Churn.MEASURED_NODES * (resource.tolerance + names * ofNames / 1024);
    }

    private static List<Resource> excess(List<Footprint> before, List<Footprint> after) {
        return List.of(Resource.values()).stream()
                .filter(resource -> total(after, resource) - total(before, resource) > allowance(resource))
                .toList();
    }

    private static void print(List<Footprint> before, List<Footprint> after) {
        System.out.printf(
                "| Three nodes together | Before | After %d rounds | Allowed growth |%n|---|--:|--:|--:|%n", ROUNDS);
        for (Resource resource : Resource.values()) {
            System.out.printf(
                    "| %s | %d | %d | %d |%n",
                    resource.title, total(before, resource), total(after, resource), allowance(resource));
        }
        for (int node = 0; node < after.size(); node++) {
            for (String line : after.get(node).growthSince(before.get(node))) {
                System.out.println("n" + (node + 1) + " has gained " + line);
            }
        }
    }
}

package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.ringkv.client.RingKvClient;
import io.ringkv.common.SourceTree;
import io.ringkv.testing.process.CommandRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints the table of the {@link BadNeighbour} on three node processes. {@code -Dringkv.calls='Lease.*'} chooses some
 * calls, {@code -Dringkv.flood-seconds} shortens the floods, and {@code -Dringkv.fair-shares=off} shows what the
 * slowing achieves.
 */
final class BadNeighbourMeasurements {
    private static final int BASE_PORT = 19_500;
    private static final Duration WARM_UP = Duration.ofSeconds(12);

    /** The nodes' compilers need minutes, and get little time during a flood. The first rows use these paths. */
    private static final List<String> WARM_UP_CALLS = List.of("KV.Put", "KV.Range", "KV.Txn", "Watch.Watch", "KV.Put");

    private static String cluster(Path directory, String words) {
        Map<String, String> environment = Map.of(
                "RINGKV_MEMORY", "2g",
                "RINGKV_ETCD_PORT", "+5",
                "RINGKV_ETCD_FAIR_SHARES", System.getProperty("ringkv.fair-shares", "on"));
        String line = SourceTree.path("scripts") + "/cluster " + words + " --dir " + directory.resolve("cluster");
        try (CommandRun run = CommandRun.start(directory, environment, List.of(line.split(" ", -1)))) {
            assertThat(run.process().onExit().join().exitValue()).as(run.said()).isZero();
            return run.out().strip();
        }
    }

    @Test
    @Timeout(value = 60, unit = TimeUnit.MINUTES)
    void eachCall(@TempDir Path directory) throws Exception {
        cluster(directory, "up --nodes 3 --auto-split off --shards 1 --base-port " + BASE_PORT);
        try (RingKvClient admin = RingKvClient.connect(cluster(directory, "endpoints"))) {
            String address = "127.0.0.1:" + (BASE_PORT + 5);
            Duration phase = Duration.ofSeconds(Long.getLong("ringkv.flood-seconds", 12));
            BadNeighbour warmUp = new BadNeighbour(admin, address, WARM_UP);
            for (String call : WARM_UP_CALLS) {
                System.out.println("Warm-up: " + warmUp.flood(call));
            }
            BadNeighbour tenants = new BadNeighbour(admin, address, phase);
            System.out.println(BadNeighbour.HEADER);
            // A row that fails must not cost the others.
            assertAll(Floods.chosenCalls().stream().map(call -> () -> System.out.println(tenants.flood(call))));
            System.out.println(tenants.summary());
        } finally {
            cluster(directory, "destroy --yes");
        }
    }
}

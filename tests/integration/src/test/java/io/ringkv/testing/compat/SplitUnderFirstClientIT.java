package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.Splits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * The lab of the first release checks its own client while shards split. The counter workload leaves writes in doubt.
 */
@Tag("soak")
final class SplitUnderFirstClientIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final List<String> WORKLOADS = List.of("counter", "scan");

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void losesAndRepeatsNoWriteAndMissesNoKey(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
        Path old = Release.first().distribution(root);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        EmbeddedClusterOptions.ofServers(3).withManagers(1).withShards(1));
                MixedCluster processes = new MixedCluster(root)) {
            for (String workload : WORKLOADS) {
                processes.launch(
                        workload,
                        old,
                        List.of(
                                "lab",
                                "run",
                                "--workload",
                                workload,
                                "--time",
                                "10m",
                                "--rate",
                                "200",
                                "--timeout",
                                "60s",
                                "--endpoints",
                                cluster.endpoints(),
                                "--out",
                                root.resolve(workload).toString()));
            }
            for (String workload : WORKLOADS) {
                EmbeddedCluster.await(
                        PATIENCE, () -> processes.log(workload).contains("load: "), () -> processes.log(workload));
            }

            for (int shard : List.of(1, 2, 1, 3)) {
                int unused = Splits.split(cluster.client(), shard);
            }

            for (String workload : WORKLOADS) {
                processes.stop(workload);
                System.out.println(processes.log(workload));
                assertThat(processes.exitCode(workload))
                        .as(processes.log(workload))
                        .isZero();
                assertThat(processes.log(workload)).contains("it was told to");
            }
        }
    }
}

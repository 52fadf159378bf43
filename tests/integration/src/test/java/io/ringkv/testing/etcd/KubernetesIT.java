package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.testing.process.ClusterPorts;
import io.ringkv.testing.process.CommandRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A real kube-apiserver and kubectl on a cluster of processes. */
@Tag("system")
@Tag("exclusive")
@EnabledOnOs(OS.LINUX)
final class KubernetesIT {
    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void aWatchMissesNothingOverAFailoverARepairAndASplit(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root)
            throws InterruptedException {
        assertThat(runScript(root, "kubernetes")).contains("after a split", "the watch and a list have all");
    }

    /** Runs one of {@code scripts/faults}, which must succeed, and returns its output. */
    static String runScript(Path root, String name, String... arguments) throws InterruptedException {
        List.of("kube-apiserver", "kubectl", "curl", "openssl").forEach(Prerequisites::program);
        Map<String, String> environment =
                Map.of("BASE_PORT", Integer.toString(ClusterPorts.freeBase("127.0.0.1")), "TMPDIR", root.toString());
        String script =
                SourceTree.path("scripts/faults/" + name).toAbsolutePath().toString();

        try (CommandRun run = CommandRun.start(root, environment, Lists.asList(script, arguments))) {
            assertThat(run.scriptExitCode()).as(run.said()).isZero();
            return run.out();
        }
    }
}

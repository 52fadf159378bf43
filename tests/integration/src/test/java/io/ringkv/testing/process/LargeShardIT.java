package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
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

/**
 * Guards against this failure: the leader keeps what it sends in its heap and exits, so the shard loses its majority.
 */
@Tag("soak")
@EnabledOnOs(OS.LINUX)
final class LargeShardIT {
    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void repairsAShardLargerThanTheHeapAlthoughItsLeaderIsKilled(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root)
            throws InterruptedException {
        // Operations get QUORUM_LOST once the killed leader is DOWN, or after ten election timeouts. Both limits must
        // leave it time to restart on a busy machine.
        Map<String, String> environment = Map.of(
                "RINGKV_HEAP", "96m",
                "RINGKV_JAVA_OPTS", "-XX:TieredStopAtLevel=1",
                "RINGKV_DOWN_AFTER", "30s",
                "RINGKV_RAFT_ELECTION_TIMEOUT_MAX", "3s",
                "BASE_PORT", Integer.toString(ClusterPorts.freeBase("127.0.0.1")),
                "TMPDIR", root.toString());
        String script =
                SourceTree.path("scripts/faults/large-shard").toAbsolutePath().toString();
        try (CommandRun run = CommandRun.start(root, environment, List.of(script, "--size", "128MiB"))) {
            assertThat(run.scriptExitCode()).as(run.said()).isZero();
            assertThat(run.out()).contains("no operation failed");
        }
    }
}

package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.LockOptions;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** No process of a job outlives the lock of a real {@code ringkv lock}. */
@Tag("system")
@RingKvTest(servers = 1, managers = 1, shards = 1, replicationFactor = 1)
final class LockJobIT {
    /** Starts an orphan that ignores SIGTERM and prints its process id. */
    private static final String ORPHAN = "(sh -c 'trap \"\" TERM; echo $$; exec sleep 600' &); ";

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    @Test
    void releasesTheLockOnlyWhenOrphansAreGone(EmbeddedCluster cluster) {
        try (CommandRun holder = lock(cluster, "orphans", "1h", "1s", ORPHAN + "sleep 600")) {
            String orphan = awaitOutput(holder, "\n");
            signal("TERM", holder);
            try (DistributedLock next =
                    cluster.client().blocking().lock(Bytes.utf8("orphans"), LockOptions.defaults())) {
                assertThat(isRunning(orphan)).isFalse();
            }
            assertThat(holder.exitCode()).as(holder.said()).isEqualTo(143);
        }
    }

    @Test
    void stopsTheJobBeforeALeaseThatCannotBeRenewedExpires(EmbeddedCluster cluster) {
        try (CommandRun holder =
                lock(cluster, "cut-off", "9s", "1h", ORPHAN + "trap 'sleep 1; echo cleaned up' TERM; sleep 600")) {
            String orphan = awaitOutput(holder, "\n");
            cluster.runningServers().forEach(cluster::kill);
            // A job whose lease has already expired does not get a second to clean up.
            awaitOutput(holder, "cleaned up");
            EmbeddedCluster.await(PATIENCE, () -> !isRunning(orphan), holder::said);
            cluster.restoreAll();
            assertThat(holder.exitCode()).as(holder.said()).isEqualTo(4);
        }
    }

    @Test
    void forwardsSignalsIsNotSuspendedAndTakesTheJobAlongWhenKilled(EmbeddedCluster cluster) {
        String script = "trap 'echo one' USR1; trap 'echo two' USR2; " + ORPHAN + "while :; do sleep 0.1; done";
        try (CommandRun holder = lock(cluster, "signals", "1h", "1h", script)) {
            String orphan = awaitOutput(holder, "\n");
            List.of("TSTP", "QUIT", "USR1").forEach(name -> signal(name, holder));
            awaitOutput(holder, "one");
            signal("USR2", holder);
            assertThat(awaitOutput(holder, "two").lines()).containsExactly(orphan, "one", "two");
            signal("KILL", holder);
            EmbeddedCluster.await(PATIENCE, () -> !isRunning(orphan), holder::said);
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void waitsForACommandThatStartsItsOwnSession(EmbeddedCluster cluster) {
        try (CommandRun holder = lock(cluster, "session", "1h", "1s", "exec setsid sh -c 'exit 42'")) {
            assertThat(holder.exitCode()).as(holder.said()).isEqualTo(42);
        }
    }

    @Test
    void aDeletedKeyEndsTheGracePeriod(EmbeddedCluster cluster) {
        try (CommandRun holder =
                lock(cluster, "grace", "1h", "1h", "trap 'echo stopping' TERM; echo $$; while :; do sleep 0.1; done")) {
            String job = awaitOutput(holder, "\n");
            signal("TERM", holder);
            awaitOutput(holder, "stopping");
            cluster.client().blocking().delete("grace");
            EmbeddedCluster.await(PATIENCE, () -> !isRunning(job), holder::said);
            assertThat(holder.out().lines()).containsExactly(job, "stopping");
        }
    }

    @Test
    void theJobHasTheCallersEnvironment(EmbeddedCluster cluster) {
        Map<String, String> variables = Map.of(
                "LC_ALL",
                "C",
                "RINGKV_OUT_TERMINAL",
                "0",
                "root",
                "a=b\nc",
                "options",
                "",
                "RINGKV_ENDPOINTS",
                cluster.endpoints());
        assertThat(output(variables, ClusterProcesses.LAUNCHER.toString(), "lock", "env", "--timeout=1m", "--", "env")
                        .lines()
                        .filter(line -> !line.startsWith("RINGKV_LOCK_")))
                .containsExactlyInAnyOrderElementsOf(
                        output(variables, "env").lines().toList());
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theJobReadsItsTerminal(EmbeddedCluster cluster) {
        Map<String, String> variables =
                Map.of("LAUNCHER", ClusterProcesses.LAUNCHER.toString(), "RINGKV_ENDPOINTS", cluster.endpoints());
        String command = "\"$LAUNCHER\" lock terminal --timeout=1m -- sh -c 'read word </dev/tty; echo got $word'";
        assertThat(output(variables, "sh", "-c", "echo yes | script -qec \"$0\" /dev/null", command))
                .contains("got yes");
    }

    private CommandRun lock(EmbeddedCluster cluster, String name, String ttl, String killAfter, String script) {
        return CommandRun.start(
                root,
                Map.of("RINGKV_ENDPOINTS", cluster.endpoints()),
                List.of(
                        ClusterProcesses.LAUNCHER.toString(),
                        "lock",
                        name,
                        "--ttl=" + ttl,
                        "--kill-after=" + killAfter,
                        "--timeout=1m",
                        "--",
                        "sh",
                        "-c",
                        script));
    }

    private static String awaitOutput(CommandRun run, String text) {
        EmbeddedCluster.await(PATIENCE, () -> run.out().contains(text), () -> text + " in " + run.said());
        return run.out().strip();
    }

    private void signal(String name, CommandRun target) {
        output(Map.of(), "sh", "-c", "kill -" + name + " " + target.process().pid());
    }

    /** A zombie has no command. */
    private static boolean isRunning(String pid) {
        return ProcessHandle.of(Long.parseLong(pid))
                .flatMap(process -> process.info().command())
                .isPresent();
    }

    private String output(Map<String, String> variables, String... words) {
        try (CommandRun run = CommandRun.start(root, variables, List.of(words))) {
            assertThat(run.exitCode()).as(run.said()).isZero();
            return run.out();
        }
    }
}

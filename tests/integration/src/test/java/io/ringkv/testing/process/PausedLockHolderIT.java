package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Signals to real {@code ringkv lock} processes. */
@Tag("system")
@Tag("exclusive")
final class PausedLockHolderIT {
    private static final String GUARDED_PUT =
            "\"$0\" txn --timeout 1m --lock \"$RINGKV_LOCK_NAME\" --token \"$RINGKV_LOCK_TOKEN\" \"put owner $1\"";

    /** Prints its token and process id, writes when the file $2 exists, and then stays. */
    private static final String SCRIPT = "echo $RINGKV_LOCK_TOKEN $$; until [ -e \"$2\" ]; do sleep 0.1; done; "
            + GUARDED_PUT + "; echo \"wrote with $?\"; exec sleep 600";

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    private final List<ProcessHandle> commands = new ArrayList<>();

    @Test
    void theSuccessorGetsAHigherTokenAndTheOldHoldersWriteIsRefused() throws IOException {
        Path wake = root.resolve("wake");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
                        .withManagers(1)
                        .withShards(2)
                        .withReplicationFactor(1));
                CommandRun old = lock(cluster, "10s", "old", wake)) {
            long oldToken = awaitToken(old);
            signal("STOP", old);

            try (CommandRun successor = lock(cluster, "1h", "successor", root)) {
                assertThat(awaitToken(successor)).isGreaterThan(oldToken);
                awaitOutput(successor, "wrote with 0");

                Files.createFile(wake);
                awaitOutput(old, "wrote with 4");
                assertThat(old.err()).contains("LOCK_LOST");
                assertThat(value(cluster, "owner")).contains(Bytes.utf8("successor"));

                signal("CONT", old);
                assertThat(old.exitCode()).as(old.said()).isEqualTo(4);
                assertThat(value(cluster, "job")).contains(Bytes.utf8("successor"));

                signal("TERM", successor);
                assertThat(successor.exitCode()).as(successor.said()).isEqualTo(143);
                assertThat(value(cluster, "job"))
                        .as("released long before its TTL")
                        .isEmpty();
                assertThat(commands).hasSize(2).noneMatch(ProcessHandle::isAlive);
            }
        } finally {
            commands.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private CommandRun lock(EmbeddedCluster cluster, String ttl, String name, Path wake) {
        String ringkv = ClusterProcesses.LAUNCHER.toString();
        List<String> words = new ArrayList<>(List.of(ringkv, "lock", "job", "--ttl", ttl, "--value", name));
        words.addAll(List.of(
                "--timeout",
                "1m",
                "--endpoints",
                cluster.endpoints(),
                "--",
                "sh",
                "-c",
                SCRIPT,
                ringkv,
                name,
                wake.toString()));
        return CommandRun.start(root, Map.of(), words);
    }

    private long awaitToken(CommandRun holder) {
        awaitOutput(holder, "\n");
        String[] words = holder.out().split("\\s", -1);
        commands.add(ProcessHandle.of(Long.parseLong(words[1])).orElseThrow());
        return Long.parseLong(words[0]);
    }

    private static void awaitOutput(CommandRun run, String text) {
        EmbeddedCluster.await(Duration.ofMinutes(2), () -> run.out().contains(text), () -> text + " in " + run.said());
    }

    private void signal(String name, CommandRun target) {
        String command = "kill -" + name + " " + target.process().pid();
        try (CommandRun kill = CommandRun.start(root, Map.of(), List.of("sh", "-c", command))) {
            assertThat(kill.exitCode()).as(kill.said()).isZero();
        }
    }

    private static Optional<Bytes> value(EmbeddedCluster cluster, String key) {
        return cluster.client().blocking().get(key, LongTimeouts.READ).value();
    }
}

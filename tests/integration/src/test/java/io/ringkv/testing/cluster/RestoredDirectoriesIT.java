package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.Consistency;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.store.read.ShardReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Data directories are put back to older copies: all of them, or one that then helps to elect a leader. */
@SuppressWarnings("NullAway.Init") // each test starts the cluster that it needs
final class RestoredDirectoriesIT {
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final Bytes VALUE = Bytes.utf8("v");

    @TempDir
    private Path root;

    private EmbeddedCluster cluster;

    private record Run(int exitCode, String output) {}

    private void start(int servers, int managers) {
        cluster = EmbeddedCluster.start(new EmbeddedClusterOptions(
                servers,
                managers,
                1,
                0,
                root.resolve("data"),
                Duration.ofMinutes(10),
                300,
                600,
                Map.of(),
                false,
                false,
                false));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void appliesEveryWriteThatItAcknowledgesAfterTheWholeClusterWasRestored() throws Exception {
        start(1, 1);
        stopAndCopy("s1");
        stopAndCopy("m1");
        cluster.restoreAll();
        BlockingRingKvClient old = cluster.client().blocking();
        for (int i = 0; i < 20; i++) {
            put(old, "lost/" + i);
        }
        cluster.stop("s1");
        cluster.stop("m1");
        restore("s1");
        restore("m1");
        cluster.restoreAll();

        assertThat(old.get(Bytes.utf8("lost/0"), LongTimeouts.READ.withConsistency(Consistency.SESSION))
                        .value())
                .as("a session read whose token names a lost revision")
                .isEmpty();
        try (RingKvClient young = cluster.newClient()) {
            for (int i = 0; i < 30; i++) {
                put(young.blocking(), "young/" + i);
                put(old, "old/" + i);
            }
        }
        for (int i = 0; i < 30; i++) {
            for (String key : List.of("young/" + i, "old/" + i)) {
                assertThat(old.get(Bytes.utf8(key), LongTimeouts.READ).value())
                        .as(key)
                        .contains(VALUE);
            }
        }

        Files.move(root.resolve("data"), root.resolve("moved"));
        assertThat(List.of(
                        cluster.server("s1").failure().get(PATIENCE.toSeconds(), TimeUnit.SECONDS),
                        cluster.manager("m1").failure().get(PATIENCE.toSeconds(), TimeUnit.SECONDS)))
                .extracting(RingKvException::code)
                .containsOnly(ErrorCode.DATA_DIRECTORY_LOST);
    }

    @Test
    @Tag("system")
    void keepsAndReportsTheCommittedEntriesThatARestoredServerMadeItsShardForget() throws IOException {
        start(3, 1);
        long restored = cluster.server("s1").id().value();
        cluster.kill("s2");
        stopAndCopy("s1");
        cluster.restart("s1");
        // The acknowledgement of the second write records that the first is committed.
        for (String key : List.of("the lost write", "another")) {
            put(cluster.client().blocking(), key);
            ShardReader replica =
                    cluster.server("s3").replicas().replicas().get(0).reader();
            await(key + " on s3", () -> replica.get(key.getBytes(StandardCharsets.UTF_8)) != null);
        }
        replaceHistory("s1", restored, "s2", "s3");
        put(cluster.client().blocking(), "after");

        cluster.restart("s3");

        awaitLoss("DATA LOSS in shard 1 on s3");
        cluster.awaitReady(PATIENCE);
        assertThat(quarantineOf("s3")).contains("the lost write");
        cluster.kill("s3");
        cluster.stop("m1");
        cluster.restoreAll();
        awaitLoss("DATA LOSS in shard 1 on s3");
        assertThat(run("recover", "acknowledge", "--shard", "2").output()).contains("No loss is reported");
        acknowledge("s3");
        await("a healthy status", () -> run("status").exitCode() == 0);
        assertThat(quarantineOf("s3")).contains("the lost write");
    }

    @Test
    @Tag("system")
    void keepsAndReportsTheCommittedEntriesThatARestoredManagerMadeItsGroupForget() throws Exception {
        start(1, 3);
        await("the cluster on m3", () -> cluster.manager("m3").state().isPlaced());
        long restored = cluster.manager("m1").self().id().value();
        cluster.kill("m2");
        stopAndCopy("m1");
        cluster.restart("m1");
        for (boolean paused : List.of(true, false)) {
            await("the change", () -> run("op", paused ? "pause" : "resume").exitCode() == 0);
            await(
                    "the change on m3",
                    () -> cluster.manager("m3").state().operations().paused() == paused);
        }
        replaceHistory("m1", restored, "m2", "m3");
        await("a manager leader", () -> cluster.managerLeader() != null);

        cluster.restart("m3");

        cluster.manager("m3").gone().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        cluster.kill("m3");
        cluster.restart("m3");
        awaitLoss("DATA LOSS in the managers' log on m3");
        assertThat(quarantineOf("m3")).isNotEmpty();
        acknowledge("m3");
    }

    private static void put(BlockingRingKvClient client, String key) {
        client.put(Bytes.utf8(key), VALUE, LongTimeouts.WRITE);
    }

    /** Kills the two members that have the latest entries, and starts a majority that lacks them. */
    private void replaceHistory(String restored, long id, String lagging, String witness) throws IOException {
        cluster.kill(restored);
        cluster.kill(witness);
        restore(restored);
        // As after a host crash. Otherwise chance decides whether the witness has a higher term and is elected.
        Path raft = directoryOf(restored).resolve("raft");
        try (Stream<Path> groups = Files.list(raft).filter(Files::isDirectory)) {
            for (Path group : groups.toList()) {
                GroupDirectory.of(raft, GroupId.parse(String.valueOf(group.getFileName())))
                        .raiseTermAfterHostStop(id);
            }
        }
        cluster.restart(restored);
        cluster.restart(lagging);
    }

    private void awaitLoss(String line) {
        await(line, () -> {
            Run status = run("status");
            return status.exitCode() == 8 && status.output().contains(line);
        });
        await("the doctor's finding", () -> run("doctor").output().contains("ringkv recover acknowledge"));
    }

    private void acknowledge(String member) {
        Path losses = directoryOf(member).resolve("losses");
        // The command fails, or sees no loss, while the managers elect a leader.
        await("the acknowledgement", () -> run("recover", "acknowledge").exitCode() == 0 && isEmpty(losses));
        assertThat(run("status").output()).doesNotContain("DATA LOSS");
    }

    private static boolean isEmpty(Path directory) {
        String[] names = directory.toFile().list();
        return names != null && names.length == 0;
    }

    private Run run(String... words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        int exitCode = CommandCall.run(out, out, Map.of("RINGKV_ENDPOINTS", cluster.endpoints()), words);
        return new Run(exitCode, out.toString(StandardCharsets.UTF_8));
    }

    private static void await(String what, BooleanSupplier condition) {
        EmbeddedCluster.await(PATIENCE, condition, () -> what + " is missing");
    }

    /** The contents of a member's quarantined log segments. */
    private String quarantineOf(String member) throws IOException {
        StringBuilder text = new StringBuilder();
        try (Stream<Path> files = Files.walk(directoryOf(member).resolve("quarantine"))) {
            for (Path file : files.toList()) {
                if (String.valueOf(file.getFileName()).startsWith("log_")) {
                    text.append(
                            Files.readString(file, StandardCharsets.ISO_8859_1).replace("\0", ""));
                }
            }
        }
        return text.toString();
    }

    private Path directoryOf(String member) {
        return root.resolve("data").resolve(member);
    }

    private void stopAndCopy(String member) throws IOException {
        cluster.stop(member);
        Path from = directoryOf(member);
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(
                        file, root.resolve(member).resolve(from.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    private void restore(String member) throws IOException {
        DurableFiles.deleteTree(directoryOf(member));
        Files.move(root.resolve(member), directoryOf(member));
    }
}

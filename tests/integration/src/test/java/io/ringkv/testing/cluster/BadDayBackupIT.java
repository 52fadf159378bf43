package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.cli.Main;
import io.ringkv.cli.backup.PrefixRestore;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.BackupArchive;
import io.ringkv.client.backup.BackupWriter;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.support.archive.Archive;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Backs up and restores one node beside cold copies, lost files, deleted keyspaces and busy applications. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // set before the tests
final class BadDayBackupIT {
    private static final Duration WAIT = Duration.ofMinutes(2);

    private Path data;
    private EmbeddedCluster cluster;

    @BeforeAll
    void start(@TempDir Path directory) {
        data = directory.resolve("n1");
        cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1).withShards(2).withDirectory(directory));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private CommandOutput command(Object... words) {
        return CommandOutput.of(
                Stream.concat(Stream.of(words), Stream.of("--timeout", "2m", "--endpoints", cluster.endpoints()))
                        .toArray());
    }

    private String run(Object... words) {
        return command(words).exitsWith(0).out();
    }

    private void put(String prefix, int count) {
        try (RingKvClient client = cluster.newClient()) {
            IntStream.range(0, count)
                    .forEach(i -> client.blocking().put(Bytes.utf8(prefix + i), Bytes.utf8("v"), LongTimeouts.WRITE));
        }
    }

    private void restartAfterCopying(Path from, Path to) throws IOException {
        cluster.stop("n1");
        DurableFiles.deleteTree(to);
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
        cluster.restart("n1");
        cluster.awaitReady(WAIT);
    }

    @Test
    void anArchiveContinuesAfterARestartButNotAfterAReturnToAColdCopy(@TempDir Path directory) throws IOException {
        Path archive = directory.resolve("archive");
        run("backup", "follow", archive, "--once");
        restartAfterCopying(data, directory.resolve("cold"));

        EmbeddedCluster.await(
                WAIT,
                () -> command("status").out().contains("newest point"),
                () -> "the age of the point in the status");
        assertThat(command("doctor").out()).contains("the newest point is");

        put("shop/lost", 10);
        assertThat(command("backup", "follow", archive, "--once").exitsWith(0).err())
                .doesNotContain("copied again");
        restartAfterCopying(directory.resolve("cold"), data);
        put("shop/order", 60);

        assertThat(command("backup", "follow", archive, "--once").exitsWith(0).err())
                .contains("cold copy");
        assertThat(run("backup", "restore", archive, "--prefix", "shop/", "--at", "0s ago", "--dry-run"))
                .contains("0 created, 0 replaced, 0 deleted, 60 unchanged");
        String earlier = CommandOutput.of("backup", "list", archive, "-o", "raw")
                .out()
                .lines()
                .toList()
                .get(1);
        assertThat(run("backup", "restore", archive, "--prefix", "shop/", "--at", earlier, "--dry-run"))
                .contains("10 created, 0 replaced, 60 deleted");
    }

    @Test
    void aRunningFollowNoticesAReturnToACopyFromBeforeASplit(@TempDir Path directory) throws Exception {
        restartAfterCopying(data, directory.resolve("cold"));
        try (RingKvClient client = cluster.newClient()) {
            Splits.split(
                    client, client.blocking().shardMap().shards().get(0).id().value());
        }
        Path archive = directory.resolve("archive");
        IntSupplier points =
                () -> Archive.isArchive(archive) ? Archive.open(archive).list().size() : 0;
        Thread follow = new Thread(() -> command("backup", "follow", archive, "--point-every", "1s"));
        follow.start();
        try {
            EmbeddedCluster.await(WAIT, () -> points.getAsInt() > 0, () -> "the first point");
            restartAfterCopying(directory.resolve("cold"), data);
            int before = points.getAsInt();

            EmbeddedCluster.await(WAIT, () -> points.getAsInt() > before + 1, () -> "points after the return");
        } finally {
            follow.interrupt();
            follow.join();
        }
    }

    @Test
    void aPrefixReturnsWithItsTtlsAndLeasesAndWhatCannotIsListed(@TempDir Path directory) {
        String live = run("lease", "grant", "1h", "-o", "raw").strip();
        String ended = run("lease", "grant", "1h", "-o", "raw").strip();
        run("put", "site/licence", "valid", "--ttl", "720h");
        run("put", "site/member", "1", "--lease", live);
        run("put", "site/gone", "1", "--lease", ended);
        run("put", "--base64", "/wA=", "AQ==");
        run("backup", "follow", directory.resolve("archive"), "--once");
        run("backup", "create", directory.resolve("backup"));
        run("lease", "revoke", ended);

        for (Path source : List.of(directory.resolve("archive"), directory.resolve("backup"))) {
            run("put", "site/licence", "valid", "--ttl", "10m");
            run("del", "site/member");
            run("del", "--base64", "/wA=");

            assertThat(command("backup", "restore", source, "--prefix", "site/", "--yes")
                            .exitsWith(1)
                            .out())
                    .contains("skipped site/gone: its lease " + ended + " has ended", "1 created, 1 replaced");
            assertThat(run("ttl", "site/licence", "-o", "json")).containsPattern("remainingMillis\\D+259\\d{7}");
            assertThat(run("ttl", "site/member", "-o", "json")).contains(live);
            assertThat(run("backup", "restore", source, "--prefix", "", "--dry-run"))
                    .contains("1 created, 0 replaced");
            assertThat(run("backup", "restore", source, "--base64", "--prefix", "/w==", "--yes"))
                    .contains("1 created");
        }
        // The restore has not made a lock of the leased key.
        run("backup", "create", directory.resolve("later"));
        run("del", "site/member");
        assertThat(run("backup", "restore", directory.resolve("later"), "--prefix", "site/", "--yes"))
                .contains("1 created");
        run("lease", "revoke", live);
    }

    @Test
    void aKeyThatChangesDuringThePrefixRestoreIsListed(@TempDir Path directory) {
        put("busy/", 2);
        run("backup", "create", directory);
        List<String> skipped = new ArrayList<>();
        try (RingKvClient client = cluster.newClient()) {
            new PrefixRestore(client, WAIT, true, (key, decision) -> {
                        if (decision.outcome() == PrefixRestore.Outcome.SKIPPED) {
                            skipped.add(key.toUtf8() + ": " + decision.reason());
                        } else {
                            client.blocking().put(Bytes.utf8("busy/1"), Bytes.utf8("later"), LongTimeouts.WRITE);
                        }
                    })
                    .run(Backup.check(directory, Progress.NONE), ByteString.copyFromUtf8("busy/"), Progress.NONE);
        }

        assertThat(skipped).containsExactly("busy/1: it was changed during the restore");
    }

    @Test
    void aKeyspaceThatIsDeletedDuringABackupIsNamedAndTheOthersAreSaved(@TempDir Path directory) {
        List<String> names = List.of("one", "two", "three", "four");
        names.forEach(name -> run("keyspace", "create", name));
        ByteArrayOutputStream stream = new ByteArrayOutputStream();
        Progress deleting = new Progress() {
            @Override
            public void begin(String verb, long totalBytes) {
                run("keyspace", "delete", "one", "--yes");
                run("keyspace", "delete", "two", "--yes");
            }
        };
        try (RingKvClient client = cluster.newClient()) {
            BackupWriter.write(Shards.of(client), stream, null, WAIT, InstantSource.system(), deleting);
        }
        BackupArchive.extract(new ByteArrayInputStream(stream.toByteArray()), directory);
        Manifest manifest = Backup.check(directory, Progress.NONE).manifest();

        assertThat(manifest.keyspaces()).map(Manifest.Keyspace::name).containsExactlyInAnyOrder("three", "four");
        assertThat(manifest.deletedKeyspaces()).containsExactlyInAnyOrder("one", "two");
    }

    @Test
    void theManualsCopyLosesOnlyWhatRetentionDeleted(@TempDir Path directory) throws Exception {
        Path archive = directory.resolve("archive");
        Path copy = directory.resolve("copy");
        run("backup", "follow", archive, "--once");
        copyAsTheManualSays(archive, copy);
        String first =
                CommandOutput.of("backup", "list", copy, "-o", "raw").out().strip();
        DurableFiles.deleteTree(archive.resolve("bases"));
        run("backup", "follow", archive, "--once");
        copyAsTheManualSays(archive, copy);

        CommandOutput.of("backup", "verify", copy, "--files-only", "--at", first)
                .exitsWith(0);

        EmbeddedCluster.await(
                WAIT,
                () -> run("backup", "follow", archive, "--once", "--keep", "1s").contains("Point")
                        && !Files.exists(archive.resolve("points/000000001.point")),
                () -> "the deletion of the first point");
        copyAsTheManualSays(archive, copy);

        assertThat(CommandOutput.of("backup", "list", copy).out())
                .isEqualTo(CommandOutput.of("backup", "list", archive).out());
        CommandOutput.of("backup", "verify", copy, "--files-only").exitsWith(0);
    }

    @Test
    void anArchiveThatLostItsPointsGivesNoNumberTwice(@TempDir Path archive) throws IOException {
        run("backup", "follow", archive, "--once");
        run("backup", "follow", archive, "--once");
        DurableFiles.deleteTree(archive.resolve("points"));

        assertThat(command("backup", "follow", archive, "--once").exitsWith(0).err())
                .contains("lost its newest points, up to number 2");

        assertThat(archive.resolve("points").toFile().list()).containsExactly("000000003.point");
        CommandOutput.of("backup", "verify", archive, "--files-only").exitsWith(0);
    }

    /** Runs the recipe up to its one ringkv command, that command in this process, and then the rest. */
    private static void copyAsTheManualSays(Path archive, Path copy) throws Exception {
        String recipe = Files.readString(SourceTree.path("docs/operate/backup.md"))
                .replaceFirst("(?s).*### Copy it to an object store.*?```sh\n(.*?)```.*", "$1")
                .replace("store:backups/archive", copy.toString())
                .replace("/backups/archive", archive.toString());
        String[] halves = recipe.split(Pattern.quote("| ringkv backup expired " + archive + " |"), -1);
        ByteArrayOutputStream expired = new ByteArrayOutputStream();
        CliContext context = new CliContext(
                new ByteArrayInputStream(shell(halves[0], new byte[0])),
                expired,
                System.err,
                Map.of(),
                false,
                false,
                RingKvClient::connect,
                false);
        assertThat(Main.run(context, "backup", "expired", archive.toString())).isZero();
        shell(halves[1], expired.toByteArray());
    }

    private static byte[] shell(String script, byte[] input) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", script).redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put("RCLONE_CONFIG", "/dev/null");
        builder.environment()
                .merge(
                        "PATH",
                        Prerequisites.program("rclone").resolveSibling("").toString(),
                        (path, own) -> own + ":" + path);
        Process process = builder.start();
        try (OutputStream in = process.getOutputStream()) {
            in.write(input);
        }
        byte[] output = process.getInputStream().readAllBytes();
        assertThat(process.waitFor()).as(script).isZero();
        return output;
    }
}

package io.ringkv.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.CommandRun;
import io.ringkv.cli.MemoryClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.PutResult;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class TransferCommandsTest {
    private final MemoryClient client = new MemoryClient();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @Test
    void exportHasTheDigestOfTheImportAndIsInKeyOrder() throws IOException {
        Path input = input(1000);

        CommandRun imported = CommandRun.of(client, "import", input.toString(), "--parallel", "7");
        CommandRun exported = CommandRun.of(client, "export");

        assertThat(imported.exitCode()).as(imported.err()).isZero();
        assertThat(digest(imported.out())).isEqualTo(digest(exported.err()));
        assertThat(exported.out().lines()).hasSize(1000).isSorted();
        assertThat(CommandRun.of(client, "export", "-").out()).isEqualTo(exported.out());
    }

    /** If each failed export left a partial file, the disk would eventually fill up. */
    @Test
    void anExportThatFailsLeavesWhatWasThere() throws IOException {
        client.put(Bytes.utf8("a"), Bytes.utf8("1")).join();
        Path file = Files.writeString(directory.resolve("all.tsv"), "before");
        client.scanFailure = new RingKvException(ErrorCode.NO_LEADER, "Shard 1 has none");

        assertThat(CommandRun.of(client, "export", file.toString()).exitCode()).isEqualTo(5);
        assertThat(file).hasContent("before");
        assertThat(directory).isDirectoryNotContaining("glob:**.partial");
    }

    @Test
    void exportCanBeImportedAgain() throws IOException {
        client.put(Bytes.wrap(new byte[] {(byte) 0xfe, 0}), Bytes.wrap(new byte[] {(byte) 0xff}))
                .join();
        client.put(Bytes.utf8("text"), Bytes.utf8("a\nb")).join();
        for (String name : new String[] {"all.jsonl", "all.tsv", "all.csv", "all.json", "all.tsv.gz"}) {
            Path file = directory.resolve(name);
            MemoryClient other = new MemoryClient();

            CommandRun exported = CommandRun.of(client, "export", file.toString());
            CommandRun imported = CommandRun.of(other, "import", file.toString());

            assertThat(digest(imported.out())).isEqualTo(digest(exported.out()));
            assertThat(other.data.keySet()).isEqualTo(client.data.keySet());
        }
    }

    @Test
    void emptyInputHasAnEmptyDigest() {
        CommandRun run = CommandRun.withInput(client, "", "import", "-", "-o", "jsonl");

        assertThat(run.out())
                .contains("\"complete\":true")
                .contains("\"records\":0")
                .contains("\"digest\":\"00000000000000000000000000000000\"");
    }

    @Test
    void anInterruptedImportResumes() throws IOException {
        Path input = input(100);
        client.writesLeft = 40;

        CommandRun cut = CommandRun.of(client, "import", input.toString());
        client.writesLeft = 60;
        CommandRun resumed = CommandRun.of(client, "import", input.toString());

        assertThat(cut.exitCode()).isEqualTo(5);
        assertThat(cut.out()).startsWith("acknowledged 40 records");
        assertThat(cut.err()).contains("Run the same import again", "input.jsonl.progress", "--restart");
        assertThat(resumed.err()).contains("input.jsonl.progress");
        assertThat(resumed.exitCode()).as(resumed.err()).isZero();
        assertThat(resumed.out()).startsWith("imported 100 records (40 of them by an earlier run)");
        assertThat(digest(resumed.out()))
                .isEqualTo(digest(CommandRun.of(client, "export").err()));
        assertThat(directory.resolve("input.jsonl.progress")).doesNotExist();
    }

    @Test
    void restartIgnoresTheProgressFile() throws IOException {
        Path input = input(100);
        client.writesLeft = 40;
        CommandRun.of(client, "import", input.toString());
        client.data.clear();
        client.writesLeft = 100;

        CommandRun run = CommandRun.of(client, "import", input.toString(), "--restart");

        assertThat(run.out()).startsWith("imported 100 records  digest");
        assertThat(client.data).hasSize(100);
        assertThat(CommandRun.of(client, "import", input.toString(), "--restart", "--progress-file", input.toString())
                        .exitCode())
                .isEqualTo(2);
        assertThat(input).exists();
    }

    @Test
    void aFileWithALateErrorIsNotWrittenAtAll() throws IOException {
        Path input = input(100);
        Files.writeString(input, Files.readString(input) + "{\"key\":\"\",\"value\":\"b\"}\n");

        CommandRun run = CommandRun.of(client, "import", input.toString());

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("Line 101", "Nothing was written").doesNotContain("again");
        assertThat(client.data).isEmpty();
        assertThat(directory).isDirectoryNotContaining("glob:**.progress");
    }

    @Test
    void aDryRunShowsTheRecordsAndTheDigestButWritesNothing() {
        String table = "key;value\nx;\u001b[2J\n";

        CommandRun text = CommandRun.withInput(client, table, "import", "-", "--dry-run");
        CommandRun json = CommandRun.withInput(client, table, "import", "-", "--dry-run", "-o", "jsonl");

        assertThat(client.data).isEmpty();
        assertThat(text.out()).contains("semicolon", "would import 1 records").doesNotContain("\u001b");
        assertThat(json.out()).contains("\"records\":1", "\"first\":[{\"key\":\"x\"");
        assertThat(digest(text.out()))
                .isEqualTo(digest(
                        CommandRun.withInput(client, table, "import", "-").out()));
    }

    @Test
    void progressOfAnotherInputIsRefused() throws IOException {
        Path input = input(100);
        client.writesLeft = 40;
        CommandRun.of(client, "import", input.toString());
        client.writesLeft = 100;
        Files.writeString(input, Files.readString(input).replace("value 3\"", "changed\""));

        CommandRun run = CommandRun.of(client, "import", input.toString());

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("belongs to a different input");
        assertThat(client.writesLeft).isEqualTo(100);
    }

    /** Otherwise the first records would count as acknowledged and never reach the second cluster. */
    @Test
    void progressInAnotherClusterIsRefused() throws IOException {
        Path input = input(100);
        client.writesLeft = 40;
        CommandRun.of(client, "import", input.toString());
        MemoryClient other = new MemoryClient();
        other.cluster = new ClusterId(new UUID(3, 4));

        CommandRun refused = CommandRun.of(other, "import", input.toString());

        assertThat(refused.exitCode()).isEqualTo(2);
        assertThat(refused.err()).contains("into another cluster").contains("--restart", "--progress-file");
        assertThat(other.data).isEmpty();
        client.writesLeft = 60;
        assertThat(CommandRun.of(client, "import", input.toString()).exitCode()).isZero();
    }

    /** The import must not wait indefinitely for a put that was never sent. */
    @Test
    void aRecordThatTheClientRefusesIsNamedByItsLine() {
        String good = "{\"key\":\"a\",\"value\":\"b\"}\n";

        CommandRun noKey = CommandRun.withInput(client, good + "{\"key\":\"\",\"value\":\"b\"}\n", "import", "-");
        CommandRun large = CommandRun.withInput(
                client, good + "{\"key\":\"c\",\"value\":\"" + "x".repeat(2 << 20) + "\"}\n", "import", "-");

        assertThat(noKey.exitCode()).isEqualTo(2);
        assertThat(noKey.err())
                .startsWith("KEY_EMPTY: Line 2 ")
                .contains("The first 1 records")
                .doesNotContain("again");
        assertThat(large.exitCode()).isEqualTo(9);
        assertThat(large.err()).startsWith("VALUE_TOO_LARGE: Line 2 ");
    }

    /** An import must not report "not applied, safe to retry" if one of its records may have been applied. */
    @Test
    void anUnknownOutcomeDecidesTheExitCode() throws IOException {
        CompletableFuture<PutResult> first = new CompletableFuture<>();
        client.puts = (key, value, atOnce) -> {
            if (key.equals(Bytes.utf8("key0"))) {
                return first;
            }
            first.completeExceptionally(new RingKvException(ErrorCode.UNAVAILABLE, "Not now"));
            return CompletableFuture.failedFuture(new RingKvException(ErrorCode.OUTCOME_UNKNOWN, "Who knows"));
        };

        CommandRun run = CommandRun.of(client, "import", input(2).toString());

        assertThat(run.exitCode()).isEqualTo(6);
        assertThat(run.err()).startsWith("OUTCOME_UNKNOWN: Line 2 ");
    }

    @Test
    void aProgressFileThatCannotBeWrittenFailsNoImport() throws IOException {
        String nowhere = directory.resolve("none").resolve("progress").toString();

        CommandRun whole = CommandRun.of(client, "import", input(5).toString(), "--progress-file", nowhere);
        client.writesLeft = 3;
        CommandRun cut = CommandRun.of(client, "import", input(5).toString(), "--progress-file", nowhere);

        assertThat(whole.exitCode()).as(whole.err()).isZero();
        assertThat(cut.exitCode()).isEqualTo(5);
        assertThat(cut.err()).containsOnlyOnce("cannot be written").doesNotContain("resumes");
    }

    /** If the pipe were replaced by a file, its reader would wait indefinitely. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void pipesAreWrittenAndReadAsTheyAre() throws Exception {
        Path pipe = directory.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        CommandRun.of(client, "import", input(1000).toString());
        MemoryClient other = new MemoryClient();
        other.writesLeft = 999;

        CompletableFuture<CommandRun> reading = CompletableFuture.supplyAsync(
                () -> CommandRun.of(other, "import", pipe.toString()), Threads.perTask("test-task"));
        CommandRun exported = CommandRun.of(client, "export", pipe.toString());

        assertThat(exported.exitCode()).as(exported.err()).isZero();
        assertThat(reading.get().out()).startsWith("acknowledged 999 records");
        assertThat(other.data).hasSize(999);
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files).containsExactlyInAnyOrder(pipe, directory.resolve("input.jsonl"));
        }
    }

    /** If the link were replaced by a file, its target would keep the old content. */
    @Test
    void exportFollowsALink() throws IOException {
        client.put(Bytes.utf8("a"), Bytes.utf8("b")).join();
        Path file = directory.resolve("file");
        Path link = Files.createSymbolicLink(directory.resolve("link"), Path.of("file"));

        for (int run = 0; run < 2; run++) { // the file is not there at first
            assertThat(CommandRun.of(client, "export", link.toString()).exitCode())
                    .isZero();
            assertThat(link).isSymbolicLink();
            assertThat(Files.readString(file)).isEqualTo("{\"key\":\"a\",\"value\":\"b\"}\n");
        }
    }

    @Test
    void aNewExportIsPrivateAndAReplacedFileKeepsItsMode() throws IOException {
        client.put(Bytes.utf8("db/password"), Bytes.utf8("secret")).join();
        Path file = directory.resolve("all.jsonl");
        Path link = Files.createSymbolicLink(directory.resolve("link"), file);

        assertThat(CommandRun.of(client, "export", file.toString()).exitCode()).isZero();
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));

        for (String mode : List.of("rw-------", "rw-r-----")) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
            assertThat(CommandRun.of(client, "export", link.toString()).exitCode())
                    .isZero();
            assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString(mode));
        }
    }

    @Test
    void aKeyThatBeginsLikeAByteOrderMarkComesBack() {
        client.put(Bytes.utf8("\ufeffkey"), Bytes.utf8("b")).join();
        Path file = directory.resolve("all.tsv");
        MemoryClient other = new MemoryClient();

        CommandRun.of(client, "export", file.toString());
        CommandRun.of(other, "import", file.toString());

        assertThat(other.data).containsOnlyKeys(Bytes.utf8("\ufeffkey"));
    }

    @Test
    void damagedProgressFileIsRefused() throws IOException {
        Path input = input(3);
        Files.writeString(directory.resolve("input.jsonl.progress"), "nonsense");

        assertThat(CommandRun.of(client, "import", input.toString()).err()).contains("progress file");
    }

    @Test
    void lastRecordOfAKeyWins() {
        StringBuilder input = new StringBuilder();
        for (int i = 0; i < 50; i++) {
            input.append("same\t").append(i).append('\n');
        }

        CommandRun run = CommandRun.withInput(client, input.toString(), "import", "-", "--format", "tsv");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(CommandRun.of(client, "get", "same").out()).isEqualTo("49\n");
    }

    @Test
    void malformedLineIsNamedByNumber() {
        CommandRun run = CommandRun.withInput(client, "{\"key\":\"a\",\"value\":\"b\"}\n\nrubbish\n", "import", "-");

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("Line 3");
        assertThat(client.data).hasSize(1);
    }

    @Test
    void missingInputIsNamed() {
        CommandRun run =
                CommandRun.of(client, "import", directory.resolve("none").toString());

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("cannot be read");
    }

    @Test
    void digestOnlyWritesNoData() {
        client.put(Bytes.utf8("a"), Bytes.utf8("b")).join();

        assertThat(CommandRun.of(client, "export", "--digest-only").out()).startsWith("exported 1 records  digest ");
    }

    private Path input(int records) throws IOException {
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < records; i++) {
            lines.append("{\"key\":\"key")
                    .append(i)
                    .append("\",\"value\":\"value ")
                    .append(i)
                    .append("\"}\n");
        }
        return Files.writeString(directory.resolve("input.jsonl"), lines);
    }

    private static String digest(String text) {
        Matcher matcher = Pattern.compile("digest ([0-9a-f]{32})").matcher(text);
        assertThat(matcher.find()).as(text).isTrue();
        return matcher.group(1);
    }
}

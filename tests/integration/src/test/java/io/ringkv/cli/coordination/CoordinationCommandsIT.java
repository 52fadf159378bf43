package io.ringkv.cli.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.common.limit.Limits;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands for transactions, watches, history, leases and locks, on one cluster. Each test has its own keys. */
final class CoordinationCommandsIT {
    @SuppressWarnings("NullAway.Init") // set before all tests
    private static EmbeddedCluster cluster;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @BeforeAll
    static void startCluster() {
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withShards(3)
                .withReplicationFactor(1));
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @Test
    void txnAppliesAllOperationsOnAnyShardsOrNone() {
        String other = onAnotherShard("t/a");
        assertThat(run(2, "batch", "put t/a 1", "put " + other + " 2").err()).contains("txn");
        assertThat(run(0, "txn", "put t/a 1", "put " + other + " 2").out()).isEqualTo("OK  2 operations\n");

        assertThat(run(4, "txn", "incr t/a", "cas " + other + " 3 --expect 9", "-o", "jsonl")
                        .out())
                .contains("\"applied\":false,\"refusal\":\"VALUE_MISMATCH\",\"failedIndex\":1");
        assertThat(run(4, "txn", "--lock=t/lock", "--token=7", "incr t/a").err())
                .startsWith("LOCK_LOST");
        run(2, "txn", "--lock=t/lock", "--token=0", "incr t/a");
        run(2, "txn", "--lock=t/lock", "incr t/a");
        assertThat(value("t/a")).isEqualTo("1");
    }

    @Test
    void txnTakesMoreOperationsThanABatchAndDelRemovesThemByPrefix() {
        run(9, puts(Limits.MAX_TXN_OPERATIONS + 1));
        run(0, puts(200));
        run(0, "put", "many0", "stays");

        assertThat(run(10, "del", "--prefix", "").err()).contains("--all");
        run(2, "del", "--all", "many0");
        run(2, "del");
        assertThat(run(0, "del", "many/", "--prefix").out()).isEqualTo("200\n");
        run(3, "del", "--prefix", "many/");
        assertThat(value("many0")).isEqualTo("stays");

        run(0, "del", "--prefix", "", "--all");
        run(3, "get", "many0");
    }

    private static String[] puts(int count) {
        return Stream.concat(Stream.of("txn"), IntStream.range(0, count).mapToObj(i -> "put many/" + i + " v"))
                .toArray(String[]::new);
    }

    @Test
    void aShellTransactionSeesItsOwnWritesAndKeepsTheTtlOfACounter() {
        assertThat(shell(
                                0,
                                "put s/n 5 --ttl 1h; put s/old x; begin; incr s/n 2; put s/a 1; cas s/a 2 --expect 1;"
                                        + " remove s/old; mget s/old s/a -o raw; get s/n; commit")
                        .out())
                .isEqualTo("OK\nOK\n7\nOK\nOK\n1\n27\n");
        assertThat(value("s/n")).isEqualTo("7");
        assertThat(run(0, "ttl", "s/n").out()).doesNotContain("none");
        run(3, "get", "s/old");

        assertThat(shell(0, "begin; put s/a 3; abort; get s/a").out()).isEqualTo("OK\n2\n");
        assertThat(shell(4, "begin; put s/a 3; cas s/a 4 --if-absent").err()).contains("KEY_EXISTS", "value \"3\"");
        assertThat(shell(4, "begin; put s/a x; incr s/a").err()).contains("NOT_A_COUNTER");
        assertThat(shell(2, "begin; put s/a 3").err()).contains("was dropped");
        assertThat(shell(2, "commit").err()).contains("No transaction is open");
        assertThat(value("s/a")).isEqualTo("2");
    }

    @Test
    void aShellTransactionRefusesWhatCannotBePartOfIt() {
        for (String command : List.of(
                "begin",
                "disconnect",
                "get r --revision 1",
                "put r 1 --session " + directory.resolve("session"),
                "put r 1 --endpoints " + cluster.endpoints().split(",", -1)[0])) {
            assertThat(shell(2, "begin; " + command + "; commit").err()).contains("cannot be part of a transaction");
        }
        run(3, "get", "r");
    }

    @Test
    void aShellTransactionFailsIfAKeyThatItReadHasChanged() throws IOException {
        try (PipedOutputStream keys = new PipedOutputStream();
                CommandThread shell = new CommandThread(cluster, new PipedInputStream(keys), "shell")) {
            keys.write("begin\nput c/b 1\nincr c/n 41\n".getBytes(UTF_8));
            keys.flush();
            shell.says("41");
            run(3, "get", "c/b");
            run(0, "put", "c/n", "7");
            keys.write("commit\n".getBytes(UTF_8));
            keys.flush();
            assertThat(shell.exitsWith(4).err()).contains("TXN_CONFLICT").doesNotContain("dropped");
        }
        run(3, "get", "c/b");
    }

    @Test
    void aWatchListsThenFollowsAndItsCursorFileResumesIt() {
        String file = "--cursor-file=" + directory.resolve("cursor");
        String[] next = {"watch", "--prefix=w/", "--list", file, "--limit=1"};
        run(0, "put", "w/{k}", "old");
        try (CommandThread watch = start(next)) {
            watch.says("The list is complete");
            run(0, "put", "w/{k}", "a\tb");
            assertThat(watch.exitsWith(0).out()).matches("listed\t\\d+\tw/\\{k}\told\nput\t\\d+\tw/\\{k}\ta\\\\tb\n");
        }
        run(0, "batch", "put w/{k}1 x", "put w/{k}2 y");
        run(0, "del", "w/{k}");
        run(0, "put", "w/{k}", "last");

        assertThat(run(0, next).out().lines()).hasSize(2);
        Matcher cursor = Pattern.compile("\"type\":\"delete\".*\"cursor\":\"(.*)\"")
                .matcher(run(0, "watch", "--prefix=w/", file, "--limit=1", "-o", "json")
                        .out());
        assertThat(cursor.find()).isTrue();
        assertThat(run(0, "watch", "w/", "--prefix", "--cursor", cursor.group(1), "--limit=1", "-o", "raw")
                        .out())
                .isEqualTo("last\n");
    }

    @Test
    void aCursorFileExistsBeforeTheFirstEventAndNoOtherFileIsOverwritten() throws IOException {
        Path file = directory.resolve("cursor");
        try (CommandThread watch = start("watch", "f", "--cursor-file=" + file)) {
            watch.says("Watching");
            assertThat(file).isNotEmptyFile();
        }
        Path notes = Files.writeString(directory.resolve("notes"), "notes");
        assertThat(run(2, "watch", "f", "--cursor-file=" + notes).err()).contains("holds no watch cursor");
        assertThat(notes).hasContent("notes");
        run(2, "watch", "f", "--cursor-file=" + directory);
        run(2, "watch", "f", "--cursor=nonsense");
        run(2, "watch", "--prefix=f", "--from-revision=1");
        run(2, "watch");
    }

    @Test
    void historyIsOffUntilItIsAskedFor() {
        try (EmbeddedCluster fresh = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withShards(1)
                .withReplicationFactor(1))) {
            long lost = put(fresh, "lost");
            put(fresh, "first");
            assertThat(run(fresh, 0, "history", "h").err()).contains("cluster set history always");
            assertThat(run(fresh, 4, "get", "h", "--revision=" + lost).err()).startsWith("HISTORY_GONE");
            assertThat(run(fresh, 4, "watch", "h", "--from-revision=" + lost).err())
                    .contains("HISTORY_GONE", "--list");

            run(fresh, 2, "cluster", "set", "history", "sometimes");
            run(fresh, 2, "cluster", "set", "history", "always", "--plan");
            assertThat(run(fresh, 0, "cluster", "set", "history", "always", "--keep=2h")
                            .out())
                    .contains("2h");
            long second = put(fresh, "second");
            run(fresh, 0, "del", "h");

            assertThat(run(fresh, 0, "history", "h", "--limit=2").out())
                    .matches("REVISION +CHANGE +VALUE\n *\\d+  delete\n *" + second + "  put +second\n");
            assertThat(run(fresh, 0, "get", "h", "--revision=" + second).out()).isEqualTo("second\n");
            assertThat(run(fresh, 0, "watch", "h", "--from-revision=" + second, "--limit=1")
                            .out())
                    .isEqualTo("put\t" + second + "\th\tsecond\n");
            assertThat(run(fresh, 4, "watch", "h", "--from-revision=999999").err())
                    .startsWith("REVISION_NOT_REACHED");
            run(fresh, 3, "history", "never");
        }
    }

    private static long put(EmbeddedCluster on, String value) {
        return on.client().blocking().put("h", value, LongTimeouts.WRITE).revision();
    }

    @Test
    void keysEndWithTheirTtlOrLease() {
        run(0, "put", "e/plain", "v");
        assertThat(run(0, "ttl", "e/plain").out()).isEqualTo("none\n");
        run(3, "ttl", "e/missing");
        run(2, "put", "e/plain", "v", "--ttl=1us");
        String lease = run(0, "lease", "grant", "1h").firstLine();
        run(0, "cas", "e/leased", "v", "--if-absent", "--lease", lease);
        assertThat(run(0, "ttl", "e/leased", "-o", "jsonl").out()).contains("\"lease\":\"" + lease);
        assertThat(run(0, "lease", "list").out()).containsPattern(lease + " +1h ");
        assertThat(run(0, "lease", "renew", lease).out()).contains("1h");

        try (CommandThread watch = start("watch", "--prefix=e/", "--limit=3");
                CommandThread renewal = start("lease", "renew", lease, "--keep-alive")) {
            watch.says("Watching");
            run(0, "put", "e/short", "v", "--ttl=1s");
            renewal.says("renewed").interrupt().exitsWith(130);
            assertThat(watch.exitsWith(0).out())
                    .containsPattern("expire\t\\d+\te/short\n")
                    .containsPattern("expire\t\\d+\te/leased\n");
        }
        run(3, "lease", "renew", lease);
        run(3, "lease", "revoke", lease);
        run(3, "put", "e/plain", "other", "--lease", lease);
        assertThat(value("e/plain")).isEqualTo("v");
        run(0, "lease", "revoke", run(0, "lease", "grant", "1h").firstLine());
    }

    @Test
    void lockGivesTheCommandItsTokenAndPassesOnItsExitCode() throws IOException {
        Path file = directory.resolve("tokens");
        String script = "echo $RINGKV_LOCK_TOKEN >> \"$0\"; exit 42";
        run(42, "lock", "l/job", "--ttl=1h", "--", "sh", "-c", script, file.toString());
        assertThat(run(2, "lock", "l/job", "--ttl=1h", "--", directory + "/missing", "-v")
                        .err())
                .hasLineCount(1);
        run(42, "lock", "l/job", "--ttl=1h", "--max-wait=0", "--", "sh", "-c", script, file.toString());

        assertThat(Files.readAllLines(file).stream().map(Long::valueOf).toList())
                .hasSize(2)
                .isSorted()
                .doesNotHaveDuplicates();
    }

    @Test
    void lockKillsACommandThatIgnoresSigtermWhenItsKeyIsDeleted() throws IOException {
        Path file = directory.resolve("pid");
        String script = "trap '' TERM; echo $$ > \"$0\"; exec sleep 600";
        try (CommandThread holder =
                start("lock", "l/lost", "--ttl=1h", "--kill-after=100ms", "--", "sh", "-c", script, file.toString())) {
            EmbeddedCluster.await(CommandThread.PATIENCE, () -> file.toFile().length() > 0, holder::err);
            run(0, "del", "l/lost");
            assertThat(holder.exitsWith(4).err()).contains("LOCK_LOST");
        }
        assertThat(ProcessHandle.of(Long.parseLong(Files.readString(file).strip())))
                .isEmpty();
    }

    @Test
    void aCandidateLeadsWhenTheLeaderResigns() {
        try (CommandThread observer = start("elect", "boss", "--observe").says("none");
                CommandThread ann = start("elect", "boss", "ann", "--ttl=1h")) {
            String first = ann.firstLine();
            run(0, "txn", "--lock=boss", "--token=" + first, "put decree 1");
            run(4, "lock", "boss", "--max-wait=0");
            try (CommandThread bob = start("elect", "boss", "bob", "--ttl=1h")) {
                ann.interrupt().exitsWith(130);
                String second = bob.firstLine();
                assertThat(observer.says("bob").out())
                        .isEqualTo("none\n" + first + "\tann\nnone\n" + second + "\tbob\n");
                bob.interrupt().exitsWith(130);
            }
        }
        run(2, "elect", "boss");
    }

    private static String onAnotherShard(String key) {
        BlockingRingKvClient client = cluster.client().blocking();
        return IntStream.range(0, 1000)
                .mapToObj(i -> key + i)
                .filter(other -> !client.locate(other)
                        .shard()
                        .id()
                        .equals(client.locate(key).shard().id()))
                .findFirst()
                .orElseThrow();
    }

    private static String value(String key) {
        return run(0, "get", key, "-o", "raw").out();
    }

    private static CommandThread shell(int exitCode, String commands) {
        return run(exitCode, "shell", "--exec", commands);
    }

    private static CommandThread start(String... words) {
        return new CommandThread(cluster, InputStream.nullInputStream(), words);
    }

    private static CommandThread run(int exitCode, String... words) {
        return run(cluster, exitCode, words);
    }

    private static CommandThread run(EmbeddedCluster on, int exitCode, String... words) {
        return new CommandThread(on, InputStream.nullInputStream(), words).exitsWith(exitCode);
    }
}

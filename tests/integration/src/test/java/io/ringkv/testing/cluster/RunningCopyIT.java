package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.rpc.KeyspaceWriteOp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * A single node starts from files of different moments, as a {@code tar} file of a running node has them. It does not
 * serve with writes missing, and the recovery that it advises brings back all that the files have.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RunningCopyIT {
    private static final Duration WAIT = Duration.ofSeconds(60);

    private static final int KEYS = 60;

    private Path directory = Path.of("");
    private String node = "";

    @SuppressWarnings("NullAway.Init") // set before all tests
    private EmbeddedCluster cluster;

    @BeforeAll
    void copyAtTwoMoments(@TempDir Path temporary) throws IOException {
        directory = temporary;
        cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1).withShards(1).withDirectory(directory));
        node = cluster.runningServers().get(0);
        command("keyspace", "create", "shop").exitsWith(0);
        write("early/");
        cluster.stop(node);
        copy(data(), directory.resolve("early"), file -> true);
        cluster.restart(node);
        write("late/");
        command("compact").exitsWith(0);
        cluster.stop(node);
        copy(data(), directory.resolve("late"), file -> true);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void aCopyThatLacksTheEndOfTheLogContinuesFromItsLastEntry() throws IOException {
        assemble(file -> isOfLog(file) || file.startsWith("store"), file -> true);

        recover();

        assertThat(keysUnder("early/")).isEqualTo(KEYS);
        assertThat(keysUnder("late/")).isZero();
        assertThat(shop().describe().join().getKeys()).isEqualTo(1);
    }

    @Test
    void aCopyWhoseStoreIsLaterThanItsLogLosesNothing() throws IOException {
        assemble(RunningCopyIT::isOfLog, file -> true);

        recover();

        assertHasAllWrites();
    }

    @Test
    void aCopyThatHasOnlyItsStoreLosesNothing() throws IOException {
        assemble(file -> false, file -> !isOfLog(file));

        recover();

        assertHasAllWrites();
    }

    /** Of the shard's log or its snapshots. */
    private static boolean isOfLog(Path file) {
        String name = String.valueOf(file.getFileName());
        return file.startsWith("raft") && (name.startsWith("log_") || name.startsWith("snapshot."));
    }

    /**
     * Fills the data directory with some files of the early moment, and the other ones that are kept of the late
     * moment.
     */
    private void assemble(Predicate<Path> isEarly, Predicate<Path> isKept) throws IOException {
        cluster.runningServers().forEach(cluster::kill);
        DurableFiles.deleteTree(data());
        copy(directory.resolve("late"), data(), isEarly.negate().and(isKept));
        copy(directory.resolve("early"), data(), isEarly);
    }

    /** The second start finds the replica in the quarantine. */
    private void recover() {
        for (int start = 0; start < 2; start++) {
            cluster.runningServers().forEach(cluster::kill);
            cluster.restart(node);
            EmbeddedCluster.await(
                    WAIT,
                    () -> command("recover", "plan").out().contains("To recover it: ringkv recover apply 1"),
                    () -> command("recover", "plan", "--shard", 1).toString());
        }
        assertThat(command("recover", "apply", 1).exitsWith(10).err())
                .contains("quarantined files", "all later writes are lost", "--accept-loss");

        command("recover", "apply", 1, "--accept-loss", "--timeout", "60s").exitsWith(0);

        cluster.kill(node);
        cluster.restart(node);
        cluster.awaitReady(WAIT);
        command("put", "after", "1").exitsWith(0);
    }

    private void assertHasAllWrites() {
        assertThat(keysUnder("early/")).isEqualTo(KEYS);
        assertThat(keysUnder("late/")).isEqualTo(KEYS);
        assertThat(shop().describe().join().getKeys()).isEqualTo(2);
    }

    private void write(String prefix) {
        BlockingRingKvClient client = cluster.client().blocking();
        for (int i = 0; i < KEYS; i++) {
            client.put(prefix + i, "value", LongTimeouts.WRITE);
        }
        KeyspaceWriteOp.Builder put = KeyspaceWriteOp.newBuilder();
        put.getTxnBuilder().addThenBuilder().getPutBuilder().setKey(ByteString.copyFromUtf8(prefix));
        shop().write(put).join();
    }

    private long keysUnder(String prefix) {
        return command("export", "--prefix", prefix).exitsWith(0).out().lines().count();
    }

    private KeyspaceCalls shop() {
        return Shards.of(cluster.client()).keyspace("shop", WAIT);
    }

    private Path data() {
        return directory.resolve(node);
    }

    private CommandOutput command(Object... words) {
        return CommandOutput.of(Stream.concat(Stream.of(words), Stream.of("--endpoints", cluster.endpoints()))
                .toArray());
    }

    /** Copies all directories, and the chosen files by their relative paths. */
    private static void copy(Path from, Path to, Predicate<Path> isChosen) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Path relative = from.relativize(file);
                if (Files.isDirectory(file)) {
                    Files.createDirectories(to.resolve(relative));
                } else if (isChosen.test(relative)) {
                    Files.copy(file, to.resolve(relative));
                }
            }
        }
    }
}

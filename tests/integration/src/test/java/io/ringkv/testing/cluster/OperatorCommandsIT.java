package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** An operator's commands name the data that they leave out, and refuse what would stop a shard. */
public final class OperatorCommandsIT {
    private static EmbeddedCluster cluster;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(3).withShards(2));
        fillKeyspace(cluster, 50);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /** Creates the keyspace {@code pods}. Its values take several pages. */
    public static void fillKeyspace(EmbeddedCluster cluster, int keys) {
        KeyspaceCalls pods = Shards.of(cluster.client()).keyspace("pods", Duration.ofMinutes(1));
        pods.create(KeyspaceAdminOp.Create.newBuilder(), new SplittableRandom(1))
                .join();
        IntStream.range(0, keys).forEach(i -> put(cluster, "pod-" + i, "x".repeat(50_000)));
    }

    private static void put(EmbeddedCluster cluster, String key, String value) {
        KeyspaceWriteOp.Builder write = KeyspaceWriteOp.newBuilder();
        write.getTxnBuilder()
                .addThenBuilder()
                .getPutBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value));
        Shards.of(cluster.client())
                .keyspace("pods", Duration.ofMinutes(1))
                .write(write)
                .join();
    }

    private static CommandOutput run(String command) {
        return CommandOutput.of((Object[]) (command + " --timeout 1m --endpoints " + cluster.endpoints()).split(" "));
    }

    @Test
    void exportNamesOrCoversEachKeyspace() {
        assertThat(run("export --quiet").exitsWith(0).err()).contains("keyspace pods, with 50 keys", "--keyspace pods");
        assertThat(run("export --keyspace pods").exitsWith(0).out().lines()).hasSize(50);
        assertThat(run("export --keyspace pods --prefix pod-1")
                        .exitsWith(0)
                        .out()
                        .lines())
                .hasSize(11);
        run("export --keyspace missing").exitsWith(3);

        String before = run("export --digest-only").exitsWith(0).out();
        put(cluster, "pod-7", "changed");
        assertThat(run("export --digest-only").out())
                .contains("keyspace pods: 50 records")
                .isNotEqualTo(before);
    }

    @Test
    void commandsForAllKeysNameTheKeyspaces() {
        for (String command : List.of("count", "scan", "del --all", "debug dump --server n1")) {
            // They go by the leaders' reports to the manager.
            EmbeddedCluster.await(
                    Duration.ofMinutes(1),
                    () -> run(command).err().contains("keyspace pods"),
                    () -> "a notice of " + command);
        }
    }

    @Test
    void aSecondNodeIsNotGivenUpUnlessForced() {
        cluster.awaitReady(Duration.ofMinutes(1));
        // A new manager leader refuses both until the replicas have reported to it.
        EmbeddedCluster.await(
                Duration.ofMinutes(1),
                OperatorCommandsIT::acceptsOneOfTwoMaintenances,
                () -> "the maintenance of n1 or n2");
        assertThat(run("explain server n3").out()).contains("would have no majority");
        run("server maintenance n1 off").exitsWith(0);
        run("server maintenance n2 off").exitsWith(0);

        cluster.kill("n3");
        try {
            // This takes 10 s, and each run of a command would start a client.
            EmbeddedCluster.await(
                    Duration.ofMinutes(1),
                    () -> Objects.requireNonNull(cluster.server("n1").shardMap()).servers().stream()
                            .anyMatch(server -> server.label().equals("n3") && server.state() == ServerState.DOWN),
                    () -> "n3 to be DOWN in the shard map");
            EmbeddedCluster.await(
                    Duration.ofMinutes(1), () -> run("node list").out().contains("DOWN"), () -> "n3 to be DOWN");
            for (String command : List.of(
                    "server maintenance n1 on",
                    "server maintenance n1 on --plan",
                    "node drain n1",
                    "node remove n1 --force",
                    "manager remove n1",
                    "shard split 1")) {
                run(command).exitsWith(10);
            }
            run("server maintenance n3 on").exitsWith(0);
            run("server maintenance n3 off").exitsWith(0);
            assertThat(run("server maintenance n1 on --force").exitsWith(0).err())
                    .contains("would have no majority");
            run("node remove n3 --force").exitsWith(10);
            run("server maintenance n1 off").exitsWith(0);

        } finally {
            cluster.restoreAll();
        }
    }

    /** Requests both at once, and fails unless at least one is refused. */
    private static boolean acceptsOneOfTwoMaintenances() {
        List<CompletableFuture<CommandOutput>> together = Stream.of("n1", "n2")
                .map(node -> CompletableFuture.supplyAsync(
                        () -> run("server maintenance " + node + " on"), task -> new Thread(task).start()))
                .toList();
        List<Integer> exitCodes =
                together.stream().map(each -> each.join().exitCode()).toList();
        assertThat(exitCodes).contains(10).isSubsetOf(0, 10);
        return exitCodes.contains(0);
    }
}

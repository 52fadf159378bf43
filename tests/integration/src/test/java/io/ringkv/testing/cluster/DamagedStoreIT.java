package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.client.Bytes;
import io.ringkv.client.GetResult;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.ReplicaReport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The store of a leader is damaged on disk while it serves: nobody is given anything wrong, and the replica is rebuilt. */
final class DamagedStoreIT {
    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final int KEYS = 3_000;

    @TempDir
    private Path directory;

    /** A table that the snapshots share must come from another replica, in a snapshot of several files. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void servesNothingDamagedAndMendsItself(boolean isShared) throws IOException {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(1)
                .withServerSetting("snapshot.copy-max", "0B")
                .withDirectory(directory);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            RingKvClient client = cluster.client();
            IntStream.range(0, KEYS)
                    .mapToObj(i -> client.put(key(i), value(i), LongTimeouts.WRITE))
                    .toList()
                    .forEach(CompletableFuture::join);
            if (isShared) {
                ByteArrayOutputStream said = new ByteArrayOutputStream();
                assertThat(CommandCall.run(said, said, Map.of(), "compact", "--endpoints", cluster.endpoints()))
                        .isZero();
            }
            // A clean stop moves the records from the write buffer to the store.
            for (String server : List.copyOf(cluster.runningServers())) {
                cluster.stop(server);
                cluster.restart(server);
            }
            EmbeddedCluster.await(WAIT, () -> leader(cluster).isPresent(), () -> "a leader");
            String leader = leader(cluster).orElseThrow();

            damage(directory.resolve(leader), new Random(7));

            List<CompletableFuture<GetResult>> read = IntStream.range(0, KEYS)
                    .mapToObj(i -> client.get(key(i), LongTimeouts.READ))
                    .toList();
            for (int i = 0; i < KEYS; i++) {
                assertThat(read.get(i).join().value()).as("key %d", i).contains(value(i));
            }
            client.put(key(KEYS), value(KEYS), LongTimeouts.WRITE).join();
            EmbeddedCluster.await(
                    WAIT,
                    () -> {
                        List<ReplicaReport> replicas = cluster.runningServers().stream()
                                .flatMap(server -> cluster.server(server).replicas().reports().stream())
                                .toList();
                        return replicas.size() == 3
                                && replicas.stream()
                                                .map(ReplicaReport::getStateDigest)
                                                .distinct()
                                                .count()
                                        == 1
                                && replicas.stream()
                                        .allMatch(each -> each.getFailure().isEmpty());
                    },
                    () -> "three equal replicas");
            assertThat(directory.resolve(leader).resolve("quarantine").toFile().list())
                    .hasSize(isShared ? 1 : 0);
        }
    }

    private static Optional<String> leader(EmbeddedCluster cluster) {
        return cluster.runningServers().stream()
                .filter(server ->
                        cluster.server(server).replicas().reports().stream().anyMatch(ReplicaReport::getLeaderReady))
                .findFirst();
    }

    /** Many bytes of the file, all over what is in use of it. */
    private static void damage(Path server, Random random) throws IOException {
        Path store;
        try (Stream<Path> files = Files.walk(server.resolve("store"))) {
            store = files.filter(file -> String.valueOf(file.getFileName()).startsWith("store-"))
                    .findFirst()
                    .orElseThrow();
        }
        try (FileChannel channel = FileChannel.open(store, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            for (int i = 0; i < 500; i++) {
                ByteBuffer one = ByteBuffer.allocate(1);
                long at = (1L << 20) + random.nextInt(1 << 20);
                if (channel.read(one, at) == 1) {
                    channel.write(ByteBuffer.wrap(new byte[] {(byte) (one.get(0) ^ (1 << random.nextInt(8)))}), at);
                }
            }
        }
    }

    private static Bytes key(int number) {
        return Bytes.utf8("key " + number);
    }

    private static Bytes value(int number) {
        return Bytes.utf8("value " + number * 7L + " ".repeat(100));
    }
}

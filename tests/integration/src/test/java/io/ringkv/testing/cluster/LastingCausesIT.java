package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.Readiness;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.support.FailureStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What only an operator can repair reaches callers and {@code status} with its cause. */
final class LastingCausesIT {

    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final Duration SHORT = Duration.ofMillis(300);
    private static final ReadOptions HASTY = ReadOptions.defaults().withTimeout(SHORT);
    private static final Bytes KEY = Bytes.utf8("key");

    @Test
    void namesAWrongPortAnUnreadableFileAndALostReplica(@TempDir Path directory) throws IOException {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withShards(1)
                .withDirectory(directory);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            RingKvClient client = cluster.client();
            client.blocking().put(KEY, KEY, WriteOptions.defaults().withTimeout(WAIT));
            String peerPort = client.blocking().shardMap().servers().get(0).peerAddress();
            try (RingKvClient misdirected = RingKvClient.connect(ClientOptions.of(peerPort))) {
                awaitFailure(ErrorCode.MALFORMED_FRAME, () -> misdirected.get(KEY, HASTY));
                awaitFailure(ErrorCode.MALFORMED_FRAME, () -> misdirected.status(HASTY));
            }

            cluster.stop("s1");
            // Unlike missing permissions, this also stops root from reading the file.
            Path log = ServerFile.OPEN_LOG.filesIn(directory.resolve("s1")).get(0);
            Files.delete(log);
            Files.createDirectory(log);
            cluster.restart("s1");

            assertThat(awaitFailure(ErrorCode.DATA_DIRECTORY_UNREADABLE, () -> client.get(KEY, HASTY)))
                    .contains("Server s1: cannot be opened");
            awaitFailure(
                    ErrorCode.DATA_DIRECTORY_UNREADABLE,
                    () -> client.put(KEY, KEY, WriteOptions.defaults().withTimeout(SHORT)));
            awaitProblem(client, "shard 1 has no leader: s1: cannot be opened");

            cluster.stop("s1");
            Files.move(log.resolve("../..").normalize(), directory.resolve("moved"));
            cluster.restart("s1");

            assertThat(awaitFailure(ErrorCode.QUORUM_LOST, () -> client.get(KEY, HASTY)))
                    .contains("its directory is missing");
            awaitProblem(client, "shard 1 has no leader: s1 has lost its replica: its directory is missing");
        }
    }

    /** Repeats the request until it fails with the code, and returns the message. */
    private static String awaitFailure(ErrorCode code, Supplier<CompletableFuture<?>> request) {
        AtomicReference<String> last = new AtomicReference<>("");
        EmbeddedCluster.await(
                WAIT,
                () -> {
                    last.set(request.get()
                            .handle((result, failure) -> failure == null
                                    ? "success"
                                    : String.valueOf(
                                            FailureStatus.toException(failure).getMessage()))
                            .join());
                    return String.valueOf(last.get()).startsWith(code + ":");
                },
                () -> code + " instead of " + last.get());
        return String.valueOf(last.get());
    }

    private static void awaitProblem(RingKvClient client, String problem) {
        Supplier<String> problems = () -> Readiness.problems(new ClusterView(
                        client.blocking().status(ReadOptions.defaults().withTimeout(WAIT))))
                .toString();
        EmbeddedCluster.await(WAIT, () -> problems.get().contains(problem), () -> problem + " in " + problems.get());
    }
}

package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client of a shard that has lost its majority is told so long before its timeout. */
final class LostQuorumIT {
    private static final Duration LONG = Duration.ofMinutes(5);
    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final Bytes KEY = Bytes.utf8("key");

    @Test
    void saysSoWithoutWaitingForTheDeadlineAndServesAgainWhenAServerReturns() throws Exception {
        EmbeddedClusterOptions options =
                EmbeddedClusterOptions.ofServers(3).withManagers(1).withShards(1);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            RingKvClient client = cluster.client();
            client.blocking().put(KEY, Bytes.utf8("before"));
            cluster.kill("s1");
            cluster.kill("s2");

            awaitLoss(client);
            assertSaidAtOnce(client);
            try (RingKvClient fresh = cluster.newClient()) {
                assertThat(codeOf(fresh.get(KEY, ReadOptions.defaults().withTimeout(LONG))))
                        .isEqualTo(ErrorCode.QUORUM_LOST);
            }

            cluster.restart("s1");
            EmbeddedCluster.await(
                    WAIT,
                    () -> codeOf(client.put(KEY, Bytes.utf8("after"), shortly())) == ErrorCode.OK,
                    () -> "the shard serves again");
            assertThat(client.blocking().get(KEY).value()).contains(Bytes.utf8("after"));
        }
    }

    /** Guards against: as all servers answer, callers go on searching for a leader among them. */
    @Test
    void saysSoTooWhenAllServersRunButTwoHaveLostTheirReplicas(@TempDir Path directory) throws IOException {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(1)
                .withDirectory(directory);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            RingKvClient client = cluster.client();
            client.blocking().put(KEY, Bytes.utf8("before"));
            cluster.kill("s1");
            cluster.kill("s2");
            for (String server : List.of("s1", "s2")) {
                // Each of them can be rebuilt out of the other.
                for (ServerFile votes : List.of(ServerFile.TERM_AND_VOTE, ServerFile.ACK_STATE)) {
                    for (Path file : votes.filesIn(directory.resolve(server))) {
                        Files.delete(file);
                    }
                }
                cluster.restart(server);
            }

            awaitLoss(client);
            assertSaidAtOnce(client);
            assertThat(cluster.runningServers()).hasSize(3);
        }
    }

    /** As soon as it is known; before that an election is assumed, and ridden out. */
    private static void awaitLoss(RingKvClient client) {
        AtomicReference<@Nullable ErrorCode> said = new AtomicReference<>();
        EmbeddedCluster.await(
                WAIT,
                () -> {
                    said.set(codeOf(client.put(KEY, Bytes.utf8("lost"), shortly())));
                    return said.get() == ErrorCode.QUORUM_LOST;
                },
                () -> "QUORUM_LOST instead of " + said.get());
    }

    private static void assertSaidAtOnce(RingKvClient client) {
        CompletableFuture<?> write =
                client.put(KEY, Bytes.utf8("never"), WriteOptions.defaults().withTimeout(LONG));
        CompletableFuture<?> read = client.get(KEY, ReadOptions.defaults().withTimeout(LONG));
        assertThat(codeOf(write)).isEqualTo(ErrorCode.QUORUM_LOST);
        assertThat(codeOf(read)).isEqualTo(ErrorCode.QUORUM_LOST);
    }

    private static WriteOptions shortly() {
        return WriteOptions.defaults().withTimeout(Duration.ofSeconds(2));
    }

    private static ErrorCode codeOf(CompletableFuture<?> request) {
        try {
            request.orTimeout(WAIT.toSeconds(), TimeUnit.SECONDS).join();
            return ErrorCode.OK;
        } catch (CompletionException e) {
            if (e.getCause() instanceof RingKvException refusal) {
                return refusal.code();
            }
            throw e;
        }
    }
}

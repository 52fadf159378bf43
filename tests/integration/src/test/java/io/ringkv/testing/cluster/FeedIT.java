package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.testing.coordination.BusyCallers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A continuous backup turns on no history, and the replicas' feeds keep its changes while it is stopped. */
final class FeedIT {
    private static final Duration WAIT = Duration.ofMinutes(1);
    private static final int KEYS = 500;

    private final AtomicLong count = new AtomicLong();

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path archive;

    @Test
    void anArchiveContinuesWithoutACopyAfterAKillASplitAndRestarts() {
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(3).withShards(1))) {
            List<String> nodes = cluster.runningServers();
            try (BusyCallers writers = new BusyCallers(
                    4, () -> cluster.client().increment("n" + count.incrementAndGet() % KEYS, 1, LongTimeouts.WRITE))) {
                writers.awaitCalls(KEYS + 100);
                // The keys change while they are copied.
                command(cluster, "backup follow DIR --once");
                String leader = cluster.leaderOf(Bytes.utf8("n1"));
                cluster.kill(leader);
                writers.awaitCalls(writers.completed() + 100);
                cluster.restart(leader);
                cluster.awaitReady(WAIT);
                Splits.split(cluster.client(), 1);
                writers.awaitCalls(writers.completed() + 100);
            }
            cluster.awaitReady(WAIT);
            // The kill of an embedded node also deletes its stores, and with them the feed that a child has inherited.
            nodes.forEach(cluster::stop);
            nodes.forEach(cluster::restart);
            cluster.awaitReady(WAIT);
            assertThat(nodes.stream().flatMap(node -> cluster.server(node).replicas().replicas().stream()))
                    .hasSize(6)
                    .noneMatch(replica -> replica.reader().summary().control().getHistoryOn());

            assertThat(command(cluster, "backup follow DIR --once").err()).doesNotContain("copied again");

            assertThat(archive.resolve("bases").toFile().list()).hasSize(1);
            assertThat(command(cluster, "backup restore DIR --prefix n --dry-run")
                            .out())
                    .contains("0 created, 0 replaced, 0 deleted, " + KEYS + " unchanged");
        }
    }

    private CommandOutput command(EmbeddedCluster cluster, String words) {
        return CommandOutput.of(Stream.of((words + " --timeout 2m --endpoints " + cluster.endpoints()).split(" "))
                        .map(word -> word.equals("DIR") ? archive : word)
                        .toArray())
                .exitsWith(0);
    }
}

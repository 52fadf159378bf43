package io.ringkv.testing.cluster;

import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.process.tls.CertificateDirectory;
import io.ringkv.process.tls.TlsMode;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.TlsStatus;
import io.ringkv.testing.record.HistoryRecorder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** While a cluster changes its certificates or moves to TLS, no call fails and the history is linearizable. */
@Tag("system")
final class TlsChangesIT {
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final String EXPIRY = "ringkv_tls_expiry_timestamp_seconds";

    private final HistoryRecorder recorder = new HistoryRecorder();

    @Test
    void rotatesTheCaWithoutARestart(@TempDir Path next) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        EmbeddedClusterOptions.ofServers(3).withShards(2).withTls(true));
                Load load = new Load(cluster.newClient())) {
            Path files = cluster.tlsDirectory();
            CertificateDirectory authority = new CertificateDirectory(next, Instant.now(), new SecureRandom());
            authority.create();
            Instant expiry = authority.issueMember("member", List.of("127.0.0.1"), Duration.ofDays(90));
            authority.issueClient("client", "admin", Duration.ofDays(90));

            // Too early: no member trusts the new CA yet.
            copy(next, files, "member.crt", "member.key");
            awaitAll(cluster, "ringkv_tls_reload_rejected", value -> value == 1);
            awaitServers(load, tls -> tls.getReloadProblem().contains("cannot be verified"));
            try (RingKvClient newcomer = cluster.newClient()) {
                newcomer.blocking().get(Bytes.utf8("key"), LongTimeouts.READ);
            }

            // A renewal by the old CA shows when a member has read the file with both CAs.
            Files.delete(files.resolve("member.crt"));
            String both = Files.readString(files.resolve("ca.crt")) + Files.readString(next.resolve("ca.crt"));
            Files.writeString(files.resolve("ca.crt"), both);
            Instant renewed = new CertificateDirectory(files, Instant.now(), new SecureRandom())
                    .issueMember("member", List.of("127.0.0.1"), Duration.ofDays(60));
            awaitAll(cluster, EXPIRY, value -> value == renewed.getEpochSecond());
            load.awaitProgress();

            copy(next, files, "member.crt", "member.key", "client.crt", "client.key");
            awaitAll(cluster, EXPIRY, value -> value == expiry.getEpochSecond());
            load.awaitProgress();

            copy(next, files, "ca.crt");

            // These members trust only the new CA. The others must reach them on channels from before the rotation.
            for (String member : List.of("s1", "m1")) {
                restart(cluster, member, load);
            }
            cluster.restart("s4");
            EmbeddedCluster.await(
                    PATIENCE,
                    () -> load.status().getShardsList().stream()
                            .flatMap(shard -> shard.getReplicasList().stream())
                            .anyMatch(replica -> replica.getServerId()
                                            == cluster.server("s4").id().value()
                                    && replica.getCaughtUp()),
                    () -> "no replica has moved to s4");
            load.awaitProgress();
        }
        recorder.assertLinearizable();
    }

    @Test
    @Tag("soak")
    void movesFromPlaintextToTlsOneProcessAtATime() {
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3).withShards(2))) {
            try (Load plaintext = new Load(cluster.newClient())) {
                restartAll(cluster, TlsMode.ALLOW, plaintext);
                restartAll(cluster, TlsMode.PREFER, plaintext);
            }
            ClientOptions secure = cluster.clientOptions()
                    .tls(TlsOptions.trusting(cluster.tlsDirectory().resolve("ca.crt")))
                    .build();
            try (Load encrypted = new Load(RingKvClient.connect(secure))) {
                restartAll(cluster, TlsMode.REQUIRE, encrypted);
                awaitServers(encrypted, tls -> tls.getMode().equals("require"));
            }
        }
        recorder.assertLinearizable();
    }

    private static void restartAll(EmbeddedCluster cluster, TlsMode mode, Load load) {
        for (String member : List.of("m1", "s1", "m2", "s2", "m3", "s3")) {
            cluster.setTlsMode(member, mode);
            restart(cluster, member, load);
        }
    }

    private static void restart(EmbeddedCluster cluster, String member, Load load) {
        cluster.stop(member);
        cluster.restart(member);
        EmbeddedCluster.await(
                PATIENCE,
                () -> (member.startsWith("s")
                                || cluster.manager(member).leadership().leader() != null)
                        && ClusterProbe.problem(load.client.blocking()) == null,
                () -> "after the restart of " + member + ": " + ClusterProbe.problem(load.client.blocking()));
        load.awaitProgress();
    }

    private static void copy(Path from, Path to, String... names) throws IOException {
        for (String name : names) {
            Path whole = Files.copy(from.resolve(name), to.resolve(name + ".new"));
            Files.move(whole, to.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    private static void awaitAll(EmbeddedCluster cluster, String metric, Predicate<Long> expected) {
        Stream.concat(
                        cluster.runningServers().stream()
                                .map(name -> cluster.server(name).metrics()),
                        cluster.runningManagers().stream()
                                .map(name -> cluster.manager(name).metrics()))
                .forEach(metrics -> EmbeddedCluster.await(
                        PATIENCE,
                        () -> metrics.scrape()
                                .toCompletableFuture()
                                .join()
                                .lines()
                                .filter(line -> line.startsWith(metric + " "))
                                .anyMatch(line ->
                                        expected.test((long) Double.parseDouble(line.substring(metric.length())))),
                        () -> metric));
    }

    private static void awaitServers(Load load, Predicate<TlsStatus> expected) {
        EmbeddedCluster.await(
                PATIENCE,
                () -> load.status().getServersList().stream()
                        .allMatch(server -> expected.test(server.getVitals().getTls())),
                () -> load.status().toString());
    }

    /** Writes and reads until it is closed, and then throws the first failure. */
    private final class Load implements AutoCloseable {
        private final RingKvClient client;
        private final AtomicLong rounds = new AtomicLong();
        private final CompletableFuture<Void> done;
        private volatile boolean stopped;

        Load(RingKvClient client) {
            this.client = recorder.record(client);
            this.done = CompletableFuture.runAsync(this::run, task -> new Thread(task, "load").start());
        }

        private void run() {
            while (!stopped) {
                long round = rounds.incrementAndGet();
                client.blocking().put(Bytes.utf8("k" + round % 8), Bytes.utf8("v" + round), LongTimeouts.WRITE);
                client.blocking().get(Bytes.utf8("k" + (round + 3) % 8), LongTimeouts.READ);
                LockSupport.parkNanos(5_000_000); // leaves the processor to the cluster
            }
        }

        ClusterStatus status() {
            return client.blocking().status(LongTimeouts.READ);
        }

        void awaitProgress() {
            long wanted = rounds.get() + 9;
            EmbeddedCluster.await(PATIENCE, () -> done.isDone() || rounds.get() >= wanted, () -> "the load is stuck");
        }

        @Override
        public void close() {
            stopped = true;
            try (client) {
                done.join();
            }
        }
    }
}

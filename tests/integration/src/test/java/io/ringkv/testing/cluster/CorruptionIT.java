package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One file of one server after the other is damaged, while the cluster is read and written. Each time all replicas are
 * equal again by themselves, or the server refuses to start and names the file; and no answer is ever wrong.
 */
final class CorruptionIT {
    private static final List<ServerFile> KINDS = List.of(ServerFile.values());
    private static final List<Damage> WAYS = List.of(Damage.values());

    private static final Duration WAIT = Duration.ofSeconds(90);
    private static final int DAMAGES = Integer.getInteger("ringkv.corruptions", 200);
    /** Clusters that are damaged at the same time; most of the time each of them waits. */
    private static final int CLUSTERS = 4;

    /** Writes and reads that a running server goes on for: more than lie between two snapshots. */
    private static final int GOES_ON_FOR = 150;

    private static final String NO_FILE = "no such file yet";

    @TempDir
    private Path root;

    /** What the server does when its file is damaged; afterwards it runs again. */
    private enum Moment {
        /** It goes on for a while; what it does not notice then it finds when it is killed and started. */
        RUNNING,
        KILLED,
        STOPPED
    }

    private enum Damage {
        FLIP,
        TRUNCATION,
        DELETION
    }

    /** A cross-section, another one each time. */
    @Test
    void repairsOrRefusesDamageToAnyFile() throws IOException {
        run(3, Long.getLong("ringkv.seed", System.nanoTime()), false);
    }

    @Test
    @Tag("soak")
    void repairsOrRefusesHundredsOfDamages() {
        long seed = Long.getLong("ringkv.seed", System.nanoTime());
        List<CompletableFuture<Void>> runs = IntStream.range(0, CLUSTERS)
                .mapToObj(cluster -> CompletableFuture.runAsync(
                        () -> {
                            try {
                                run(DAMAGES / CLUSTERS, seed + 3L * cluster, cluster % 2 == 0);
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        },
                        task -> new Thread(task, "cluster-" + cluster).start()))
                .toList();
        CompletableFuture.allOf(runs.toArray(CompletableFuture[]::new)).join();
    }

    private void run(int damages, long seed, boolean linksSnapshots) throws IOException {
        Path directory = root.resolve(Long.toHexString(seed));
        SplittableRandom random = new SplittableRandom(seed);
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(1)
                .withDirectory(directory)
                .withServerSetting("snapshot.entries", "100")
                .withServerSetting("snapshot.copy-max", linksSnapshots ? "0B" : "32MiB");
        Map<String, Integer> outcomes = new TreeMap<>();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options);
                CheckedLoad load = new CheckedLoad(cluster.client().blocking(), seed)) {
            int done = 0;
            for (int i = 0; done < damages; i++) {
                ServerFile kind = KINDS.get((i + (int) (seed & 0xffff)) % KINDS.size());
                Moment moment = Moment.values()[random.nextInt(Moment.values().length)];
                Damage damage = WAYS.get(random.nextInt(WAYS.size()));
                String server = "s" + (1 + random.nextInt(3));
                String what = "seed " + seed + ", number " + i + ": " + damage + " of " + kind + " of " + server + ", "
                        + moment;
                String outcome =
                        damageOne(cluster, load, directory.resolve(server), server, kind, damage, moment, random, what);
                load.whileQuiet(() -> awaitEqual(cluster, what));
                if (!outcome.equals(NO_FILE)) {
                    done++;
                    outcomes.merge(kind + " " + outcome, 1, Integer::sum);
                }
                assertThat(load.fault()).as(what).isNull();
                System.out.println(what + ": " + outcome);
            }
            System.out.println(damages + " damages, seed " + seed + ": " + outcomes + "; " + load.writes() + " writes, "
                    + load.reads() + " reads, none wrong");
        }
    }

    /** Returns what came of it. */
    private String damageOne(
            EmbeddedCluster cluster,
            CheckedLoad load,
            Path data,
            String server,
            ServerFile kind,
            Damage damage,
            Moment moment,
            SplittableRandom random,
            String what)
            throws IOException {
        if (moment == Moment.KILLED) {
            cluster.kill(server);
        } else if (moment == Moment.STOPPED) {
            cluster.stop(server);
        }
        long lost = lostReplicas(data);
        List<Path> files = kind.filesIn(data);
        Path file = files.isEmpty() ? null : files.get(random.nextInt(files.size()));
        byte[] before = file == null ? new byte[0] : damage(file, damage, random);
        if (moment == Moment.RUNNING) {
            goOn(load, what);
            cluster.kill(server);
        }
        try {
            cluster.restart(server);
        } catch (RingKvException refusal) {
            assertThat(refusal.code().name()).as(what).startsWith("DATA_DIRECTORY_");
            assertThat(refusal).as(what).hasMessageContaining(data.toString());
            Files.write(Objects.requireNonNull(file, "damaged file"), before);
            cluster.restart(server);
            return "refused by name";
        }
        awaitThree(cluster, what);
        if (file == null) {
            return NO_FILE;
        }
        return lostReplicas(data) > lost ? "rebuilt from the others" : "repaired or harmless";
    }

    /** Lets the cluster work with what was damaged. */
    private static void goOn(CheckedLoad load, String what) {
        long writes = load.writes() + GOES_ON_FOR;
        long reads = load.reads() + GOES_ON_FOR;
        EmbeddedCluster.await(
                WAIT,
                () -> load.fault() != null || (load.writes() >= writes && load.reads() >= reads),
                () -> "answers after the damage; " + what + ": " + load.writes() + " of " + writes + " writes, "
                        + load.reads() + " of " + reads + " reads");
    }

    /** Damages a file in place, as a disk would; a server that has it open goes on with it. Returns what it held. */
    private static byte[] damage(Path file, Damage damage, SplittableRandom random) throws IOException {
        try {
            byte[] bytes = Files.readAllBytes(file);
            switch (damage) {
                case FLIP -> ServerFile.flip(file, random);
                case TRUNCATION -> Files.write(file, Arrays.copyOf(bytes, random.nextInt(bytes.length + 1)));
                case DELETION -> Files.delete(file);
            }
            return bytes;
        } catch (NoSuchFileException e) {
            // It was due to go.
            return new byte[0];
        }
    }

    private static long lostReplicas(Path data) {
        try (var found = Files.list(data.resolve("quarantine"))) {
            return found.count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** While the cluster is written to. */
    private static void awaitThree(EmbeddedCluster cluster, String what) {
        EmbeddedCluster.await(
                WAIT,
                () -> areThree(replicas(cluster)),
                () -> "three good replicas; " + what + ": " + replicas(cluster));
    }

    private static boolean areThree(List<ReplicaReport> replicas) {
        return replicas.size() == 3 && replicas.stream().allMatch(each -> each.getVotersCount() == 3);
    }

    /** While it is not. */
    private static void awaitEqual(EmbeddedCluster cluster, String what) {
        EmbeddedCluster.await(
                WAIT,
                () -> {
                    List<ReplicaReport> replicas = replicas(cluster);
                    return areThree(replicas)
                            && replicas.stream()
                                            .map(ReplicaReport::getStateDigest)
                                            .distinct()
                                            .count()
                                    == 1;
                },
                () -> "three equal replicas; " + what + ": " + replicas(cluster));
    }

    private static List<ReplicaReport> replicas(EmbeddedCluster cluster) {
        List<ReplicaReport> good = new ArrayList<>();
        for (String server : cluster.runningServers()) {
            for (ReplicaReport report : cluster.server(server).replicas().reports()) {
                if (report.getLedgerState() == LedgerState.LEDGER_STATE_MEMBER
                        && report.getLifeCycle().equals("RUNNING")
                        && report.getFailure().isEmpty()) {
                    good.add(report);
                }
            }
        }
        return good;
    }
}

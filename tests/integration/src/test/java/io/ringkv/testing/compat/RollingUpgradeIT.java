package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.status.ClusterView;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.Rotation;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.run.FaultInjector;
import io.ringkv.lab.run.LabRun;
import io.ringkv.lab.run.LiveCounts;
import io.ringkv.lab.run.LoadOptions;
import io.ringkv.lab.run.RunListener;
import io.ringkv.lab.run.RunPlan;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.lab.check.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Upgrades a cluster of each release, one process at a time, while the lab checks a mixed workload, in which no call
 * may fail, and transactions if the release has them.
 *
 * <p>The release is built from the repository's history; {@code -Dringkv.release.COMMIT=DIRECTORY} names a distribution to
 * use instead.
 */
@Tag("system")
@Tag("exclusive")
final class RollingUpgradeIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String SNAPSHOT_LOADED = "event=snapshot-loaded";
    private static final Path NEW = MixedCluster.thisBuild();

    private final long startedNanos = System.nanoTime();
    private final Map<WorkloadKind, Runnable> endsOfLoads = new ConcurrentHashMap<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path root;

    private MixedCluster cluster;
    private RingKvClient client;
    private ClusterView view = new ClusterView(ClusterStatus.getDefaultInstance());

    @BeforeEach
    void connect() {
        cluster = new MixedCluster(root);
        client = RingKvClient.connect(ClientOptions.of(cluster.endpoints()));
    }

    @AfterEach
    void close() {
        endsOfLoads.values().forEach(Runnable::run);
        client.close();
        cluster.close();
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void upgradesFromTheLatestRelease() throws Exception {
        List<Release> releases = Release.all();
        upgradeUnderLoad(releases.get(releases.size() - 1));
    }

    static List<Release> earlierReleases() throws IOException {
        List<Release> releases = Release.all();
        return Rotation.share(releases.subList(0, releases.size() - 1), 1);
    }

    @Tag("soak")
    @ParameterizedTest
    @MethodSource("earlierReleases")
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void upgradesFromAnEarlierRelease(Release release) throws Exception {
        upgradeUnderLoad(release);
    }

    private void upgradeUnderLoad(Release release) throws Exception {
        Path old = release.distribution(root);
        boolean linksSnapshots = release.level() >= FeatureLevel.LINKED_SNAPSHOTS;
        if (linksSnapshots) {
            cluster.linkSnapshots();
        }
        for (String name : List.of("m1", "m2", "m3", "s1", "s2", "s3")) {
            cluster.start(name, old);
        }
        Commands.awaitOutput(
                "cluster bootstrap --servers 3 --shards 3 --auto-split off --timeout 1m -o json --managers "
                        + cluster.addresses(MixedCluster.MANAGERS),
                "expectedServers");
        awaitReady();
        if (FeatureLevel.fromField(view.status().getLevel()) < release.level()) {
            // The leader does not wait long for a manager that starts slowly.
            Commands.upgrade(cluster.endpoints());
        }
        FutureTask<RunResult> load =
                startLoad(WorkloadKind.MIXED, new LoadOptions(8, 2, 100, Duration.ofMinutes(1), 1));
        FutureTask<RunResult> transactions = release.level() < FeatureLevel.TRANSACTIONS
                ? null
                : startLoad(WorkloadKind.BANK, new LoadOptions(2, 1, 10, Duration.ofMinutes(1), 1));

        upgradeServersAndGoBack(old, linksSnapshots);
        String oldManager = upgradeManagersAndGoBack(old);
        awaitUpgrade("SAFETY_REFUSED");
        restart(oldManager, NEW);
        awaitUpgrade("servers that last ran an older release: s2 ");
        restart("s2", NEW);
        for (String name : List.of("m1", "m2", "m3", "s1", "s2", "s3")) {
            assertThat(cluster.data(name).resolve("identity")).content().contains("format: " + release.level() + "\n");
        }
        String killedManager = raiseTheLevelWhileLeadersAreKilled(release.level());

        endsOfLoads.values().forEach(Runnable::run);
        assertCorrect(load.get());
        assertThat(load.get().figures().errors()).isEmpty();
        if (transactions != null) {
            // This workload abandons some commits on purpose.
            assertCorrect(transactions.get());
        }
        theOldReleaseIsOnlyAClientNow(old, release.level(), killedManager);
    }

    private void assertCorrect(RunResult result) {
        say("verdict " + result.verdict() + ": " + result.figures().operations() + " operations, errors "
                + result.figures().errors());
        assertThat(result.verdict())
                .as("%s %s %s", result.checks(), result.replicas(), result.doubts())
                .isEqualTo(Verdict.OK);
        assertThat(result.note()).as("the load ran until the end").contains("told to stop");
        assertThat(result.figures().succeeded()).isPositive();
    }

    private FutureTask<RunResult> startLoad(WorkloadKind kind, LoadOptions options) {
        RunPlan plan = new RunPlan(kind, options, Duration.ofMinutes(20), 20, "upgrade" + kind, 1_000_000);
        RunListener listener = new RunListener() {
            @Override
            public void begins(Runnable end) {
                endsOfLoads.put(kind, end);
            }

            @Override
            public void say(String text) {}

            @Override
            public void second(int number, LiveCounts.Second counts) {}
        };
        FutureTask<RunResult> load =
                new FutureTask<>(new LabRun(cluster.endpoints(), plan, FaultInjector.none(), listener)::run);
        new Thread(load, "upgrade-load").start();
        EmbeddedCluster.await(PATIENCE, () -> endsOfLoads.containsKey(kind), () -> "the load to begin");
        return load;
    }

    /** Leaves s2 on the old release, with the logs, snapshots and stores that the new one wrote. */
    private void upgradeServersAndGoBack(Path old, boolean linksSnapshots) throws Exception {
        if (linksSnapshots) {
            receivesALinkedSnapshot("s4", NEW);
        }
        restart("s1", NEW);
        awaitEveryServerLeadsAndFollows();
        receivesASnapshot("s1");
        restart("s2", NEW);
        receivesASnapshot("s3");
        restart("s3", NEW);
        if (linksSnapshots) {
            receivesALinkedSnapshot("s5", old);
        }
        restart("s2", old);
        awaitEveryServerLeadsAndFollows();
    }

    /** The followers go first, so that each release leads the other. Returns the manager that went back. */
    private String upgradeManagersAndGoBack(Path old) throws Exception {
        String leader = Objects.requireNonNull(view.managerLeader());
        for (String name : MixedCluster.MANAGERS) {
            if (!name.equals(leader)) {
                restart(name, NEW);
            }
        }
        restart(leader, NEW);
        String follower = MixedCluster.MANAGERS.stream()
                .filter(name -> !name.equals(view.managerLeader()))
                .findFirst()
                .orElseThrow();
        restart(follower, old);
        return follower;
    }

    /** Returns the manager that was killed, and stays down. */
    private String raiseTheLevelWhileLeadersAreKilled(int from) throws Exception {
        Commands.awaitOutput("cluster upgrade --plan --endpoints " + cluster.endpoints(), "will rise from " + from);
        await(
                "all managers agree",
                seen -> seen.members().stream()
                        .allMatch(manager -> manager.getLeader()
                                || (manager.getComparedIndex() > 0 && manager.getDivergedIndex() == 0)));
        String manager = Objects.requireNonNull(view.managerLeader());
        String server = view.label(view.shards().get(0).getLeader());
        // The server is killed first, so that its shard certainly needs a new leader to reach the level.
        cluster.kill(server);
        awaitUpgrade("feature level was raised|already at the highest");
        awaitNewestFormat(manager);
        cluster.kill(manager);
        await("the level is active", seen -> seen.status().getActiveLevel() == FeatureLevel.HIGHEST);
        cluster.start(server, NEW);
        awaitNewestFormat(server);
        say("raised the level while " + server + " and " + manager + " were killed\n"
                + ringkv("status").output());
        return manager;
    }

    private void theOldReleaseIsOnlyAClientNow(Path old, int level, String manager) throws Exception {
        List<String> command = new ArrayList<>(
                level < FeatureLevel.TRANSACTIONS
                        ? List.of("incr", "old")
                        : List.of("txn", "incr a 1", "incr b 1", "incr c 1", "incr d 1"));
        command.addAll(List.of("--timeout", "1m", "--endpoints", cluster.endpoints()));
        cluster.launch("client", old, command);
        awaitNewestFormat("s1");
        cluster.kill("s1");
        for (String name : List.of("s1", manager)) {
            Map<Path, String> before =
                    FileFormatsTest.describe(cluster.data(name).resolve("raft"));
            cluster.start(name, old);
            assertThat(cluster.exitCode(name)).isNotZero();
            assertThat(cluster.log(name))
                    .contains("DATA_DIRECTORY_UNREADABLE", "the format is " + FeatureLevel.HIGHEST);
            assertThat(FileFormatsTest.describe(cluster.data(name).resolve("raft")))
                    .isEqualTo(before);
        }
        assertThat(cluster.exitCode("client")).as(cluster.log("client")).isZero();
        say("the old release refuses to start: " + cluster.log("s1"));
    }

    /** Repeats {@code cluster upgrade}, which fails in other ways while the managers elect a leader. */
    private void awaitUpgrade(String regex) {
        Pattern expected = Pattern.compile(regex);
        String[] output = {""};
        EmbeddedCluster.await(
                PATIENCE,
                () -> {
                    output[0] = ringkv("cluster upgrade").output();
                    return expected.matcher(output[0]).find();
                },
                () -> regex + " in " + output[0]);
        say("cluster upgrade: " + output[0].strip());
    }

    private void restart(String name, Path distribution) throws Exception {
        cluster.stop(name);
        cluster.start(name, distribution);
        String event = MixedCluster.SERVERS.contains(name) ? "event=server-started" : "event=manager-started";
        EmbeddedCluster.await(PATIENCE, () -> cluster.log(name).contains(event), () -> cluster.log(name));
        awaitReady();
        if (MixedCluster.SERVERS.contains(name)) {
            awaitReplication();
        }
        say(name + " runs the " + (distribution.equals(NEW) ? "new" : "old") + " release");
    }

    /** Takes a replica from every server and gives it back, which copies a snapshot from the shard's leader. */
    private void receivesASnapshot(String server) {
        long before = cluster.count(server, SNAPSHOT_LOADED);
        // A leader without a snapshot would send its log instead.
        EmbeddedCluster.await(PATIENCE, cluster::allReplicasHaveSnapshots, () -> "snapshots in " + root);
        setReplicationFactor(2);
        await(
                server + " has lost a replica",
                seen -> seen.status().getOperationsCount() == 0
                        && seen.shards().stream()
                                .anyMatch(shard -> shard.getRecord().getReplicasList().stream()
                                        .noneMatch(replica -> seen.label(replica.getServerId())
                                                .equals(server))));
        setReplicationFactor(3);
        EmbeddedCluster.await(
                PATIENCE, () -> cluster.count(server, SNAPSHOT_LOADED) > before, () -> cluster.log(server));
        awaitReady();
        say(server + " loaded a snapshot of the other release");
    }

    /**
     * Adds a server until it has loaded a snapshot, and removes it again. A shard with two voters copies its snapshots, so
     * {@link #receivesASnapshot} does not cover linked ones.
     */
    private void receivesALinkedSnapshot(String server, Path distribution) throws Exception {
        EmbeddedCluster.await(PATIENCE, cluster::allNewestSnapshotsAreLinked, () -> "linked snapshots in " + root);
        cluster.start(server, distribution);
        EmbeddedCluster.await(PATIENCE, () -> cluster.count(server, SNAPSHOT_LOADED) > 0, () -> cluster.log(server));
        succeed("server drain " + server + " --wait");
        cluster.stop(server);
        succeed("server remove " + server);
        awaitReady();
        say(server + " loaded a linked snapshot of the other release");
    }

    private void setReplicationFactor(int factor) {
        succeed("cluster set replication-factor " + factor + " --wait");
    }

    private void succeed(String command) {
        Commands.Result result = ringkv(command);
        assertThat(result.exitCode()).as(result.output()).isZero();
    }

    private void awaitEveryServerLeadsAndFollows() {
        await(
                "every server leads a shard",
                seen -> seen.problems().isEmpty()
                        && seen.servers().stream().allMatch(server -> seen.leaders(server) == 1));
        awaitReplication();
        say("both releases lead and follow");
    }

    /** Waits until all three replicas of each shard have applied entries that were not committed when it began. */
    private void awaitReplication() {
        List<Long> committed = view.shards().stream()
                .map(shard -> shard.getReplicasList().stream()
                        .mapToLong(replica -> replica.getCommitIndex())
                        .max()
                        .orElse(0))
                .toList();
        await(
                "all replicas follow",
                seen -> seen.problems().isEmpty()
                        && seen.shards().stream().allMatch(shard -> hasPassed(shard, committed)));
    }

    private static boolean hasPassed(ShardStatus shard, List<Long> committed) {
        long index = committed.get(shard.getRecord().getShard() - 1) + 20;
        return shard.getReplicasList().stream().allMatch(replica -> replica.getAppliedIndex() > index);
    }

    private void awaitNewestFormat(String name) {
        Path identity = cluster.data(name).resolve("identity");
        EmbeddedCluster.await(
                PATIENCE,
                () -> Commands.read(identity).contains("format: " + FeatureLevel.HIGHEST),
                () -> name + ": " + Commands.read(identity));
    }

    private void awaitReady() {
        await("the cluster is ready", seen -> seen.problems().isEmpty());
    }

    /** Polls the leading manager's status, and leaves the one that meets the condition in {@link #view}. */
    private void await(String what, Predicate<ClusterView> condition) {
        EmbeddedCluster.await(
                PATIENCE,
                () -> {
                    try {
                        view = new ClusterView(client.blocking().status(ReadOptions.defaults()));
                        return view.status().getComplete() && condition.test(view);
                    } catch (RingKvException noLeader) {
                        return false;
                    }
                },
                () -> what + "; logs in " + root + "\n" + view.problems() + "\n" + view.status());
    }

    private Commands.Result ringkv(String command) {
        return Commands.run(command + " --timeout 2m --endpoints " + cluster.endpoints());
    }

    private void say(String text) {
        System.out.printf("%4d s  %s%n", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startedNanos), text);
    }
}

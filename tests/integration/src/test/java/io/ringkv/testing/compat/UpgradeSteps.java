package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.Readiness;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.RingKvException;
import io.ringkv.jvm.Warmth;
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
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * What the rolling upgrades of both layouts share. They build a release from the repository's history, unless
 * {@code -Dringkv.release.COMMIT=DIRECTORY} names a distribution.
 */
abstract class UpgradeSteps {
    static final Duration PATIENCE = Duration.ofMinutes(2);
    static final String SNAPSHOT_LOADED = "event=snapshot-loaded";
    static final Path NEW = MixedCluster.thisBuild();

    private final long startedNanos = System.nanoTime();
    private final Map<WorkloadKind, Runnable> endsOfLoads = new ConcurrentHashMap<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path root;

    MixedCluster cluster;
    private RingKvClient client;
    ClusterView view = new ClusterView(ClusterStatus.getDefaultInstance());

    @BeforeEach
    void connect() {
        cluster = new MixedCluster(root);
        client = RingKvClient.connect(ClientOptions.of(cluster.endpoints()));
    }

    @AfterEach
    void close() {
        endLoads();
        client.close();
        cluster.close();
    }

    void endLoads() {
        endsOfLoads.values().forEach(Runnable::run);
    }

    void assertCorrect(RunResult result) {
        say("verdict " + result.verdict() + ": " + result.figures().operations() + " operations, errors "
                + result.figures().errors());
        assertThat(result.verdict())
                .as("%s %s %s", result.checks(), result.replicas(), result.doubts())
                .isEqualTo(Verdict.OK);
        assertThat(result.note()).as("the load ran until the end").contains("told to stop");
        assertThat(result.figures().succeeded()).isPositive();
    }

    FutureTask<RunResult> startLoad(WorkloadKind kind, LoadOptions options) throws Exception {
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
        FutureTask<RunResult> load = new FutureTask<>(
                new LabRun(cluster.endpoints(), plan, FaultInjector.none(), listener, client -> client)::run);
        new Thread(load, "upgrade-load").start();
        EmbeddedCluster.await(
                PATIENCE, () -> endsOfLoads.containsKey(kind) || load.isDone(), () -> "the load to begin");
        if (load.isDone()) {
            assertCorrect(load.get());
        }
        return load;
    }

    /**
     * Repeats {@code cluster upgrade}, which fails in other ways while the managers elect a leader. Returns its output.
     */
    String awaitUpgrade(String regex) {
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
        return output[0];
    }

    /** The command itself refuses an old leader. To get a new leader's refusal, that one then has to step down. */
    void awaitRefusal(String regex, String oldManager, Path old) throws Exception {
        String oldLeader = "the leading manager, ";
        while (awaitUpgrade(regex + "|" + oldLeader).contains(oldLeader)) {
            awaitReady();
            assertThat(view.status().getLevel()).isLessThan(FeatureLevel.HIGHEST);
            restart(oldManager, old);
        }
    }

    void restart(String name, Path distribution) throws Exception {
        cluster.stop(name);
        cluster.start(name, distribution);
        String event = MixedCluster.SERVERS.contains(name) ? "event=server-started" : "event=manager-started";
        EmbeddedCluster.await(PATIENCE, () -> cluster.log(name).contains(event), () -> cluster.log(name));
        awaitReady();
        if (!MixedCluster.MANAGERS.contains(name)) {
            awaitReplication();
        }
        say(name + " runs the " + (distribution.equals(NEW) ? "new" : "old") + " release");
    }

    void succeed(String command) {
        Commands.Result result = ringkv(command);
        assertThat(result.exitCode()).as(result.output()).isZero();
    }

    void awaitEveryServerLeadsAndFollows() {
        await(
                "every server leads a shard",
                // A restarted server gets no leadership while it is cold.
                PATIENCE.plusMillis(Warmth.COLD_MILLIS_MAX),
                seen -> Readiness.problems(seen).isEmpty()
                        && seen.servers().stream().allMatch(server -> seen.leaders(server) == 1));
        awaitReplication();
        say("both releases lead and follow");
    }

    /** Waits until all three replicas of each shard have applied entries that were not committed when it began. */
    void awaitReplication() {
        List<Long> committed = view.shards().stream()
                .map(shard -> shard.getReplicasList().stream()
                        .mapToLong(replica -> replica.getCommitIndex())
                        .max()
                        .orElse(0))
                .toList();
        await(
                "all replicas follow",
                seen -> Readiness.problems(seen).isEmpty()
                        && seen.shards().stream().allMatch(shard -> hasPassed(shard, committed)));
    }

    static boolean hasPassed(ShardStatus shard, List<Long> committed) {
        long index = committed.get(shard.getRecord().getShard() - 1) + 20;
        return shard.getReplicasList().stream().allMatch(replica -> replica.getAppliedIndex() > index);
    }

    void awaitNewestFormat(String name) {
        Path identity = cluster.data(name).resolve("identity");
        EmbeddedCluster.await(
                PATIENCE,
                () -> Commands.read(identity).contains("format: " + FeatureLevel.HIGHEST),
                () -> name + ": " + Commands.read(identity));
    }

    void awaitReady() {
        await("the cluster is ready", seen -> Readiness.problems(seen).isEmpty());
    }

    /** Polls the leading manager's status, and leaves the one that meets the condition in {@link #view}. */
    void await(String what, Predicate<ClusterView> condition) {
        await(what, PATIENCE, condition);
    }

    private void await(String what, Duration patience, Predicate<ClusterView> condition) {
        EmbeddedCluster.await(
                patience,
                () -> {
                    try {
                        view = new ClusterView(client.blocking().status(ReadOptions.defaults()));
                        return view.status().getComplete() && condition.test(view);
                    } catch (RingKvException noLeader) {
                        return false;
                    }
                },
                () -> what + "; logs in " + root + "\n" + Readiness.problems(view) + "\n" + view.status());
    }

    Commands.Result ringkv(String command) {
        return Commands.run(command + " --timeout 2m --endpoints " + cluster.endpoints());
    }

    void say(String text) {
        System.out.printf("%4d s  %s%n", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startedNanos), text);
    }
}

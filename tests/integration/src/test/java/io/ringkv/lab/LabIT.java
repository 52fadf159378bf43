package io.ringkv.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.lab.run.FaultInjector;
import io.ringkv.lab.run.LabRun;
import io.ringkv.lab.run.LiveCounts;
import io.ringkv.lab.run.LoadOptions;
import io.ringkv.lab.run.Recorder;
import io.ringkv.lab.run.RunListener;
import io.ringkv.lab.run.RunPlan;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.lab.check.CheckResult;
import io.ringkv.testing.lab.check.Verdict;
import io.ringkv.testing.lab.history.Subject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the lab against real servers: correct behaviour passes, and a falsified history fails. */
@Tag("system")
final class LabIT {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private static Path directory;

    @SuppressWarnings("NullAway.Init") // set before all tests
    private static EmbeddedCluster cluster;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @BeforeAll
    static void startCluster() {
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3).withServerSetting("etcd.port", "0"));
    }

    @AfterAll
    static void endCluster() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void allWorkloadsAreRightWhileAServerIsKilledAndComesBack() throws Exception {
        LoadOptions load = new LoadOptions(8, 2, 0, Duration.ofSeconds(20), 1);
        RunPlan plan = new RunPlan(WorkloadKind.MIXED, load, Duration.ofSeconds(4), 10, "mixed", 1_000_000);

        RunResult result =
                new LabRun(cluster.endpoints(), plan, new OneKill(), new SilentListener(), client -> client).run();

        assertThat(result.verdict()).as("%s", result.checks()).isEqualTo(Verdict.OK);
        assertThat(result.checks())
                .extracting(CheckResult::subject)
                .containsExactly(Subject.REGISTER, Subject.COUNTER, Subject.SET, Subject.BATCH, Subject.SCAN);
        assertThat(result.figures().succeeded()).isPositive();
        assertThat(result.leaders()).isNotEmpty();
        assertThat(result.replicas().shards()).hasSize(6);
        assertThat(result.figures().shards()).isNotEmpty();
    }

    @Test
    void whatCommandsPrintAndEndWithFitsIntoTheOneOrder() throws Exception {
        LoadOptions load = new LoadOptions(8, 2, 200, Duration.ofSeconds(20), 1);
        RunPlan plan = new RunPlan(WorkloadKind.COMMANDS, load, Duration.ofSeconds(3), 10, "commands", 1_000_000);

        RunResult result = new LabRun(
                        cluster.endpoints(), plan, FaultInjector.none(), new SilentListener(), client -> client)
                .run();

        assertThat(result.verdict()).as("%s", result.checks()).isEqualTo(Verdict.OK);
        assertThat(result.figures().failed() + result.figures().unknown())
                .as("%s", result.figures().errors())
                .isZero();
    }

    @Test
    void aRunLeavesARecordThatCanBeJudgedAgain() throws IOException {
        Path run = directory.resolve("run");
        int code = ringkv(
                "lab",
                "run",
                "--workload",
                "register",
                "--time",
                "2s",
                "--rate",
                "500",
                "--max-errors",
                "0",
                "--timeout",
                "30s",
                "--endpoints",
                cluster.endpoints(),
                "--out",
                run.toString());

        assertThat(code).as("%s%s", out, err).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("verdict", "linearizable:");
        assertThat(Files.readString(run.resolve("report.html"))).contains("\"verdict\":\"ok\"");
        assertThat(Files.readString(run.resolve("run.json"))).contains("\"seed\" : \"1\"");
        assertThat(Files.readString(run.resolve("doctor.json"))).contains("\"versions\"", " on s1");
        Files.delete(run.resolve("report.html"));
        assertThat(ringkv("lab", "report", run.toString())).isZero();
        assertThat(Files.readString(run.resolve("report.html"))).contains("\"verdict\":\"ok\"");
        assertThat(ringkv("lab", "check", run.resolve("history.edn").toString()))
                .isZero();
        Path history = run.resolve("history.jsonl");
        assertThat(ringkv("lab", "check", history.toString(), "-o", "json")).isZero();

        List<String> lines = Files.readAllLines(history);
        for (int i = lines.size() - 1; i > 0; i--) {
            if (lines.get(i).contains("\"type\":\"ok\",\"f\":\"read\"")) {
                lines.set(i, lines.get(i).replaceFirst("\"value\":[^,]+", "\"value\":123456"));
                break;
            }
        }
        Files.write(history, lines);
        out.reset();
        assertThat(ringkv("lab", "check", history.toString())).isEqualTo(8);
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("VIOLATION", "123456", "<--");
    }

    @ParameterizedTest
    @ValueSource(strings = {"watch", "lock", "bank", "append"})
    void watchesLocksAndTransactionsAreRightAndCanBeJudgedAgain(String workload) {
        Path run = directory.resolve(workload);
        String flags = "lab run --time 5s --timeout 30s --workload " + workload + " --endpoints " + cluster.endpoints();

        int code = ringkv(Stream.concat(Stream.of(flags.split(" ", -1)), Stream.of("--out", run.toString()))
                .toArray(String[]::new));

        assertThat(code).as("%s%s", out, err).isZero();
        assertThat(ringkv("lab", "report", run.toString())).isZero();
        for (String file : List.of("history.edn", "history.jsonl")) {
            assertThat(ringkv("lab", "check", run.resolve(file).toString()))
                    .as("%s%s", out, err)
                    .isZero();
        }
    }

    @Tag("soak")
    @ParameterizedTest
    @ValueSource(strings = {"bank", "append", "contention"})
    void aRunOfTransactionsCanBeCheckedReportedAndReplayed(String workload) throws IOException {
        Path run = directory.resolve(workload + "-first");
        String again = directory.resolve(workload + "-again").toString();
        String options = "lab run --workload " + workload + " --time 5s --callers 4 --timeout 30s --endpoints "
                + cluster.endpoints() + " --out";

        int code = ringkv(Stream.concat(Stream.of(options.split(" ", -1)), Stream.of(run.toString()))
                .toArray(String[]::new));

        assertThat(code).as("%s%s", out, err).isZero();
        Files.delete(run.resolve("report.html"));
        assertThat(List.of(
                        ringkv("lab", "check", run.resolve("history.edn").toString()),
                        ringkv("lab", "check", run.resolve("history.jsonl").toString()),
                        ringkv("lab", "report", run.toString()),
                        ringkv("lab", "replay", run.toString(), "--out", again)))
                .as("%s%s", out, err)
                .containsOnly(0);
        assertThat(run.resolve("report.html")).content().contains("\"subject\":\"" + workload + "\"");
    }

    @Test
    void theEtcdWorkloadIsRightWhileAServerIsKilledAndComesBack() throws Exception {
        LoadOptions load = new LoadOptions(8, 2, 0, Duration.ofSeconds(20), 1);
        RunPlan plan = new RunPlan(WorkloadKind.ETCD, load, Duration.ofSeconds(4), 10, "etcd", 1_000_000);

        RunResult result =
                new LabRun(cluster.endpoints(), plan, new OneKill(), new SilentListener(), client -> client).run();

        assertThat(result.verdict()).as("%s", result.checks()).isEqualTo(Verdict.OK);
        assertThat(result.checks())
                .extracting(CheckResult::subject)
                .containsExactly(Subject.REGISTER, Subject.BATCH, Subject.WATCH);
    }

    @Tag("soak")
    @ParameterizedTest
    @ValueSource(strings = {"append", "bank", "etcd"})
    void thePointsOfAnArchiveFitIntoTheHistory(String workload) {
        Path run = directory.resolve("archive-" + workload);
        int code = CommandCall.run(
                out,
                err,
                System.getenv(),
                "lab",
                "run",
                "--workload",
                workload,
                "--archive",
                "--time",
                "15s",
                "--endpoints",
                cluster.endpoints(),
                "--out",
                run.toString());

        assertThat(code).as("%s%s", out, err).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("1 restored");
        assertThat(ringkv("lab", "check", run.resolve("history.jsonl").toString()))
                .isZero();
    }

    @Test
    void aRunCanBeMadeAgain() throws IOException {
        Path run = directory.resolve("first");
        Path again = directory.resolve("again");
        int first = ringkv(
                "lab",
                "run",
                "--workload",
                "counter",
                "--time",
                "3s",
                "--seed",
                "9",
                "--rate",
                // So many that some are under way whenever a connection is cut.
                "2000",
                "--endpoints",
                cluster.endpoints(),
                "--out",
                run.toString());
        int second = ringkv("lab", "replay", run.toString(), "--out", again.toString());

        assertThat(first).as("%s%s", out, err).isZero();
        assertThat(second).as("%s%s", out, err).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8))
                .containsPattern("retries +[1-9][0-9]* by the clients; the lab cut");
        assertThat(withoutName(again)).isEqualTo(withoutName(run));
    }

    private static String withoutName(Path run) throws IOException {
        return Files.readString(run.resolve("run.json")).replaceFirst("\"run\" : .*", "");
    }

    @Test
    void saysWhichDirectoriesHoldNoRun() {
        assertThat(ringkv("lab", "replay", directory.toString())).isNotZero();
        assertThat(ringkv("lab", "report", directory.toString())).isNotZero();
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("There is no run in", "There is no finished run in");
    }

    @Test
    void refusesToBreakAClusterThatIsNotItsOwn() {
        assertThat(ringkv("lab", "run", "--nemesis", "kill", "--endpoints", cluster.endpoints()))
                .isEqualTo(10);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("SAFETY_REFUSED");
    }

    @Test
    void refusesToShrinkWhatItCannotDoAgain() {
        assertThat(ringkv("lab", "run", "--shrink", "--endpoints", cluster.endpoints()))
                .isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("--shrink repeats the run");
    }

    private int ringkv(String... words) {
        return CommandCall.run(out, err, Map.of(), words);
    }

    /** Kills a server of the embedded cluster and starts it again. */
    private static final class OneKill implements FaultInjector {
        private CompletableFuture<Void> done = CompletableFuture.completedFuture(null);

        @Override
        public void start(Recorder recorder) {
            done = CompletableFuture.runAsync(
                    () -> {
                        cluster.kill("s1");
                        cluster.restart("s1");
                    },
                    Threads.perTask("test-task"));
        }

        @Override
        public void heal() {
            done.join();
            cluster.awaitReady(Duration.ofSeconds(60));
        }
    }

    private static final class SilentListener implements RunListener {
        @Override
        public void say(String text) {}

        @Override
        public void second(int number, LiveCounts.Second counts) {}
    }
}

package io.ringkv.lab.command;

import io.ringkv.cli.Console;
import io.ringkv.cli.LastList;
import io.ringkv.cli.RingKvTask;
import io.ringkv.client.ClientOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.nemesis.Fault;
import io.ringkv.lab.nemesis.FaultKind;
import io.ringkv.lab.nemesis.FaultSchedule;
import io.ringkv.lab.nemesis.Target;
import io.ringkv.lab.run.LoadOptions;
import io.ringkv.lab.run.RunPlan;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.sabotage.StandardRun;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.testing.lab.check.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code lab run}. */
@Command(
        name = "run",
        description = {
            "Read and write all the time, record every operation, and check the whole history. With --nemesis or --servers"
                    + " this happens on a cluster of processes of its own, which is broken meanwhile and thrown away"
                    + " afterwards; without, on a running one, to which nothing is done. With --cluster and --nemesis the"
                    + " faults are for that cluster, and each is undone.",
            "Ctrl-C ends the load early, with a verdict on all that was recorded; a second one stops at once, without.",
            "Exit code 0: every promise was kept. 8: one was broken, or more failed than --max-errors allows. 6: nobody"
                    + " knows, because the checker gave up."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv lab run --workload register --nemesis kill,partition,pause --time 60s",
            "  ringkv lab run --workload mixed --cluster .ringkv/7400 --max-errors 0",
            "  ringkv lab run --cluster .ringkv/7400 --nemesis kill,pause",
            "  ringkv lab run --sabotage no-session-table"
        })
public final class LabRunCommand extends RingKvTask {
    private static final Duration LONGEST = Duration.ofHours(24);
    private static final int DEFAULT_SERVERS = 5;
    private static final int MOST_SERVERS = 50;
    private static final int OPEN_LOOP_CALLERS = 64;
    private static final int CLOSED_LOOP_CALLERS = 16;

    @Option(
            names = "--workload",
            paramLabel = "W",
            description = "What is done: ${COMPLETION-CANDIDATES}; see ringkv lab list. Default: register.")
    private WorkloadKind workload = WorkloadKind.REGISTER;

    @Option(
            names = "--nemesis",
            split = ",",
            preprocessor = LastList.class,
            paramLabel = "N",
            description =
                    "What is done to the cluster: none, all, or some of kill, partition, ... (ringkv lab list). Those that"
                            + " this machine does not permit are left out. Default: none.")
    private List<String> nemesis = List.of("none");

    @Option(
            names = "--target",
            split = ",",
            preprocessor = LastList.class,
            paramLabel = "T",
            description = "Whom faults may meet: ${COMPLETION-CANDIDATES}. Default: all whom they can.")
    private List<Target> targets = List.of(Target.values());

    @Option(
            names = "--servers",
            paramLabel = "N",
            defaultValue = "0",
            description = "Servers of a cluster of its own, 3 to 50. Default with a nemesis: 5.")
    private int servers;

    @Option(names = "--time", paramLabel = "TIME", description = "How long, such as 60s. Default: 60s. At most 24h.")
    private Duration time = Duration.ofSeconds(60);

    @Option(
            names = "--fault-time",
            paramLabel = "TIME",
            description =
                    "How long each fault lasts before it is undone, such as 3s. Default: by chance, see ringkv lab list.")
    private Duration faultTime = Duration.ZERO;

    @Option(
            names = "--seed",
            paramLabel = "N",
            defaultValue = "1",
            description = "Decides everything that is chosen by chance. Default: 1.")
    private long seed = 1;

    @Option(
            names = "--endpoints",
            paramLabel = "HOST:PORT,...",
            description = "Any servers or managers of a running cluster. Default: RINGKV_ENDPOINTS, else ports 7400,"
                    + " 7410, 7420 of this machine.")
    private String endpoints = "";

    @Option(
            names = "--cluster",
            paramLabel = "DIR",
            description = "A running cluster of scripts/cluster, by its directory.")
    private @Nullable Path cluster;

    @Option(
            names = "--yes",
            description = "With --cluster: faults may cost that cluster data and servers. Without it those are left out"
                    + " of which this is true: churn, wipe, disk-error, corrupt, power.")
    private boolean dispensable;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "0",
            description =
                    "Operations per second, whatever the cluster does. Default: each caller sends its next when it"
                            + " has the answer to the last.")
    private double rate;

    @Option(
            names = "--callers",
            paramLabel = "N",
            defaultValue = "0",
            description = "Operations under way at a time. Default: 16, with --rate 64.")
    private int callers;

    @Option(
            names = "--clients",
            paramLabel = "N",
            defaultValue = "2",
            description = "Client instances the callers share. Default: 2.")
    private int clients = 2;

    @Option(
            names = "--keys",
            paramLabel = "N",
            defaultValue = "20",
            description = "Different keys, 10 or more; at least one per shard. Default: 20.")
    private int keys = 20;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description = "Within which an operation must succeed, the client's own retries included. Default: 5s.")
    private Duration timeout = Duration.ofSeconds(5);

    @Option(
            names = "--max-errors",
            paramLabel = "N",
            defaultValue = "-1",
            description = "Operations that may fail or have an unknown outcome; with more the exit code is 8. Default:"
                    + " any number.")
    private long maxErrors = -1;

    @Option(
            names = "--max-operations",
            paramLabel = "N",
            defaultValue = "2000000",
            description = "The run ends early when so many have been recorded; a million takes about 200 MB. Default:"
                    + " 2000000.")
    private int maxOperations = 2_000_000;

    @Option(
            names = "--sabotage",
            paramLabel = "NAME",
            description =
                    "Use servers or clients in which one thing is wrong, to see that the lab notices: exit code 8. See"
                            + " ringkv lab sabotages. Default for the other flags: what shows it.")
    private String sabotage = "";

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description =
                    "Where history, verdict and report go; must not exist. Default: .ringkv/lab/ and a name made of"
                            + " workload, nemesis and seed.")
    private @Nullable Path out;

    @Option(
            names = "--shrink",
            description =
                    "If a promise is broken under faults, look for fewer and shorter ones that do it too, as ringkv lab"
                            + " shrink does.")
    private boolean shrink;

    @Mixin
    private LabShrinkCommand.ShrinkOptions shrinking = new LabShrinkCommand.ShrinkOptions();

    @Override
    protected int run(Console console) throws Exception {
        if (!sabotage.isEmpty()) {
            takeStandardRun(SabotageNames.of(sabotage).run());
        }
        boolean hasFaults = !nemesis.equals(List.of("none"));
        boolean ownCluster = servers > 0 || (hasFaults && cluster == null);
        if (ownCluster && (cluster != null || !endpoints.isEmpty())) {
            throw new RingKvException(
                    ErrorCode.SAFETY_REFUSED,
                    "--servers is for a cluster of its own, and --nemesis for that or for one named by --cluster");
        }
        if (shrink && !ownCluster) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "--shrink does the run again on new clusters: it needs --nemesis, and no --cluster or --endpoints");
        }
        RunPlan plan = plan();
        RunPrinter talk = new RunPrinter(console);
        PlanDocument document = ownCluster ? onOwn(plan, talk) : onOther(plan, talk);
        RunDirectory directory = RunDirectory.create(out, name());
        PlannedRun planned =
                new PlannedRun(document, context().environment(), talk).wanting(NemesisNames.kinds(nemesis));
        RunResult result;
        try {
            result = planned.run(directory);
        } catch (OutOfMemoryError e) {
            return VerdictReport.tooLong(directory.history(), console);
        }
        talk.print(plan, result, directory.path());
        if (maxErrors >= 0 && result.figures().operations() - result.figures().succeeded() > maxErrors) {
            console.warn("more operations failed than --max-errors " + maxErrors + " allows");
            return ExitCode.UNHEALTHY.value();
        }
        if (hasFaults && ownCluster && result.verdict() == Verdict.VIOLATED) {
            if (shrink && !planned.wasInterrupted()) {
                long broken = RunShrinker.brokenMillis(result.checks(), result.fromNanos(), time.toMillis());
                shrinking.shrink(document, broken, directory.path(), context().environment(), console);
            } else {
                talk.say("to find fewer and shorter faults that do it too: ringkv lab shrink " + directory.path());
            }
        }
        return VerdictReport.exitCode(result.verdict()).value();
    }

    /** What was not said is done as it shows the sabotage. */
    private void takeStandardRun(StandardRun run) {
        servers = isSaid("--servers") ? servers : run.servers();
        workload = isSaid("--workload") ? workload : run.workload();
        nemesis = isSaid("--nemesis") ? nemesis : List.of(run.nemesis().split(",", -1));
        targets = isSaid("--target") ? targets : run.targets();
        time = isSaid("--time") ? time : Duration.ofSeconds(run.seconds());
        keys = isSaid("--keys") ? keys : run.keys();
        rate = isSaid("--rate") ? rate : run.rate();
    }

    private boolean isSaid(String option) {
        return spec().commandLine().getParseResult().hasMatchedOption(option);
    }

    private PlanDocument onOwn(RunPlan plan, RunPrinter talk) throws IOException, InterruptedException {
        int count = servers == 0 ? DEFAULT_SERVERS : servers;
        if (count < 3 || count > MOST_SERVERS) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "--servers " + count + " is out of bounds: 3 to " + MOST_SERVERS);
        }
        List<FaultKind> kinds = NemesisNames.possible(nemesis, context().environment(), talk);
        return new PlanDocument(plan, count, "", "", schedule(kinds, talk), sabotage);
    }

    private PlanDocument onOther(RunPlan plan, RunPrinter talk) {
        if (cluster == null) {
            return new PlanDocument(plan, 0, endpoints(), "", List.of(), "");
        }
        ClusterDirectory named = ClusterDirectory.read(cluster);
        List<FaultKind> kinds = NemesisNames.possibleOn(named, dispensable, nemesis, talk);
        List<Fault> schedule = schedule(kinds, talk);
        return new PlanDocument(
                plan, 0, endpoints(), cluster.toAbsolutePath().normalize().toString(), schedule, "");
    }

    private List<Fault> schedule(List<FaultKind> kinds, RunPrinter talk) {
        if (!kinds.isEmpty() && kinds.stream().allMatch(kind -> Collections.disjoint(kind.targets(), targets))) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "None of " + kinds + " meets any of " + targets);
        }
        List<Fault> schedule =
                FaultSchedule.plan(kinds, EnumSet.copyOf(targets), seed, time.toMillis(), faultTime.toMillis());
        if (!kinds.isEmpty() && schedule.isEmpty()) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "--time " + time.toSeconds() + "s is too short for a fault of " + kinds
                            + (faultTime.isZero()
                                    ? "; 30s is enough for any"
                                    : "; it takes 7s more than --fault-time"));
        }
        List<FaultKind> left = new ArrayList<>(kinds);
        schedule.forEach(fault -> left.remove(fault.kind()));
        List<FaultKind> unmet = left.stream()
                .filter(kind -> Collections.disjoint(kind.targets(), targets))
                .toList();
        left.removeAll(unmet);
        if (!unmet.isEmpty()) {
            talk.say("left out: " + NemesisNames.list(unmet) + ", which meets none of " + targets);
        }
        if (!left.isEmpty()) {
            talk.say("left out: " + NemesisNames.list(left) + ", for which --time " + time.toSeconds()
                    + "s is too short");
        }
        return schedule;
    }

    private String name() {
        return (sabotage.isEmpty() ? workload + "-" + String.join("-", nemesis) : sabotage) + "-" + seed;
    }

    private RunPlan plan() {
        if (time.compareTo(LONGEST) > 0) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "A run lasts at most 24h, not " + time);
        }
        int threads = callers > 0 ? callers : rate > 0 ? OPEN_LOOP_CALLERS : CLOSED_LOOP_CALLERS;
        try {
            LoadOptions load = new LoadOptions(threads, Math.min(clients, threads), rate, timeout, seed);
            return new RunPlan(workload, load, time, keys, PlannedRun.newName(workload, seed), maxOperations);
        } catch (IllegalArgumentException e) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
        }
    }

    private String endpoints() {
        if (cluster != null) {
            if (!endpoints.isEmpty()) {
                throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "Say --endpoints or --cluster, not both");
            }
            return ClusterDirectory.read(cluster).endpoints();
        }
        if (!endpoints.isEmpty()) {
            return endpoints;
        }
        String variable = context().environment().getOrDefault("RINGKV_ENDPOINTS", "");
        return variable.isBlank() ? ClientOptions.DEFAULT_ENDPOINTS : variable;
    }
}

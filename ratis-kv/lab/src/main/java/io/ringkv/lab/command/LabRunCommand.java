package io.ringkv.lab.command;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.LastList;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.cli.command.Scripts;
import io.ringkv.client.ClientOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.run.LoadOptions;
import io.ringkv.lab.run.RunPlan;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.sabotage.StandardRun;
import io.ringkv.lab.schedule.Fault;
import io.ringkv.lab.schedule.FaultKind;
import io.ringkv.lab.schedule.FaultSchedule;
import io.ringkv.lab.schedule.Target;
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

/** {@code lab run}: runs a workload under faults and checks the history. */
@Command(
        name = "run",
        description = {
            "Run a read and write workload, record every operation, and check the history. With "
                    + "--nemesis or --servers the lab starts a temporary cluster of processes, injects the faults"
                    + " into it, and removes it afterwards. Without them it uses a running cluster and injects no"
                    + " faults. With --cluster and --nemesis it injects the faults into that cluster and undoes "
                    + "each one.",
            "Ctrl-C ends the load early and checks what was recorded. A second Ctrl-C stops "
                    + "immediately, without a verdict.",
            "Exit code 0: no violation. 8: a guarantee was violated, or more operations failed than "
                    + "--max-errors allows. 6: unknown, because the checker gave up or the run had a problem."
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
            description = "The workload: ${COMPLETION-CANDIDATES}; see ringkv lab list. Default: register.")
    private WorkloadKind workload = WorkloadKind.REGISTER;

    @Option(
            names = "--nemesis",
            split = ",",
            preprocessor = LastList.class,
            paramLabel = "N",
            description = "The faults to inject: none, all, or a list such as kill,partition (see ringkv lab list). "
                    + "Faults that this machine does not support are skipped. Default: none.")
    private List<String> nemesis = List.of("none");

    @Option(
            names = "--target",
            split = ",",
            preprocessor = LastList.class,
            paramLabel = "T",
            description = "The members that faults may target: ${COMPLETION-CANDIDATES}. Default: all that each fault"
                    + " supports.")
    private List<Target> targets = List.of(Target.values());

    @Option(
            names = "--servers",
            paramLabel = "N",
            defaultValue = "0",
            description = "Number of servers of the temporary cluster, 3 to 50. Default with a nemesis: 5.")
    private int servers;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Like --servers, but each process is a node: a server and a manager.")
    private int nodes;

    @Option(
            names = "--time",
            paramLabel = "TIME",
            description = "Duration of the load, such as 60s. Default: 60s. At most 24h.")
    private Duration time = Duration.ofSeconds(60);

    @Option(
            names = "--fault-time",
            paramLabel = "TIME",
            description =
                    "How long each fault lasts before it is undone, such as 3s. Default: random, see ringkv lab list.")
    private Duration faultTime = Duration.ZERO;

    @Option(
            names = "--seed",
            paramLabel = "N",
            defaultValue = "1",
            description = "Seed for all random choices. Default: 1.")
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
            description = "Directory of a running cluster created by " + Scripts.PREFIX_IN_HELP + "cluster.")
    private @Nullable Path cluster;

    @Option(
            names = "--yes",
            description = "With --cluster: allow the faults that may destroy data or remove servers (churn, wipe, "
                    + "disk-error, corrupt, bad-blocks, power), or add shards (split). Otherwise they are skipped.")
    private boolean dispensable;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "0",
            description = "Operations started per second, however fast the cluster replies (open loop). Default: each"
                    + " caller starts its next operation when the previous one completes.")
    private double rate;

    @Option(
            names = "--callers",
            paramLabel = "N",
            defaultValue = "0",
            description = "Number of concurrent operations. Default: 16, or 64 with --rate.")
    private int callers;

    @Option(
            names = "--clients",
            paramLabel = "N",
            defaultValue = "2",
            description = "Number of client instances that the callers share. Default: 2.")
    private int clients = 2;

    @Option(
            names = "--keys",
            paramLabel = "N",
            defaultValue = "20",
            description = "Number of keys, 10 or more; raised to at least one per shard. Default: 20.")
    private int keys = 20;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description = "Timeout of each operation, including the client's retries. Default: 5s.")
    private Duration timeout = Duration.ofSeconds(5);

    @Option(
            names = "--max-errors",
            paramLabel = "N",
            defaultValue = "-1",
            description = "Number of operations that may fail or have an unknown outcome; with more the exit code is "
                    + "8. Default: unlimited.")
    private long maxErrors = -1;

    @Option(
            names = "--max-operations",
            paramLabel = "N",
            defaultValue = "2000000",
            description =
                    "End the run early after this many operations; a million take about 200 MB. Default: 2000000.")
    private int maxOperations = 2_000_000;

    @Option(
            names = "--archive",
            description = "Run backup follow beside the load, and kill and pause it too. Each point of its archive is"
                    + " checked as a read of all keys, some are compared with the cluster, and the last is restored.")
    private boolean archive;

    @Option(
            names = "--sabotage",
            paramLabel = "NAME",
            description = "Use servers or clients with a deliberate bug, to verify that the lab detects it (exit code"
                    + " 8). See ringkv lab sabotages. The other flags default to a run that exposes the bug.")
    private String sabotage = "";

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Directory for the history, verdict and report; must not exist. Default: a directory in "
                    + ".ringkv/lab/ named after the workload, nemesis and seed.")
    private @Nullable Path out;

    @Option(
            names = "--shrink",
            description = "After a violation under faults, search for a schedule with fewer and shorter faults that "
                    + "reproduces it, as ringkv lab shrink does.")
    private boolean shrink;

    @Mixin
    private LabShrinkCommand.ShrinkOptions shrinking = new LabShrinkCommand.ShrinkOptions();

    @Override
    protected int run(Console console) throws Exception {
        if (!sabotage.isEmpty()) {
            takeStandardRun(SabotageNames.of(sabotage).run());
        }
        if (isGiven("--nodes")) {
            refuseIf(
                    isGiven("--servers") || nodes < 3 || nodes > MOST_SERVERS,
                    "--nodes must be 3 to " + MOST_SERVERS + ", and cannot be combined with --servers");
            servers = nodes;
        }
        boolean hasFaults = !nemesis.equals(List.of("none"));
        boolean ownCluster = servers > 0 || (hasFaults && cluster == null);
        if (ownCluster && (cluster != null || !endpoints.isEmpty())) {
            throw new RingKvException(
                    ErrorCode.SAFETY_REFUSED,
                    "--servers needs a temporary cluster, and --nemesis needs a temporary cluster or --cluster."
                            + " Neither can be combined with --endpoints, and --servers cannot be combined with --cluster");
        }
        refuseIf(
                shrink && !ownCluster,
                "--shrink repeats the run on new clusters, so it needs --nemesis and cannot be combined "
                        + "with --cluster or --endpoints");
        RunPlan plan = plan();
        RunPrinter printer = new RunPrinter(console);
        PlanDocument document = ownCluster ? onOwn(plan, printer) : onOther(plan, printer);
        RunDirectory directory = RunDirectory.create(out, name());
        PlannedRun planned =
                new PlannedRun(document, context().environment(), printer).wanting(NemesisNames.kinds(nemesis));
        RunResult result;
        try {
            result = planned.run(directory);
        } catch (OutOfMemoryError e) {
            return VerdictReport.tooLong(directory.history(), console);
        }
        printer.print(plan, result, directory.path());
        if (maxErrors >= 0 && result.figures().operations() - result.figures().succeeded() > maxErrors) {
            console.warn("more operations failed than --max-errors " + maxErrors + " allows");
            return ExitCode.UNHEALTHY.value();
        }
        if (hasFaults && ownCluster && result.verdict() == Verdict.VIOLATED) {
            if (shrink && !planned.wasInterrupted()) {
                long broken = RunShrinker.brokenMillis(result.checks(), result.fromNanos(), time.toMillis());
                shrinking.shrink(document, broken, directory.path(), context().environment(), console);
            } else {
                printer.say("to search for a smaller fault schedule that reproduces the violation: ringkv lab shrink "
                        + directory.path());
            }
        }
        return VerdictReport.exitCode(result.verdict()).value();
    }

    /** Options that were not given take the values of the run that exposes the sabotage. */
    private void takeStandardRun(StandardRun run) {
        servers = isGiven("--servers") ? servers : run.servers();
        workload = isGiven("--workload") ? workload : run.workload();
        nemesis = isGiven("--nemesis") ? nemesis : List.of(run.nemesis().split(",", -1));
        targets = isGiven("--target") ? targets : run.targets();
        time = isGiven("--time") ? time : Duration.ofSeconds(run.seconds());
        keys = isGiven("--keys") ? keys : run.keys();
        rate = isGiven("--rate") ? rate : run.rate();
        archive |= run.archive();
    }

    private boolean isGiven(String option) {
        return spec().commandLine().getParseResult().hasMatchedOption(option);
    }

    private PlanDocument onOwn(RunPlan plan, RunPrinter printer) throws IOException, InterruptedException {
        int count = servers == 0 ? DEFAULT_SERVERS : servers;
        refuseIf(count < 3 || count > MOST_SERVERS, "--servers " + count + " is out of bounds: 3 to " + MOST_SERVERS);
        List<FaultKind> kinds = NemesisNames.possible(nemesis, context().environment(), printer);
        return new PlanDocument(plan, count, "", "", schedule(kinds, printer), sabotage, nodes > 0, archive);
    }

    private PlanDocument onOther(RunPlan plan, RunPrinter printer) {
        if (cluster == null) {
            return new PlanDocument(plan, 0, endpoints(), "", List.of(), "", false, archive);
        }
        ClusterDirectory named = ClusterDirectory.read(cluster);
        List<FaultKind> kinds = NemesisNames.possibleOn(named, dispensable, nemesis, printer);
        List<Fault> schedule = schedule(kinds, printer);
        return new PlanDocument(
                plan, 0, endpoints(), cluster.toAbsolutePath().normalize().toString(), schedule, "", false, archive);
    }

    private List<Fault> schedule(List<FaultKind> kinds, RunPrinter printer) {
        refuseIf(
                !kinds.isEmpty() && kinds.stream().allMatch(kind -> Collections.disjoint(kind.targets(), targets)),
                "None of " + kinds + " can target any of " + targets);
        List<Fault> schedule =
                FaultSchedule.plan(kinds, EnumSet.copyOf(targets), seed, time.toMillis(), faultTime.toMillis());
        if (!kinds.isEmpty() && schedule.isEmpty()) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "--time " + time.toSeconds() + "s is too short for a fault of " + kinds
                            + (faultTime.isZero()
                                    ? "; 30s is enough for any fault"
                                    : "; it must be at least 7s longer than --fault-time"));
        }
        List<FaultKind> left = new ArrayList<>(kinds);
        schedule.forEach(fault -> left.remove(fault.kind()));
        List<FaultKind> unmet = left.stream()
                .filter(kind -> Collections.disjoint(kind.targets(), targets))
                .toList();
        left.removeAll(unmet);
        if (!unmet.isEmpty()) {
            printer.say("skipped: " + NemesisNames.list(unmet) + ", which cannot target any of " + targets);
        }
        if (!left.isEmpty()) {
            printer.say("skipped: " + NemesisNames.list(left) + ", for which --time " + time.toSeconds()
                    + "s is too short");
        }
        return schedule;
    }

    private String name() {
        return (sabotage.isEmpty() ? workload + "-" + String.join("-", nemesis) : sabotage) + "-" + seed;
    }

    private RunPlan plan() {
        refuseIf(time.compareTo(LONGEST) > 0, "A run lasts at most 24h, not " + time);
        int threads = callers > 0 ? callers : rate > 0 ? OPEN_LOOP_CALLERS : CLOSED_LOOP_CALLERS;
        try {
            LoadOptions load = new LoadOptions(threads, Math.min(clients, threads), rate, timeout, seed);
            return new RunPlan(workload, load, time, keys, PlanDocument.newName(workload, seed), maxOperations);
        } catch (IllegalArgumentException e) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
        }
    }

    private String endpoints() {
        if (cluster != null) {
            refuseIf(!endpoints.isEmpty(), "Pass either --endpoints or --cluster, not both");
            return ClusterDirectory.read(cluster).endpoints();
        }
        if (!endpoints.isEmpty()) {
            return endpoints;
        }
        String variable = context().environment().getOrDefault("RINGKV_ENDPOINTS", "");
        return variable.isBlank() ? ClientOptions.DEFAULT_ENDPOINTS : variable;
    }
}

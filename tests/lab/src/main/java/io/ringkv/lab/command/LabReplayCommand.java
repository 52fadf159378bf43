package io.ringkv.lab.command;

import io.ringkv.cli.Console;
import io.ringkv.cli.RingKvTask;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.nemesis.Fault;
import io.ringkv.lab.nemesis.FaultKind;
import io.ringkv.lab.run.RunResult;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code lab replay}. */
@Command(
        name = "replay",
        description = {
            "Do a run again: the same workload, settings, seed and schedule of faults, on a new cluster if the first run"
                    + " had one of its own. Which operations fall together is up to the machine: a rare failure may"
                    + " take several replays.",
            "Exit codes as of ringkv lab run."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv lab replay .ringkv/lab/register-kill-7",
            "  ringkv lab replay RUN --out again"
        })
public final class LabReplayCommand extends RingKvTask {
    @Parameters(paramLabel = "RUN", description = "Directory of the run.")
    @SuppressWarnings("NullAway.Init") // set by Picocli before run()
    private Path run;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description =
                    "Where history, verdict and report go; must not exist. Default: .ringkv/lab/ and a name made of"
                            + " that of the run.")
    private @Nullable Path out;

    @Option(
            names = "--yes",
            description =
                    "For a run on a running cluster: that cluster may lose data and servers again, if faults of the"
                            + " run can cost them.")
    private boolean dispensable;

    @Override
    protected int run(Console console) throws Exception {
        PlanDocument read = PlanDocument.read(run, "");
        String name =
                PlannedRun.newName(read.plan().workload(), read.plan().load().seed());
        PlanDocument again = onPresentCluster(PlanDocument.read(run, name));
        RunDirectory directory =
                RunDirectory.create(out, run.toAbsolutePath().normalize().getFileName() + "-again");
        RunPrinter talk = new RunPrinter(console);
        RunResult result;
        try {
            result = new PlannedRun(again, context().environment(), talk).run(directory);
        } catch (OutOfMemoryError e) {
            return VerdictReport.tooLong(directory.history(), console);
        }
        talk.print(again.plan(), result, directory.path());
        return VerdictReport.exitCode(result.verdict()).value();
    }

    /** There may be another cluster by now where the first run had one. */
    private PlanDocument onPresentCluster(PlanDocument document) {
        if (document.cluster().isEmpty()) {
            return document;
        }
        List<FaultKind> harmful = document.schedule().stream()
                .map(Fault::kind)
                .filter(kind -> !kind.isHarmless())
                .distinct()
                .toList();
        if (!harmful.isEmpty() && !dispensable) {
            throw new RingKvException(
                    ErrorCode.SAFETY_REFUSED,
                    harmful + " may cost the cluster in " + document.cluster()
                            + " data or servers: --yes if it is dispensable");
        }
        return document.at(ClusterDirectory.read(Path.of(document.cluster())).endpoints());
    }
}

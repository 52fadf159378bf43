package io.ringkv.lab.command;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.schedule.Fault;
import io.ringkv.lab.schedule.FaultKind;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code lab replay}: repeats a run from its plan. */
@Command(
        name = "replay",
        description = {
            "Repeat a run with the same workload, settings, seed and fault schedule. A run on a "
                    + "temporary cluster gets a new one. The interleaving of operations is not deterministic, so "
                    + "a rare failure may take several replays.",
            "The exit codes are those of ringkv lab run."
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
            description = "Directory for the history, verdict and report; must not exist. Default: a directory in "
                    + ".ringkv/lab/ named after the original run.")
    private @Nullable Path out;

    @Option(
            names = "--yes",
            description = "For a run on an existing cluster: allow the faults of the run that may destroy data or "
                    + "remove servers.")
    private boolean dispensable;

    @Override
    protected int run(Console console) throws Exception {
        PlanDocument read = PlanDocument.read(run, "");
        String name =
                PlanDocument.newName(read.plan().workload(), read.plan().load().seed());
        PlanDocument again = onPresentCluster(PlanDocument.read(run, name));
        RunDirectory directory =
                RunDirectory.create(out, run.toAbsolutePath().normalize().getFileName() + "-again");
        RunPrinter printer = new RunPrinter(console);
        RunResult result;
        try {
            result = new PlannedRun(again, context().environment(), printer).run(directory);
        } catch (OutOfMemoryError e) {
            return VerdictReport.tooLong(directory.history(), console);
        }
        printer.print(again.plan(), result, directory.path());
        return VerdictReport.exitCode(result.verdict()).value();
    }

    /** The directory may hold a different cluster by now. */
    private PlanDocument onPresentCluster(PlanDocument document) {
        if (document.cluster().isEmpty()) {
            return document;
        }
        List<FaultKind> destructive = document.schedule().stream()
                .map(Fault::kind)
                .filter(kind -> !kind.isReversible())
                .distinct()
                .toList();
        if (!destructive.isEmpty() && !dispensable) {
            throw new RingKvException(
                    ErrorCode.SAFETY_REFUSED,
                    destructive + " may destroy data or remove servers of the cluster in " + document.cluster()
                            + ", or add shards for good; pass --yes to allow this");
        }
        return document.at(ClusterDirectory.read(Path.of(document.cluster())).endpoints());
    }
}

package io.ringkv.lab.command;

import io.ringkv.cli.Console;
import io.ringkv.cli.RingKvTask;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.testing.lab.check.CheckResult;
import io.ringkv.testing.lab.check.Checkers;
import io.ringkv.testing.lab.check.Verdict;
import io.ringkv.testing.lab.file.Dialect;
import io.ringkv.testing.lab.file.HistoryFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code lab shrink}. */
@Command(
        name = "shrink",
        description = {
            "Find out how little it takes: do a run that broke a promise again with fewer and shorter faults, and keep"
                    + " the smallest that still breaks one, to be looked at and replayed.",
            "Exit code 0: a smaller one was found. 6: none was, within the time."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv lab shrink .ringkv/lab/register-kill-7",
            "  ringkv lab shrink .ringkv/lab/register-kill-7 --shrink-time 30m --tries 4"
        })
public final class LabShrinkCommand extends RingKvTask {
    @Parameters(paramLabel = "RUN", description = "Directory of the run.")
    @SuppressWarnings("NullAway.Init") // set by Picocli before run()
    private Path run;

    @Mixin
    private ShrinkOptions options = new ShrinkOptions();

    @Override
    protected int run(Console console) throws Exception {
        PlanDocument plan = PlanDocument.read(run, "");
        if (plan.servers() == 0) {
            throw new RingKvException(
                    ErrorCode.SAFETY_REFUSED, run + " was no run on a cluster of its own: only those are shrunk");
        }
        Path history = run.resolve("history.jsonl");
        if (!Files.exists(history)) {
            throw new RingKvException(ErrorCode.NOT_FOUND, "There is no finished run in " + run);
        }
        List<CheckResult> checks = Checkers.check(HistoryFiles.read(history, Dialect.REGISTER));
        if (Checkers.verdict(checks) != Verdict.VIOLATED) {
            console.warn("the history of this run shows no broken promise; looking for one all the same");
        }
        long broken = RunShrinker.brokenMillis(checks, 0, plan.plan().time().toMillis());
        boolean found = options.shrink(plan, broken, run, context().environment(), console);
        return (found ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN).value();
    }

    /** How long and how hard to look. */
    static final class ShrinkOptions {
        @picocli.CommandLine.Option(
                names = "--shrink-time",
                paramLabel = "TIME",
                description = "How long to look for a smaller schedule. Default: 10m.")
        private Duration within = Duration.ofMinutes(10);

        @picocli.CommandLine.Option(
                names = "--tries",
                paramLabel = "N",
                defaultValue = "2",
                description = "How often a smaller schedule must keep all promises to be given up. Default: 2.")
        private int tries = 2;

        /** Looks for a smaller one, and leaves it beside the run, with "-small" behind its name. */
        boolean shrink(
                PlanDocument plan,
                long brokenMillis,
                Path run,
                java.util.Map<String, String> environment,
                Console console)
                throws Exception {
            Path absolute = run.toAbsolutePath().normalize();
            Path result = absolute.resolveSibling(absolute.getFileName() + "-small");
            for (int number = 2; Files.exists(result); number++) {
                result = absolute.resolveSibling(absolute.getFileName() + "-small." + number);
            }
            return new RunShrinker(plan, environment, console, within).run(brokenMillis, Math.max(1, tries), result);
        }
    }
}

package io.ringkv.lab.command;

import io.ringkv.cli.command.Console;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.lab.run.LiveCounts;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.schedule.ScheduleShrinker;
import io.ringkv.lab.schedule.ScheduleShrinker.Trial;
import io.ringkv.testing.lab.check.CheckResult;
import io.ringkv.testing.lab.check.Verdict;
import io.ringkv.testing.lab.check.Violation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a run that found a violation with fewer and shorter faults, and keeps the smallest run that still finds one.
 * Used once, by one thread.
 */
final class RunShrinker {
    /** The initial estimate of how long the cluster takes to start and to heal. */
    private static final long OVERHEAD_GUESS_MILLIS = 20_000;

    private final PlanDocument original;
    private final Map<String, String> environment;
    private final Console console;
    private final Duration within;
    private final long begin = System.nanoTime();
    private long overheadMillis = OVERHEAD_GUESS_MILLIS;
    private @Nullable Path kept;

    /** @param within no run begins that would not be over by then */
    RunShrinker(PlanDocument original, Map<String, String> environment, Console console, Duration within) {
        this.original = original;
        this.environment = environment;
        this.console = console;
        this.within = within;
    }

    /** Time of the first violation in ms after {@code fromNanos}, or {@code otherwiseMillis} if there is none. */
    static long brokenMillis(List<CheckResult> checks, long fromNanos, long otherwiseMillis) {
        return checks.stream()
                .flatMap(check -> check.violations().stream())
                .map(Violation::culprit)
                .mapToLong(culprit -> TimeUnit.NANOSECONDS.toMillis(culprit.endNanos() - fromNanos))
                .min()
                .orElse(otherwiseMillis);
    }

    /**
     * Searches.
     *
     * @param brokenMillis when the original run had its first violation
     * @param tries how often a schedule must pass before it is discarded
     * @param result directory of the run that will hold the smallest one; must not exist
     * @return whether a smaller one was found
     */
    boolean run(long brokenMillis, int tries, Path result) throws Exception {
        long time = original.plan().time().toMillis();
        ScheduleShrinker shrinker =
                new ScheduleShrinker(new Trial(original.schedule(), time), Math.min(brokenMillis, time), tries);
        for (int number = 1; ; number++) {
            Optional<Trial> next = shrinker.next();
            if (next.isEmpty()) {
                console.say("no smaller schedule is left to try");
                break;
            }
            Trial trial = next.get();
            long leftMillis = within.toMillis() - elapsedMillis();
            if (trial.timeMillis() + overheadMillis > leftMillis) {
                console.say("--shrink-time is used up");
                break;
            }
            attempt(shrinker, trial, result.resolveSibling(result.getFileName() + ".try" + number));
        }
        Path smallest = kept;
        if (smallest == null) {
            console.line("no smaller schedule reproduced a violation within " + within.toSeconds() + " s");
            return false;
        }
        Files.move(smallest, result);
        Trial found = shrinker.smallest();
        console.line("smallest     " + found.faults().size() + " of "
                + original.schedule().size() + " faults, " + seconds(found.timeMillis()) + " of " + seconds(time));
        found.faults().forEach(fault -> console.line("             " + fault));
        console.line("run          " + result);
        return true;
    }

    private void attempt(ScheduleShrinker shrinker, Trial trial, Path directory) throws Exception {
        console.say(
                "trying " + trial.faults().size() + " faults, " + seconds(trial.timeMillis()) + ": " + trial.faults());
        long start = elapsedMillis();
        RunResult result = outcome(trial, directory);
        overheadMillis = Math.max(overheadMillis, elapsedMillis() - start - trial.timeMillis());
        if (result != null && result.verdict() == Verdict.VIOLATED) {
            console.say(console.yellow("  violation reproduced"));
            shrinker.broke(brokenMillis(result.checks(), result.fromNanos(), trial.timeMillis()));
            forget(kept);
            kept = directory;
        } else {
            console.say("  " + (result == null ? "the run did not finish" : result.verdict()));
            shrinker.kept();
            forget(directory);
        }
    }

    /** Returns the result, or null if the cluster did not start or heal, which proves nothing. */
    private @Nullable RunResult outcome(Trial trial, Path directory) throws Exception {
        RunDirectory made = RunDirectory.create(directory, "");
        PlanDocument plan = original.with(trial.faults(), Duration.ofMillis(trial.timeMillis()));
        try {
            return new PlannedRun(plan, environment, new Quiet(console))
                    .asTrial()
                    .run(made);
        } catch (RingKvException e) {
            console.say("  " + e.getMessage());
            return null;
        }
    }

    private static void forget(@Nullable Path directory) throws IOException {
        if (directory != null) {
            DurableFiles.deleteTree(directory);
        }
    }

    private long elapsedMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
    }

    private static String seconds(long millis) {
        return Math.round(millis / 100.0) / 10.0 + " s";
    }

    /** Suppresses the progress output of individual runs. */
    private static final class Quiet extends RunPrinter {
        Quiet(Console console) {
            super(console);
        }

        @Override
        public void say(String text) {}

        @Override
        void fault(String what) {}

        @Override
        public void second(int number, LiveCounts.Second counts) {}
    }
}

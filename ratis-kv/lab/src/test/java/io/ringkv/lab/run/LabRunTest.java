package io.ringkv.lab.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.FakeStore;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.lab.workload.call.ContradictionException;
import io.ringkv.testing.lab.check.Checkers;
import io.ringkv.testing.lab.check.Verdict;
import io.ringkv.testing.lab.file.Dialect;
import io.ringkv.testing.lab.file.HistoryFiles;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Whatever goes wrong on the way, a run ends with a verdict on all that was recorded, and never calls good what it does
 * not know.
 */
final class LabRunTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private final FakeStore store = new FakeStore();
    private final List<History> recorded = new ArrayList<>();
    private Runnable end = () -> {};
    private boolean endsEarly;

    private RunResult run(Duration time, FaultInjector injector) throws InterruptedException {
        LoadOptions load = new LoadOptions(2, 1, 1_000, Duration.ofSeconds(1), 1);
        RunPlan plan = new RunPlan(WorkloadKind.COUNTER, load, time, 10, "run", 1_000_000);
        RunListener listener = new RunListener() {
            @Override
            public void say(String text) {}

            @Override
            public void begins(Runnable endOfLoad) {
                end = endOfLoad;
            }

            @Override
            public void second(int number, LiveCounts.Second counts) {
                if (endsEarly) {
                    end.run();
                }
            }

            @Override
            public void recorded(History history) {
                recorded.add(history);
            }
        };
        return new LabRun("127.0.0.1:1", plan, injector, listener, unreachable -> {
                    unreachable.close();
                    return store.client();
                })
                .withRecoveryTimeout(Duration.ofMillis(1_500))
                .withClockOfWaits(SkippingClock::new)
                .run();
    }

    private RunResult run(Runnable atTheEnd) throws InterruptedException {
        return run(Duration.ofMillis(600), new FaultInjector() {
            @Override
            public void start(Recorder recorder) {}

            @Override
            public void heal() {
                atTheEnd.run();
            }
        });
    }

    private static void fail() {
        throw new IllegalStateException("shard 1 has no leader");
    }

    @Test
    void aGoodStoreIsOk() throws InterruptedException {
        RunResult result = run(() -> {});

        assertThat(result.doubts()).isEmpty();
        assertThat(result.verdict()).as("%s", result.checks()).isEqualTo(Verdict.OK);
    }

    /** If the cluster stays broken because it has lost data, the history must still be checked. */
    @Test
    void findsWhatWasLostThoughTheClusterDoesNotHeal() throws InterruptedException {
        store.forgets = true;

        RunResult result = run(LabRunTest::fail);

        assertThat(result.verdict()).isEqualTo(Verdict.VIOLATED);
        assertThat(result.doubts()).containsExactly("The cluster did not heal: shard 1 has no leader");
        assertThat(recorded).containsExactly(result.history());
    }

    @Test
    void isUnknownWhenTheClusterDoesNotHeal() throws InterruptedException {
        assertThat(run(LabRunTest::fail).verdict()).isEqualTo(Verdict.UNKNOWN);
    }

    /** A store that accepts no more writes after a fault loses nothing, but must not pass. */
    @Test
    void isNotOkWhenTheStoreTakesNoWritesAfterTheEnd() throws InterruptedException {
        RunResult result = run(() -> store.refusedWrites = Integer.MAX_VALUE);

        assertThat(result.verdict()).isEqualTo(Verdict.UNKNOWN);
        assertThat(result.doubts()).singleElement().asString().contains("accepts no writes", "1 of 1 shards");
    }

    @Test
    void isUnknownWhenWhatIsLeftCannotBeRead() throws InterruptedException {
        RunResult result = run(() -> store.refusesReads = true);

        assertThat(result.verdict()).isEqualTo(Verdict.UNKNOWN);
        assertThat(result.doubts()).singleElement().asString().contains("10 of 10 operations did not succeed");
    }

    /** The last operation of a crashed caller must be recorded, or its effect would look like a phantom write. */
    @Test
    void whatALostCallerDidLastIsOfUnknownOutcome() throws InterruptedException {
        store.defect = new IllegalStateException("a defect");

        RunResult result = run(() -> {});

        assertThat(result.verdict()).as("%s", result.checks()).isEqualTo(Verdict.UNKNOWN);
        assertThat(result.doubts()).singleElement().asString().contains("a defect");
        assertThat(result.history().operations())
                .filteredOn(operation -> operation.outcome() == Outcome.INFO)
                .hasSize(1);
    }

    /** One increment of unknown outcome must not explain away every later loss on the same counter. */
    @Test
    void retiresACounterAfterAnUnknownOutcome() throws InterruptedException {
        store.defect = new RingKvException(ErrorCode.OUTCOME_UNKNOWN, "No answer");

        RunResult result = run(() -> {});

        assertThat(result.verdict()).as("%s", result.checks()).isEqualTo(Verdict.OK);
        Operation unknown = result.history().operations().stream()
                .filter(operation -> operation.outcome() == Outcome.INFO)
                .findFirst()
                .orElseThrow();
        assertThat(result.history().operations())
                .filteredOn(operation -> operation.key().equals(unknown.key())
                        && !operation.function().isRead()
                        && operation.startNanos() > unknown.endNanos())
                .as("but for what the other caller was about to do")
                .hasSizeLessThan(2);
        assertThat(result.history().operations())
                .filteredOn(operation -> operation.function() == Function.TOTAL)
                .extracting(Operation::key)
                .contains(unknown.key(), unknown.key() + ".1");
    }

    /** A wrong exit code must be reported and must not end the run. */
    @Test
    void aContradictionIsAViolationAndEndsNothing() throws Exception {
        store.defect = new ContradictionException("exit code 0 does not fit: UNAVAILABLE");

        RunResult result = run(() -> {});

        assertThat(result.verdict()).isEqualTo(Verdict.VIOLATED);
        assertThat(result.doubts()).isEmpty();
        assertThat(result.checks().get(0).violations())
                .singleElement()
                .satisfies(violation ->
                        assertThat(violation.sentence()).contains("exit code 0 does not fit: UNAVAILABLE"));
        assertThat(result.figures().errors()).containsOnlyKeys("contradiction");
        Path file = directory.resolve("history.jsonl");
        HistoryFiles.writeJsonLines(result.history(), file);
        assertThat(Checkers.verdict(Checkers.check(HistoryFiles.read(file, Dialect.REGISTER))))
                .isEqualTo(Verdict.VIOLATED);
    }

    /** A long run must not continue without faults after one could not be undone. */
    @Test
    void endsEarlyWhenAFaultCannotBeUndone() throws InterruptedException {
        RunResult result = run(Duration.ofHours(1), new FaultInjector() {
            @Override
            public void start(Recorder recorder) {}

            @Override
            public void heal() {}

            @Override
            public boolean isStuck() {
                return true;
            }

            @Override
            public List<String> problems() {
                return List.of("kill s1 could not be undone");
            }
        });

        assertThat(result.note()).isEqualTo("ended after 1 s: a fault could not be undone");
        assertThat(result.without(List.of("kill", "wipe")).note())
                .isEqualTo(result.note() + "; requested but never injected: kill, wipe");
        assertThat(result.doubts()).containsExactly("kill s1 could not be undone");
        assertThat(result.verdict()).isEqualTo(Verdict.UNKNOWN);
    }

    /** A run that is ended early must get a verdict, and figures that cover only the actual load. */
    @Test
    void hasAVerdictAndTheFiguresOfItsLoadWhenItIsToldToEnd() throws InterruptedException {
        endsEarly = true;
        Clocked injector = new Clocked();

        RunResult result = run(Duration.ofHours(1), injector);

        assertThat(result.verdict()).as("%s", result.checks()).isEqualTo(Verdict.OK);
        assertThat(result.doubts()).isEmpty();
        assertThat(result.note()).isEqualTo("ended after 1 s: it was told to stop");
        assertThat(result.loadTime()).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
        assertThat(result.toNanos()).isLessThanOrEqualTo(injector.endedNanos);
        assertThat(result.figures().seconds()).hasSize(result.loadTime().toSecondsPart());
    }

    /** Advances instead of sleeping. */
    private static final class SkippingClock implements ConvergenceWait.Clock {
        private final Recorder recorder;
        private long skippedNanos;

        SkippingClock(Recorder recorder) {
            this.recorder = recorder;
        }

        @Override
        public long nowNanos() {
            return recorder.nowNanos() + skippedNanos;
        }

        @Override
        public void sleep(long millis) {
            skippedNanos += Duration.ofMillis(millis).toNanos();
        }
    }

    /** Records when it was told that the load is over. */
    private static final class Clocked implements FaultInjector {
        private Recorder clock = new Recorder(1);
        private long endedNanos;

        @Override
        public void start(Recorder recorder) {
            clock = recorder;
        }

        @Override
        public void end() {
            endedNanos = clock.nowNanos();
        }

        @Override
        public void heal() {}
    }
}

package io.ringkv.lab.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.FakeStore;
import io.ringkv.lab.workload.ContradictionException;
import io.ringkv.lab.workload.WorkloadKind;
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

/** Whatever goes wrong on the way, a run ends with a verdict on all that was recorded, and never calls good what it does not know. */
final class LabRunTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private final FakeStore store = new FakeStore();
    private final List<History> recorded = new ArrayList<>();
    private Runnable end = () -> {};
    private boolean endsEarly;

    private RunResult run(Duration time, FaultInjector disturbance) throws InterruptedException {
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
        return new LabRun("127.0.0.1:1", plan, disturbance, listener, unreachable -> {
                    unreachable.close();
                    return store.client();
                })
                .withPatience(Duration.ofMillis(1_500))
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

    /** The fear: the cluster stays broken because it has lost something, and nobody ever looks at the history. */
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

    /** The fear: a store that never takes a write again after a fault keeps all it has, and gets ok. */
    @Test
    void isNotOkWhenTheStoreTakesNoWritesAfterTheEnd() throws InterruptedException {
        RunResult result = run(() -> store.refusedWrites = Integer.MAX_VALUE);

        assertThat(result.verdict()).isEqualTo(Verdict.UNKNOWN);
        assertThat(result.doubts()).singleElement().asString().contains("takes no writes", "1 of 1 shards");
    }

    @Test
    void isUnknownWhenWhatIsLeftCannotBeRead() throws InterruptedException {
        RunResult result = run(() -> store.refusesReads = true);

        assertThat(result.verdict()).isEqualTo(Verdict.UNKNOWN);
        assertThat(result.doubts()).singleElement().asString().contains("10 of 10 operations did not succeed");
    }

    /** The fear: what a caller did last before it was lost is missing from the record, and seems to come from nowhere. */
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

    /** The fear: one increment of unknown outcome explains every loss of the same counter until the end of the run. */
    @Test
    void nobodyUsesACounterAnyMoreOfWhichAnOutcomeIsUnknown() throws InterruptedException {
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

    /** The fear: the first exit code that lies ends the run, and nobody hears of the lie. */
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

    /** The fear: a run of many hours goes on without faults after the first one that could not be undone. */
    @Test
    void endsEarlyWhenTheClusterCannotBeMended() throws InterruptedException {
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
            public List<String> troubles() {
                return List.of("kill s1 could not be undone");
            }
        });

        assertThat(result.note()).isEqualTo("ended after 1 s: the cluster could not be mended");
        assertThat(result.without(List.of("kill", "wipe")).note())
                .isEqualTo(result.note() + "; asked for, but never made: kill, wipe");
        assertThat(result.doubts()).containsExactly("kill s1 could not be undone");
        assertThat(result.verdict()).isEqualTo(Verdict.UNKNOWN);
    }

    /** The fear: who ends a run of many hours early gets no verdict, or figures by which nothing worked from then on. */
    @Test
    void hasAVerdictAndTheFiguresOfItsLoadWhenItIsToldToEnd() throws InterruptedException {
        endsEarly = true;
        Clocked disturbance = new Clocked();

        RunResult result = run(Duration.ofHours(1), disturbance);

        assertThat(result.verdict()).as("%s", result.checks()).isEqualTo(Verdict.OK);
        assertThat(result.doubts()).isEmpty();
        assertThat(result.note()).isEqualTo("ended after 1 s: it was told to");
        assertThat(result.loadTime()).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
        assertThat(result.toNanos()).isLessThanOrEqualTo(disturbance.endedNanos);
        assertThat(result.figures().seconds()).hasSize(result.loadTime().toSecondsPart());
    }

    /** Takes down when it was told that the load is over. */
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

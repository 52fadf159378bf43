package io.ringkv.testing.lab.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A fault lasts from 0 to 23 s, and a call starts every 10 ms, on ten keys in turn. */
class ServiceCheckerTest {

    private static final long MILLI = 1_000_000;

    @ParameterizedTest
    @ValueSource(strings = {"degraded-disk", "far-node", "cut-link"})
    void theKeysOfOneShardMustNotStaySlowOrFail(String fault) {
        assertThat(verdicts(fault, start -> start % 100 == 0 ? 1_000 : 5, start -> false))
                .containsExactly(Verdict.VIOLATED);
        assertThat(verdicts(fault, start -> 5, start -> start == 20_000)).containsExactly(Verdict.VIOLATED);
        assertThat(verdicts(fault, start -> start < 12_000 ? 1_000 : 5, start -> false))
                .containsExactly(Verdict.OK);
        assertThat(verdicts(fault, start -> 5, start -> start == 1_000))
                .containsExactly(fault.equals("cut-link") ? Verdict.VIOLATED : Verdict.OK);
    }

    @Test
    void aBusyMachineOrOneStallIsNoViolation() {
        assertThat(verdicts("far-node", start -> start % 100 == 0 ? 400 : 100, start -> false))
                .containsExactly(Verdict.OK);
        assertThat(verdicts("far-node", start -> start % 70 == 0 ? 400 : 5, start -> false))
                .containsExactly(Verdict.OK);
        assertThat(verdicts("far-node", start -> start / 1_000 == 16 ? 1_000 : 5, start -> false))
                .containsExactly(Verdict.OK);
    }

    @Test
    void otherFaultsMayFailCalls() {
        assertThat(verdicts("partition", start -> 5, start -> start > 1_000)).isEmpty();
    }

    @Test
    void callsMayWaitForTheRestartOfOneServerButNotFail() {
        String fault = "kill";
        List<FaultEvent> tolerated = events(fault, Datum.ofTexts(List.of("n1", FaultEvent.TOLERATED)));
        assertThat(verdicts(tolerated, start -> start % 100 == 0 ? 1_000 : 5, start -> false))
                .containsExactly(Verdict.OK);
        for (int failing : List.of(0, 24_000)) {
            assertThat(verdicts(tolerated, start -> 5, start -> start == failing))
                    .containsExactly(Verdict.VIOLATED);
        }

        List<FaultEvent> soonAfterAnother = new ArrayList<>(tolerated);
        soonAfterAnother.add(0, new FaultEvent(0, "pause" + FaultEvent.UNDONE, Datum.of("n2")));
        assertThat(verdicts(soonAfterAnother, start -> 5, start -> start == 0)).isEmpty();
        assertThat(verdicts(fault, start -> 5, start -> start == 0)).isEmpty();
    }

    @Test
    void aRollingRestartRightAfterAnotherFaultIsCheckedOnceTheClusterHasRecovered() {
        List<FaultEvent> faults = new ArrayList<>(events("restart", Datum.ofTexts(List.of(FaultEvent.TOLERATED))));
        faults.add(0, new FaultEvent(0, "lossy" + FaultEvent.UNDONE, Datum.of("n2")));

        assertThat(verdicts(faults, start -> 5, start -> start < 15_000)).containsExactly(Verdict.OK);
        assertThat(verdicts(faults, start -> 5_000, start -> start == 11_000)).containsExactly(Verdict.OK);
        assertThat(verdicts(faults, start -> 5, start -> start == 15_000)).containsExactly(Verdict.VIOLATED);
    }

    @Test
    void aCallThatWasSlowBeforeACrashDoesNotCountAgainstIt() {
        Datum value = Datum.ofTexts(List.of("n1", FaultEvent.TOLERATED));
        List<FaultEvent> crash = List.of(
                new FaultEvent(4_000 * MILLI, "kill", value),
                new FaultEvent(9_000 * MILLI, "kill" + FaultEvent.UNDONE, value));
        assertThat(verdicts(crash, start -> start == 0 ? 5_000 : 5, start -> start == 0))
                .containsExactly(Verdict.OK);
        assertThat(verdicts(crash, start -> start == 3_990 ? 5_000 : 5, start -> start == 3_990))
                .containsExactly(Verdict.VIOLATED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"partition", "cut-link"})
    void aCutIsNotBlamedForTheRecoveryFromAFaultThatMayFailCalls(String earlier) {
        List<FaultEvent> faults = new ArrayList<>(events("cut-link", Datum.of("s1")));
        faults.add(0, new FaultEvent(0, earlier + FaultEvent.UNDONE, Datum.of("s2")));

        assertThat(verdicts(faults, start -> 5, start -> start == 1_000))
                .containsExactly(earlier.equals("partition") ? Verdict.OK : Verdict.VIOLATED);
        assertThat(verdicts(faults, start -> 5, start -> start == 15_000)).containsExactly(Verdict.VIOLATED);
    }

    private static List<FaultEvent> events(String fault, Datum value) {
        return List.of(
                new FaultEvent(0, fault, value), new FaultEvent(23_000 * MILLI, fault + FaultEvent.UNDONE, value));
    }

    private static List<Verdict> verdicts(String fault, IntUnaryOperator millis, IntPredicate fails) {
        History history = history(events(fault, Datum.of("s1")), millis, fails);
        return ServiceChecker.appliesTo(history)
                ? List.of(new ServiceChecker().check(history).verdict())
                : List.of();
    }

    private static History history(List<FaultEvent> faults, IntUnaryOperator millis, IntPredicate fails) {
        List<Operation> calls = IntStream.iterate(0, start -> start < 25_000, start -> start + 10)
                .mapToObj(start -> Operation.unplaced(
                        start,
                        Function.WRITE,
                        "k" + start % 100,
                        Datum.of("v"),
                        Datum.nothing(),
                        fails.test(start) ? Outcome.FAIL : Outcome.OK,
                        fails.test(start) ? "UNAVAILABLE" : "",
                        start * MILLI,
                        (start + (long) millis.applyAsInt(start)) * MILLI))
                .toList();

        return History.ofTimed(calls, faults);
    }

    private static List<Verdict> verdicts(List<FaultEvent> faults, IntUnaryOperator millis, IntPredicate fails) {
        return Checkers.check(history(faults, millis, fails)).stream()
                .filter(result -> result.subject() == Subject.SERVICE)
                .map(CheckResult::verdict)
                .toList();
    }
}

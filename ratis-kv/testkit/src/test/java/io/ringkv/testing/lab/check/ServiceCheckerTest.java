package io.ringkv.testing.lab.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import io.ringkv.testing.lab.history.Subject;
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

    private static List<Verdict> verdicts(String fault, IntUnaryOperator millis, IntPredicate fails) {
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
        List<FaultEvent> faults = List.of(
                new FaultEvent(0, fault, Datum.of("s1")),
                new FaultEvent(23_000 * MILLI, fault + FaultEvent.UNDONE, Datum.of("s1")));
        return Checkers.check(History.ofTimed(calls, faults)).stream()
                .filter(result -> result.subject() == Subject.SERVICE)
                .map(CheckResult::verdict)
                .toList();
    }
}

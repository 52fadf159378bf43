package io.ringkv.testing.lab.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Times are milliseconds. Each history has a fault from 10 s to 12 s, and one from 60 s that is never undone. */
final class ProgressCheckerTest {
    private static final long MILLI = 1_000_000;
    private static final List<FaultEvent> FAULTS =
            List.of(fault(10_000, "kill"), fault(12_000, "kill-undone"), fault(60_000, "pause"));

    private final List<Operation> calls = new ArrayList<>(List.of(served(0, "other", 0, 1)));

    @ParameterizedTest
    @CsvSource({
        "5000, 9999, VIOLATED",
        "5000, 10001, OK",
        "5000, 30000, OK",
        "26999, 30000, OK",
        "27000, 30000, VIOLATED",
        "90000, 91000, OK"
    })
    void aCallMayFailOnlyDuringAFaultOrTheRecovery(int start, int end, Verdict expected) {
        calls.add(ended(Function.CONTEND, Outcome.FAIL, "LOCKED", start, end));

        assertThat(verdict()).isEqualTo(expected);
    }

    @Test
    void anUnknownOutcomeIsAFailure() {
        calls.add(ended(Function.CONTEND, Outcome.INFO, "OUTCOME_UNKNOWN", 1, 2));

        assertThat(verdict()).isEqualTo(Verdict.VIOLATED);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "starved, k, 2000, 50, 1, 4000, VIOLATED",
        "stalled machine, k, 2000, 0, 1, 9000, OK",
        "few overtakes, k, 2000, 49, 1, 4000, OK",
        "only early overtakes, k, 1000, 100, 1, 4000, OK",
        "many competitors, k, 2000, 100, 100, 4000, OK",
        "other key, other, 2000, 50, 1, 4000, OK",
        "fault, k, 2000, 50, 1, 11000, OK"
    })
    void aCallStarvesIfACompetitorKeepsOvertakingIt(
            String name, String key, long from, int count, int processes, long end, Verdict expected) {
        calls.add(served(1, "k", 0, end));
        for (long i = 0; i < count; i++) {
            calls.add(served(2 + i % processes, key, from + 10 * i, from + 10 * i + 5));
        }

        assertThat(verdict()).as(name).isEqualTo(expected);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "late, 0, 1001, 10, true, VIOLATED",
        "on time, 0, 0, 20, true, OK",
        "stalled machine, 0, 5000, 9, true, OK",
        "gone, 0, 1001, 10, false, OK",
        "due during a fault, 11000, 20000, 10, true, OK"
    })
    void expiryIsLateIfReadsKeepFindingTheKey(
            String name, long due, long from, int count, String found, Verdict expected) {
        for (long overdue = from; overdue < from + 50L * count; overdue += 50) {
            long start = (due + overdue) * MILLI;
            calls.add(Operation.unplaced(
                    1,
                    Function.OVERDUE_READ,
                    "k",
                    Datum.of(overdue),
                    Datum.of(found),
                    Outcome.OK,
                    "",
                    start,
                    start + 1));
        }

        assertThat(verdict()).as(name).isEqualTo(expected);
    }

    @Test
    void aRevokedLeaseStopsWritesEvenDuringAFault() {
        calls.add(ended(Function.REVOKED_WRITE, Outcome.FAIL, Operation.REFUSED_UNSEEN, 1, 2));
        assertThat(verdict()).isEqualTo(Verdict.OK);

        calls.add(ended(Function.REVOKED_WRITE, Outcome.OK, "", 11_000, 11_001));
        assertThat(verdict()).isEqualTo(Verdict.VIOLATED);
    }

    @Test
    void callsDuringFaultsProveNothing() {
        calls.set(0, served(0, "k", 11_000, 11_001));

        assertThat(verdict()).isEqualTo(Verdict.UNKNOWN);
    }

    private Verdict verdict() {
        return Checkers.verdict(Checkers.check(History.ofTimed(calls, FAULTS)));
    }

    private static Operation served(long process, String key, long start, long end) {
        return Operation.unplaced(
                process,
                Function.CONTEND,
                key,
                Datum.of("put"),
                Datum.nothing(),
                Outcome.OK,
                "",
                start * MILLI,
                end * MILLI);
    }

    private static Operation ended(Function function, Outcome outcome, String error, long start, long end) {
        return Operation.unplaced(
                1, function, "k", Datum.nothing(), Datum.nothing(), outcome, error, start * MILLI, end * MILLI);
    }

    private static FaultEvent fault(long millis, String function) {
        return new FaultEvent(millis * MILLI, function, Datum.of("s1"));
    }
}

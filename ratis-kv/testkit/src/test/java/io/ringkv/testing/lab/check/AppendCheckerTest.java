package io.ringkv.testing.lab.check;

import static io.ringkv.testing.lab.history.Function.TXN;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.MicroOperation;
import io.ringkv.testing.lab.history.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class AppendCheckerTest {

    private static List<Object> append(String key, int element) {
        return List.of("append", key, element);
    }

    private static List<Object> read(String key, Integer... elements) {
        return List.of("r", key, List.of(elements));
    }

    private static Operation ok(int start, int end, Object... steps) {
        return Histories.ok(TXN, List.of(steps), List.of(steps), start, end);
    }

    private static CheckResult check(Operation... operations) {
        return new AppendChecker().check(Histories.of(operations));
    }

    private static void assertViolated(String sentence, Operation... operations) {
        CheckResult result = check(operations);
        assertThat(result.sentence()).contains(sentence);
        assertThat(result.verdict()).isEqualTo(Verdict.VIOLATED);
    }

    @Test
    void findsWriteSkewAndShowsOnlyItsTransactions() {
        Operation first = ok(2, 5, read("x"), append("y", 1));
        Operation second = ok(3, 4, read("y"), append("x", 1));

        CheckResult result = check(ok(0, 1, append("z", 1)), first, second, ok(6, 7, read("x", 1), read("y", 1)));

        assertThat(result.sentence()).contains("(G2-item)", "process 2 read x without the append of process 3");
        assertThat(result.violations().get(0).window()).containsExactly(first, second);
    }

    @Test
    void aReadMayMissAConcurrentAppendButNotAnAcknowledgedOne() {
        assertThat(check(ok(0, 2, append("x", 1)), ok(1, 3, read("x"))).verdict())
                .isEqualTo(Verdict.OK);
        assertViolated("G-single-realtime", ok(0, 1, append("x", 1)), ok(2, 3, read("x")));
    }

    @Test
    void findsTheOtherCycles() {
        assertViolated(
                "(G0)",
                ok(0, 3, append("x", 1), append("y", 2)),
                ok(1, 2, append("x", 2), append("y", 1)),
                ok(4, 5, read("x", 1, 2), read("y", 1, 2)));
        assertViolated("(G1c)", ok(0, 3, append("x", 1), read("y", 1)), ok(1, 2, append("y", 1), read("x", 1)));
        assertViolated("(G-single)", ok(0, 3, append("x", 1), append("y", 1)), ok(1, 2, read("x", 1), read("y")));
    }

    @Test
    void findsReadsThatNoAppendsExplain() {
        Operation both = ok(0, 9, append("x", 1), append("x", 2));
        assertViolated("never appended", both, ok(1, 2, read("x", 3)));
        assertViolated("has 1 twice", both, ok(1, 2, read("x", 1, 2, 1)));
        assertViolated("1 right before 2", both, ok(1, 2, read("x", 2, 1)));
        assertViolated("own append", ok(0, 1, append("x", 1), read("x")));
        assertViolated("before the reader appended it", ok(0, 1, read("x", 1), append("x", 1)));
        assertViolated("G1a", Histories.failed(TXN, List.of(append("x", 1)), 0, 1), ok(2, 3, read("x", 1)));
        assertViolated(
                "incompatible",
                ok(0, 9, append("x", 1)),
                ok(1, 8, append("x", 2)),
                ok(2, 7, read("x", 1)),
                ok(3, 6, read("x", 2)));
    }

    @Test
    void aTransactionOfUnknownOutcomeHappensLateOrNeverButNotInPart() {
        Operation doubtful = Histories.unknown(TXN, List.of(append("x", 1), append("y", 1)), 0);
        Operation before = ok(1, 2, read("x"), append("z", 1));

        assertThat(check(doubtful, before).verdict()).isEqualTo(Verdict.OK);
        assertThat(check(doubtful, before, ok(3, 4, read("x", 1))).verdict()).isEqualTo(Verdict.OK);
        assertViolated("realtime", doubtful, ok(3, 4, read("x", 1)), ok(5, 6, read("y")));
    }

    @Test
    void aHistoryThatProvesNothingIsUnknown() {
        assertThat(check(ok(0, 1, read("x"))).verdict()).isEqualTo(Verdict.UNKNOWN);
        assertThat(check(ok(0, 1, append("x", 1)), ok(2, 3, append("x", 1))).verdict())
                .isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void agreesWithTryingEveryOrder() {
        int violated = 0;
        int rounds = 5_000;
        for (int seed = 0; seed < rounds; seed++) {
            List<Operation> history = randomHistory(new SplittableRandom(seed));
            boolean valid = canBeOrdered(history, Map.of());
            Verdict verdict = check(history.toArray(Operation[]::new)).verdict();
            assertThat(verdict != Verdict.VIOLATED).as("%s", history).isEqualTo(valid);
            violated += valid ? 0 : 1;
        }
        assertThat(violated).isBetween(rounds / 10, rounds * 9 / 10);
    }

    @Test
    void findsOneStaleReadInALongHistory() {
        List<Operation> history = new ArrayList<>();
        for (int i = 0; i < 20_000; i++) {
            history.add(ok(2 * i, 2 * i + 1, append("k" + i, 1)));
        }
        history.add(ok(50_000, 50_001, read("k7")));

        assertThat(check(history.toArray(Operation[]::new)).violations().get(0).window())
                .containsExactly(history.get(7), history.get(20_000));
    }

    /** Runs transactions one after the other, with some reads cut short, and gives them overlapping times. */
    private static List<Operation> randomHistory(SplittableRandom random) {
        Map<String, List<Integer>> lists = new HashMap<>();
        List<Operation> history = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            List<Object> steps = new ArrayList<>();
            for (int left = 1 + random.nextInt(3); left > 0; left--) {
                String key = "k" + random.nextInt(2);
                List<Integer> list = lists.computeIfAbsent(key, unused -> new ArrayList<>());
                if (random.nextBoolean()) {
                    list.add(list.size());
                    steps.add(append(key, list.size() - 1));
                } else {
                    int size = random.nextInt(4) == 0 ? random.nextInt(list.size() + 1) : list.size();
                    steps.add(List.of("r", key, List.copyOf(list.subList(0, size))));
                }
            }
            int start = 10 * (i + random.nextInt(3)) + i;
            history.add(
                    random.nextInt(6) == 0
                            ? Histories.unknown(TXN, steps, start)
                            : ok(start, start + 5 + 10 * random.nextInt(4), steps.toArray()));
        }
        return history;
    }

    private static boolean canBeOrdered(List<Operation> left, Map<String, List<Datum>> state) {
        if (left.stream().noneMatch(Operation::isOk)) {
            return true;
        }
        for (Operation next : left) {
            Map<String, List<Datum>> after = new HashMap<>(state);
            boolean fits = left.stream().noneMatch(other -> other.precedes(next));
            for (MicroOperation step : MicroOperation.allOf(next.input())) {
                List<Datum> list = new ArrayList<>(after.getOrDefault(step.key(), List.of()));
                if (step.isAppend()) {
                    list.add(step.value());
                    after.put(step.key(), list);
                } else {
                    fits &= !next.isOk() || list.equals(step.value().items());
                }
            }
            if (fits
                    && canBeOrdered(
                            left.stream().filter(other -> !other.equals(next)).toList(), after)) {
                return true;
            }
        }
        return false;
    }
}

package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Collects the violations of one check, and turns them into its result. Used by one thread. */
final class Findings {
    private final List<Violation> violations = new ArrayList<>();

    /** Adds a violation, proven by the culprit and the other operations. */
    void report(String key, String sentence, Operation culprit, Operation... others) {
        if (violations.size() < CheckResult.MAX_VIOLATIONS) {
            List<Operation> window = Stream.concat(Stream.of(others), Stream.of(culprit))
                    .distinct()
                    .sorted(Comparator.comparingInt(Operation::invoked))
                    .toList();
            violations.add(new Violation(key, sentence, window, culprit, List.of()));
        }
    }

    /**
     * Returns the result for the operations of one subject.
     *
     * @param claim what holds if there is no violation
     * @param doubt why the history cannot show that; empty if it can
     */
    CheckResult result(Subject subject, List<Operation> operations, String claim, String doubt, String counts) {
        long unknown = operations.stream()
                .filter(operation -> operation.outcome() == Outcome.INFO)
                .count();
        Verdict verdict = doubt.isEmpty() ? Verdict.OK : Verdict.UNKNOWN;
        String sentence = doubt.isEmpty() ? claim + ": " : doubt + "; ";
        if (!violations.isEmpty()) {
            verdict = Verdict.VIOLATED;
            sentence = violations.get(0).sentence() + "; ";
        }
        return new CheckResult(subject, verdict, sentence + counts, operations.size(), unknown, violations);
    }
}

package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayList;
import java.util.List;

/** Gives each kind of operation in a history to its checker. */
public final class Checkers {
    private Checkers() {}

    /**
     * One result for each kind of operation that occurs, in the order of {@link Subject}. Where no change was acknowledged it
     * is UNKNOWN at best.
     */
    public static List<CheckResult> check(History history) {
        List<CheckResult> results = new ArrayList<>();
        for (Subject subject : Subject.values()) {
            if (history.concerns(subject)) {
                results.add(check(subject, history));
            }
        }
        return List.copyOf(results);
    }

    private static CheckResult check(Subject subject, History history) {
        CheckResult result = of(subject).check(history);
        List<Operation> contradictions = history.operations().stream()
                .filter(operation -> operation.function().subject() == subject && operation.isContradiction())
                .limit(CheckResult.MAX_VIOLATIONS)
                .toList();
        if (!contradictions.isEmpty()) {
            return contradicted(result, contradictions);
        }
        return result.verdict() == Verdict.OK && !isAnythingChanged(subject, history) ? empty(result) : result;
    }

    /** What the store said of these operations is a broken promise in itself. */
    private static CheckResult contradicted(CheckResult result, List<Operation> contradictions) {
        List<Violation> violations = new ArrayList<>();
        for (Operation operation : contradictions) {
            violations.add(
                    new Violation(operation.key(), operation.toString(), List.of(operation), operation, List.of()));
        }
        violations.addAll(result.violations());
        return new CheckResult(
                result.subject(),
                Verdict.VIOLATED,
                violations.get(0).sentence() + "; " + result.sentence(),
                result.operations(),
                result.unknown(),
                violations);
    }

    private static boolean isAnythingChanged(Subject subject, History history) {
        return history.operations().stream()
                .anyMatch(operation -> operation.function().subject() == subject
                        && operation.isOk()
                        && !operation.function().isRead());
    }

    /** A store that refuses every change loses none. */
    private static CheckResult empty(CheckResult result) {
        return new CheckResult(
                result.subject(),
                Verdict.UNKNOWN,
                "no change was acknowledged, so nothing could be lost; " + result.sentence(),
                result.operations(),
                result.unknown(),
                List.of());
    }

    /** The checker for a kind of operation. */
    public static Checker of(Subject subject) {
        return switch (subject) {
            case REGISTER -> new RegisterChecker();
            case COUNTER -> new CounterChecker();
            case SET -> new SetChecker();
            case BATCH -> new BatchChecker();
            case SCAN -> new ScanChecker();
        };
    }

    /** The gravest of the verdicts; UNKNOWN if there is none, because nothing was checked. */
    public static Verdict verdict(List<CheckResult> results) {
        return results.stream().map(CheckResult::verdict).reduce(Verdict::and).orElse(Verdict.UNKNOWN);
    }
}

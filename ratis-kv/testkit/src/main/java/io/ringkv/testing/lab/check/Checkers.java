package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Runs the matching checker for each kind of operation in a history. */
public final class Checkers {
    private Checkers() {}

    /**
     * Returns one result for each kind of operation that occurs, in the order of {@link Subject}. If no write was
     * acknowledged, the result is UNKNOWN at best.
     */
    public static List<CheckResult> check(History history) {
        List<CheckResult> results = new ArrayList<>();
        for (Subject subject : Subject.values()) {
            if (history.concerns(subject)) {
                results.add(check(subject, history));
            }
        }
        if (ServiceChecker.appliesTo(history)) {
            results.add(of(Subject.SERVICE).check(history));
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

    /** A self-contradictory reply is a violation in itself. */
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

    /** A store that refuses every write cannot lose one, so the history proves nothing. */
    private static CheckResult empty(CheckResult result) {
        return new CheckResult(
                result.subject(),
                Verdict.UNKNOWN,
                "no write was acknowledged, so nothing could be lost; " + result.sentence(),
                result.operations(),
                result.unknown(),
                List.of());
    }

    /** Returns the checker for a kind of operation. */
    public static Checker of(Subject subject) {
        return switch (subject) {
            case REGISTER -> new RegisterChecker();
            case RANGES -> new RangeChecker();
            case BANK -> new BankChecker();
            case APPEND -> new AppendChecker();
            case COUNTER -> new CounterChecker();
            case SET -> new SetChecker();
            case BATCH -> new BatchChecker();
            case SCAN -> new ScanChecker();
            case WATCH -> new WatchChecker();
            case LOCK -> new LockChecker();
            case CONTENTION -> new ProgressChecker();
            case SERVICE -> new ServiceChecker();
            case ARCHIVE -> Checkers::checkArchive;
        };
    }

    /**
     * A difference is a contradiction, so this only asks whether the run could have shown one. A comparison may fail
     * under a fault.
     */
    private static CheckResult checkArchive(History history) {
        List<Operation> all = history.byKey(Subject.ARCHIVE).values().stream()
                .flatMap(List::stream)
                .toList();
        Map<Function, Long> done = all.stream()
                .filter(Operation::isOk)
                .collect(Collectors.groupingBy(Operation::function, Collectors.counting()));
        String doubt = all.stream()
                .filter(operation -> !operation.mayHaveHappened() && operation.function() != Function.COMPARE_POINT)
                .findFirst()
                .map(Operation::toString)
                .orElse(done.containsKey(Function.COMPARE_POINT) ? "" : "no point was found equal to the cluster");
        String counts = done.getOrDefault(Function.READ_POINT, 0L) + " points read, "
                + done.getOrDefault(Function.COMPARE_POINT, 0L) + " equal to the cluster at their cuts, "
                + done.getOrDefault(Function.RESTORE_POINT, 0L) + " restored";
        return new Findings().result(Subject.ARCHIVE, all, "points checked", doubt, counts);
    }

    /** Returns the most severe of the verdicts, or UNKNOWN if the list is empty. */
    public static Verdict verdict(List<CheckResult> results) {
        return results.stream().map(CheckResult::verdict).reduce(Verdict::and).orElse(Verdict.UNKNOWN);
    }
}

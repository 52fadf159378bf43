package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Subject;
import java.util.List;
import java.util.Objects;

/**
 * The result of one checker for one history. Immutable.
 *
 * @param subject the kind of operations that were checked
 * @param verdict the verdict
 * @param sentence a human-readable summary, with counts
 * @param operations number of operations checked
 * @param unknown how many of them had an unknown outcome
 * @param violations the first {@link #MAX_VIOLATIONS} violations
 */
public record CheckResult(
        Subject subject, Verdict verdict, String sentence, long operations, long unknown, List<Violation> violations) {
    /** Maximum number of violations that a result keeps. */
    public static final int MAX_VIOLATIONS = 10;

    /** Copies the list. */
    public CheckResult {
        Objects.requireNonNull(subject, "subject");
        Objects.requireNonNull(verdict, "verdict");
        Objects.requireNonNull(sentence, "sentence");
        violations = List.copyOf(violations.subList(0, Math.min(MAX_VIOLATIONS, violations.size())));
        if (violations.isEmpty() == (verdict == Verdict.VIOLATED)) {
            throw new IllegalArgumentException("verdict " + verdict + " with " + violations.size() + " violations");
        }
    }
}

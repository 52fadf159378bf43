package io.ringkv.testing.lab.check;

import java.util.Locale;

/** The verdict of a checker. */
public enum Verdict {
    /** The recorded history violates no guarantee. */
    OK,
    /** Undecided: the checker gave up, or there was nothing to check. */
    UNKNOWN,
    /** A guarantee was violated; the result contains the proof. */
    VIOLATED;

    /** Returns the more severe of the two verdicts. */
    public Verdict and(Verdict other) {
        return compareTo(other) >= 0 ? this : other;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

package io.ringkv.testing.lab.history;

import java.util.Objects;

/**
 * The injection or the undoing of a fault. Immutable.
 *
 * @param timeNanos the timestamp, on the clock of the history
 * @param function the kind of fault, such as {@code kill}
 * @param value the variant and the affected members, or the result
 */
public record FaultEvent(long timeNanos, String function, Datum value) {
    /** Suffix of the event that undoes an earlier event with the same name and value. */
    public static final String UNDONE = "-undone";

    /** The last word in the value of a restart or crash that the cluster was fit to survive without a failed call. */
    public static final String TOLERATED = "tolerated";

    /** Rejects null components. */
    public FaultEvent {
        Objects.requireNonNull(function, "function");
        Objects.requireNonNull(value, "value");
    }

    /** Returns whether this event undoes an earlier one. */
    public boolean isUndoing() {
        return function.endsWith(UNDONE);
    }
}

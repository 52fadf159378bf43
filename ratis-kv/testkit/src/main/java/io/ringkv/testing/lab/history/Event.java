package io.ringkv.testing.lab.history;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One line of a history file: the invocation or the completion of an operation. Immutable.
 *
 * @param process the process that performs the operation
 * @param outcome how the operation ended; null for an invocation
 * @param function the kind of operation
 * @param key the key that it acts on
 * @param value the input of an invocation, or the output of a completion
 * @param error why the operation failed; empty if it did not
 * @param timeNanos the timestamp
 */
public record Event(
        long process,
        @Nullable Outcome outcome,
        Function function,
        String key,
        Datum value,
        String error,
        long timeNanos) {
    /** Rejects null components, except {@code outcome}. */
    public Event {
        Objects.requireNonNull(function, "function");
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        Objects.requireNonNull(error, "error");
    }

    /** Returns the invocation event of an operation. */
    public static Event call(Operation operation) {
        return new Event(
                operation.process(),
                null,
                operation.function(),
                operation.key(),
                operation.input(),
                "",
                operation.startNanos());
    }

    /** Returns the completion event of an operation. */
    public static Event outcome(Operation operation) {
        return new Event(
                operation.process(),
                operation.outcome(),
                operation.function(),
                operation.key(),
                operation.output(),
                operation.error(),
                operation.endNanos());
    }
}

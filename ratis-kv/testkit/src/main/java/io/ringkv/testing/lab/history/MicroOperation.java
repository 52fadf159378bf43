package io.ringkv.testing.lab.history;

import java.util.List;
import java.util.Objects;

/**
 * One step of a {@link Function#TXN}, in Elle's form: {@code [append key element]} or {@code [r key elements]}.
 * Immutable.
 *
 * @param isAppend whether it appends to the list or reads it
 * @param key the name of the list
 * @param value the element to append, or the elements that were read; nothing in an invocation and for an absent list
 */
public record MicroOperation(boolean isAppend, String key, Datum value) {
    private static final Datum APPEND = Datum.of("append");
    private static final Datum READ = Datum.of("r");

    /** Rejects null. */
    public MicroOperation {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
    }

    /**
     * Returns the steps in the input or output of a transaction.
     *
     * @throws IllegalArgumentException if it is not a list of steps
     */
    public static List<MicroOperation> allOf(Datum transaction) {
        if (!(transaction instanceof Datum.Items)) {
            throw malformed(transaction);
        }
        return transaction.items().stream().map(MicroOperation::of).toList();
    }

    /** Returns steps as the input or output of a transaction. */
    public static Datum toDatum(List<MicroOperation> steps) {
        return Datum.of(steps.stream()
                .map(step -> Datum.of(List.of(step.isAppend ? APPEND : READ, Datum.of(step.key), step.value)))
                .toList());
    }

    private static MicroOperation of(Datum step) {
        List<Datum> parts = step.items();
        if (parts.size() == 3 && parts.get(1) instanceof Datum.Text key) {
            Datum value = parts.get(2);
            if (parts.get(0).equals(APPEND) && value instanceof Datum.Text) {
                return new MicroOperation(true, key.value(), value);
            }
            if (parts.get(0).equals(READ)
                    && !(value instanceof Datum.Text)
                    && value.items().stream().allMatch(Datum.Text.class::isInstance)) {
                return new MicroOperation(false, key.value(), value);
            }
        }
        throw malformed(step);
    }

    private static IllegalArgumentException malformed(Datum datum) {
        return new IllegalArgumentException(
                "the value of txn has " + datum + " (expected: a list of [append key element] and [r key elements])");
    }
}

package io.ringkv.testing.lab.file;

import io.ringkv.testing.lab.history.Function;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Selects the meaning of function names in a history file. The lab's own names are unambiguous, but Jepsen's
 * {@code read} and {@code add} depend on the workload.
 */
public enum Dialect {
    /** The lab's own names; Jepsen's registers use the same. */
    REGISTER,
    /** {@code add} adds an element, {@code read} reads all. */
    SET,
    /** {@code add} adds a number, {@code read} reads the sum. */
    COUNTER;

    /** The function of this name, or null. */
    @Nullable
    Function function(String name) {
        return switch (this) {
            case REGISTER -> Function.ofText(name);
            case SET -> name.equals("read") ? Function.MEMBERS : Function.ofText(name);
            case COUNTER ->
                switch (name) {
                    case "add" -> Function.COUNT;
                    case "read" -> Function.TOTAL;
                    default -> Function.ofText(name);
                };
        };
    }

    /** Whether the completion of a function repeats its input instead of giving the result. */
    boolean repeatsInput(String name) {
        return this == COUNTER && name.equals("add");
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

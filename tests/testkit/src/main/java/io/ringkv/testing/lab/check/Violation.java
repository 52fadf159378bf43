package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * A broken promise, with its proof. Immutable.
 *
 * @param key what it happened to; empty if there is only one thing
 * @param sentence what is wrong, for people
 * @param window the operations that prove it, in the order of their calls
 * @param culprit the operation that nothing explains
 * @param possible what would have been possible instead, for people; empty if that cannot be listed
 */
public record Violation(String key, String sentence, List<Operation> window, Operation culprit, List<String> possible) {
    private static final int SHOWN_OPERATIONS = 20;

    /** Copies the lists. */
    public Violation {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(sentence, "sentence");
        Objects.requireNonNull(culprit, "culprit");
        window = List.copyOf(window);
        possible = List.copyOf(possible);
    }

    /** For people: the sentence, and the last operations that prove it, with their times. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("VIOLATION " + sentence);
        if (!possible.isEmpty()) {
            lines.add("  possible then: " + String.join(", ", possible));
        }
        int skipped = Math.max(0, window.size() - SHOWN_OPERATIONS);
        if (skipped > 0) {
            lines.add("  (" + skipped + " more operations before)");
        }
        for (Operation operation : window.subList(skipped, window.size())) {
            lines.add(String.format(
                    Locale.ROOT,
                    "  %12.3f to %12.3f ms  %s%s",
                    operation.startNanos() / 1e6,
                    operation.endNanos() / 1e6,
                    operation,
                    operation.equals(culprit) ? "   <--" : ""));
        }
        return lines;
    }
}

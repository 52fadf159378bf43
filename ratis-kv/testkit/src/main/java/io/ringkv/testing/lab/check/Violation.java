package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * A violated guarantee, with its proof. Immutable.
 *
 * @param key the affected key; empty if the history has no keys
 * @param sentence a human-readable description
 * @param window the operations that prove it, in order of invocation
 * @param culprit the operation whose result cannot be explained
 * @param possible the results that would have been valid, human-readable; empty if they cannot be listed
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

    /** Returns a human-readable report: the description, then the last operations of the proof with their times. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("VIOLATION " + sentence);
        if (!possible.isEmpty()) {
            lines.add("  possible values: " + String.join(", ", possible));
        }
        int skipped = Math.max(0, window.size() - SHOWN_OPERATIONS);
        if (skipped > 0) {
            lines.add("  (" + skipped + " earlier operations omitted)");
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

package io.ringkv.lab.schedule;

import java.util.List;
import java.util.Objects;

/**
 * One fault of a schedule. Immutable.
 *
 * @param kind the kind of fault
 * @param variant one of the kind's variants; empty if it has none
 * @param target the role of the affected members
 * @param choice selects among several candidates, modulo their number
 * @param fromMillis when it is injected, from the start of the load
 * @param toMillis when it is undone
 */
public record Fault(FaultKind kind, String variant, Target target, int choice, long fromMillis, long toMillis) {
    /** @throws IllegalArgumentException if it is undone before it begins, or the kind has no such variant */
    public Fault {
        Objects.requireNonNull(kind, "kind");
        Objects.requireNonNull(target, "target");
        if (kind.variants().isEmpty() ? !variant.isEmpty() : !kind.variants().contains(variant)) {
            throw new IllegalArgumentException(kind + " has no variant '" + variant + "'");
        }
        if (choice < 0 || fromMillis < 0 || toMillis <= fromMillis) {
            throw new IllegalArgumentException(
                    "fault from " + fromMillis + " to " + toMillis + " ms with choice " + choice);
        }
    }

    /** How long it lasts. */
    public long lengthMillis() {
        return toMillis - fromMillis;
    }

    @Override
    public String toString() {
        return kind + " " + (variant.isEmpty() ? "" : variant + " ") + target + " from " + fromMillis + " to "
                + toMillis + " ms";
    }

    /** Names of the kinds of these faults, each once. */
    public static List<String> kindNames(List<Fault> faults) {
        return faults.stream()
                .map(fault -> fault.kind().toString())
                .distinct()
                .sorted()
                .toList();
    }
}

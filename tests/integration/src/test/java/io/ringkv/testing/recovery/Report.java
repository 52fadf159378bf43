package io.ringkv.testing.recovery;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** The steps of a seed, and the guarantees that they broke. */
final class Report {
    private static final int LINE_CHARS_MAX = 600;

    final long seed;
    private final List<String> lines = new ArrayList<>();
    private final SortedSet<Guarantee> broken = new TreeSet<>();

    Report(long seed) {
        this.seed = seed;
    }

    void step(String text) {
        lines.add(text.length() > LINE_CHARS_MAX ? text.substring(0, LINE_CHARS_MAX) + "..." : text);
    }

    void broken(Guarantee guarantee, String how) {
        broken.add(guarantee);
        lines.add("BROKEN " + guarantee + ": " + how);
    }

    Set<Guarantee> broken() {
        return broken;
    }

    @Override
    public String toString() {
        return "Seed " + seed + " broke " + broken + ". To repeat it, add -Dringkv.recovery.seed=" + seed + "\n  "
                + String.join("\n  ", lines);
    }
}

package io.ringkv.manager.control;

import java.util.ArrayList;
import java.util.List;

/** The log of a {@link ReplicaModel}. Two logs have the same entry when they have the same object. */
final class LogModel {
    private final List<ShardEntry> entries = new ArrayList<>();
    private int configurationIndex = -1;

    int size() {
        return entries.size();
    }

    ShardEntry get(int index) {
        return entries.get(index);
    }

    /** Where the newest configuration lies, committed or not; -1 = there is none. */
    int configurationIndex() {
        return configurationIndex;
    }

    void add(ShardEntry entry) {
        entries.add(entry);
        if (entry.kind() == ShardEntry.Kind.VOTERS) {
            configurationIndex = size() - 1;
        }
    }

    /** Keeps so many entries; the configuration before one that goes holds again. */
    void truncate(int kept) {
        entries.subList(kept, size()).clear();
        while (configurationIndex >= kept
                || (configurationIndex >= 0 && get(configurationIndex).kind() != ShardEntry.Kind.VOTERS)) {
            configurationIndex--;
        }
    }

    /** How many entries from the first on are those of the other. */
    int agreed(LogModel other) {
        int same = Math.min(size(), other.size());
        while (same > 0 && get(same - 1) != other.get(same - 1)) {
            same--;
        }
        return same;
    }

    /** Whether this one is more up to date (Raft paper, section 5.4.1). */
    boolean isAheadOf(LogModel other) {
        return lastTerm() != other.lastTerm() ? lastTerm() > other.lastTerm() : size() > other.size();
    }

    private long lastTerm() {
        return entries.isEmpty() ? 0 : get(size() - 1).term();
    }
}

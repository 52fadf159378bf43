package io.ringkv.raft.workaround;

import io.ringkv.raft.FollowerProgress;
import io.ringkv.raft.RatisSettings;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Says which followers of one leader are receiving a snapshot, and may be silent for long without a fault of their connection.
 *
 * <p>That one lacks entries that are purged does not show it: so does one that is cut off for long enough, and a new leader knows of
 * no entry that a silent follower has. Neither does a snapshot that is sent, as Ratis sends it into a dead connection too. The
 * follower must have answered since it lacks them.
 *
 * <p>Not thread-safe.
 */
final class SnapshotReceivers {
    /** While a member makes the end of a snapshot durable it answers nothing, for up to 40 s (see {@link RatisSettings}). */
    static final long MOST_SILENT_MILLIS = 60_000;

    private final long lookMillis;
    private Map<Long, Long> silentBefore = Map.of();
    private Set<Long> receivers = Set.of();

    /** @param lookMillis time between two looks */
    SnapshotReceivers(long lookMillis) {
        this.lookMillis = lookMillis;
    }

    /**
     * Takes in how things are, and returns who receives one.
     *
     * @param firstIndex of the leader's log
     */
    Set<Long> look(long firstIndex, List<FollowerProgress> followers) {
        if (followers.isEmpty()) {
            // Also while they change (RaftDivision#followers), which says nothing about any of them.
            return Set.of();
        }
        Map<Long, Long> silent = new HashMap<>();
        Set<Long> found = new HashSet<>();
        for (FollowerProgress follower : followers) {
            long silentMillis = follower.silentMillis();
            silent.put(follower.id(), silentMillis);
            boolean hasAnswered = silentMillis < Math.max(lookMillis, silentBefore.getOrDefault(follower.id(), 0L));
            if (follower.matchIndex() + 1 < firstIndex
                    && silentMillis < MOST_SILENT_MILLIS
                    && (hasAnswered || receivers.contains(follower.id()))) {
                found.add(follower.id());
            }
        }
        silentBefore = silent;
        receivers = found;
        return Set.copyOf(found);
    }
}

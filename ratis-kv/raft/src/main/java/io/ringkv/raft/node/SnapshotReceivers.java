package io.ringkv.raft.node;

import io.ringkv.raft.FollowerProgress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks which followers of one leader are receiving a snapshot, and so may be unresponsive for long on a healthy
 * connection.
 *
 * <p>Lacking purged entries is not sufficient evidence: a long partition has the same effect, and a new leader knows no
 * match index for an unresponsive follower. Nor is a transfer in progress, because Ratis also sends into a dead
 * connection. The follower must have replied since it began to lack the entries.
 *
 * <p>Not thread-safe.
 */
final class SnapshotReceivers {
    /** A member answers nothing while it fsyncs and verifies a snapshot that it has received. */
    static final long MOST_SILENT_MILLIS = 60_000;

    private final long checkMillis;

    /** How long each follower that lacked purged entries at the previous look had been silent then. */
    private Map<Long, Long> silentBefore = Map.of();

    private Set<Long> receivers = Set.of();

    /** @param checkMillis time between two looks */
    SnapshotReceivers(long checkMillis) {
        this.checkMillis = checkMillis;
    }

    /**
     * Records one periodic sample, and returns the followers that are receiving a snapshot.
     *
     * @param firstIndex of the leader's log
     */
    Set<Long> check(long firstIndex, List<FollowerProgress> followers) {
        if (followers.isEmpty()) {
            // Also while they change (RaftDivision#followers), which says nothing about any of them.
            return Set.of();
        }
        Map<Long, Long> silent = new HashMap<>();
        Set<Long> found = new HashSet<>();
        for (FollowerProgress follower : followers) {
            long silentMillis = follower.silentMillis();
            if (follower.matchIndex() + 1 >= firstIndex) {
                continue;
            }
            silent.put(follower.id(), silentMillis);
            Long before = silentBefore.get(follower.id());
            boolean hasAnswered = before != null && silentMillis < Math.max(checkMillis, before);
            if (silentMillis < MOST_SILENT_MILLIS && (hasAnswered || receivers.contains(follower.id()))) {
                found.add(follower.id());
            }
        }
        silentBefore = silent;
        receivers = found;
        return Set.copyOf(found);
    }
}

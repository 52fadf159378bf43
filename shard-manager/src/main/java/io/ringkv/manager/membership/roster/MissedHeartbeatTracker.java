package io.ringkv.manager.membership.roster;

import io.ringkv.common.id.ManagerId;
import java.util.Map;
import java.util.TreeMap;

/**
 * Measures how long members have not answered, counting only time in which this leader was running, so that a pause of
 * its own process is not blamed on others. Restarts with each leader term. Not thread-safe.
 */
public final class MissedHeartbeatTracker {

    private final long tickMillis;
    private final long silentMillis;
    private final Map<ManagerId, Long> counted = new TreeMap<>();

    /**
     * Creates the tracker.
     *
     * @param tickMillis the interval between ticks; one tick counts for at most twice this
     * @param silentMillis silence that is too short to count
     */
    public MissedHeartbeatTracker(long tickMillis, long silentMillis) {
        this.tickMillis = tickMillis;
        this.silentMillis = silentMillis;
    }

    /** Advances time, given how long each member has not answered. */
    public void tick(long elapsedMillis, Map<ManagerId, Long> silent) {
        long step = Math.min(Math.max(0, elapsedMillis), 2 * tickMillis);
        counted.keySet().retainAll(silent.keySet());
        silent.forEach((member, millis) -> {
            if (millis < silentMillis) {
                counted.remove(member);
            } else {
                counted.merge(member, step, Long::sum);
            }
        });
    }

    /** For how long a member has been silent, as counted; 0 if it is not. */
    public long silentMillis(ManagerId member) {
        return counted.getOrDefault(member, 0L);
    }
}

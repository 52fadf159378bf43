package io.ringkv.manager.membership.roster;

import io.ringkv.common.id.ManagerId;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The manager group as its leader sees it at one instant.
 *
 * @param leadsReady it leads, and has applied the first entry of its term
 * @param term its term
 * @param self the leader
 * @param voters of the newest configuration
 * @param changing that configuration is transitional, or not committed yet
 * @param staged the manager that is catching up before it becomes a voter; null if none
 * @param others the replication progress of each follower, by id
 */
public record GroupObservation(
        boolean leadsReady,
        long term,
        ManagerId self,
        Set<ManagerId> voters,
        boolean changing,
        @Nullable ManagerId staged,
        Map<ManagerId, MemberProgress> others) {

    /** Keeps copies. */
    public GroupObservation {
        Objects.requireNonNull(self, "self");
        voters = Collections.unmodifiableSet(new TreeSet<>(voters));
        others = Collections.unmodifiableMap(new TreeMap<>(others));
    }

    /** Whether a voter answers, and has nearly all that is committed. The leader itself always does. */
    public boolean isHealthy(ManagerId voter, RosterLimits limits) {
        MemberProgress progress = others.get(voter);
        return voter.equals(self)
                || (progress != null
                        && progress.silentMillis() < limits.silentMillis()
                        && progress.behindEntries() < limits.behindEntries());
    }

    /** Whether a staged manager has not answered for a long time. */
    boolean isStagedSilent(RosterLimits limits) {
        MemberProgress progress = staged == null ? null : others.get(staged);
        return progress != null && progress.silentMillis() >= limits.silentMillis();
    }

    /**
     * Whether the leader sends its log to all other voters. Raft may have forgotten one whose appender failed while it
     * was being caught up (Ratis: {@code LeaderStateImpl#restart}, {@code #checkStaging}); the next leader knows it
     * again.
     */
    public boolean sendsToAll() {
        return voters.stream().allMatch(voter -> voter.equals(self) || others.containsKey(voter));
    }

    /**
     * How many of these answer and have every committed entry. A member whose disk hangs also answers, and lags only
     * slightly in a group that writes little, but the next entry that needs it would never commit.
     */
    int complete(Set<ManagerId> wanted, RosterLimits limits) {
        return (int) wanted.stream().filter(voter -> isComplete(voter, limits)).count();
    }

    /** Whether a voter answers and has every committed entry. */
    public boolean isComplete(ManagerId voter, RosterLimits limits) {
        return isHealthy(voter, limits) && (voter.equals(self) || behindEntries(voter) == 0);
    }

    /** How many committed entries a member lacks, as far as the leader knows. */
    long behindEntries(ManagerId other) {
        MemberProgress progress = others.get(other);
        return progress == null ? Long.MAX_VALUE : progress.behindEntries();
    }

    /** How many of these are healthy. */
    public int well(Set<ManagerId> wanted, RosterLimits limits) {
        return (int) wanted.stream().filter(voter -> isHealthy(voter, limits)).count();
    }
}

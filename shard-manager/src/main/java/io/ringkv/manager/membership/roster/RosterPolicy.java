package io.ringkv.manager.membership.roster;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which membership changes the manager group makes automatically.
 *
 * <p>Goals: a standby replaces a failed member, so that the group survives as long as a manager is left to take over;
 * and no automatic change reduces the number of failures that the group survives.
 *
 * <p>Constraints: one change at a time; a majority of the remaining members must answer.
 *
 * <p>Algorithm: remove the failed member first, then add the standby. With an odd number of members both orders survive
 * equally many failures on the way, but adding first makes the majority depend on an untested member, whose failure
 * would leave no majority. Without a standby, failed members stay in the roster unless removing them helps: see
 * {@link Tolerance#isShrinkingAGain}.
 */
public final class RosterPolicy {

    private final RosterLimits limits;

    /** A policy by these limits. */
    public RosterPolicy(RosterLimits limits) {
        this.limits = limits;
    }

    /**
     * A change that is proposed.
     *
     * @param manager whom it is about
     * @param addition or else removal
     * @param reason why, as human-readable text
     */
    public record ProposedChange(ManagerRecord manager, boolean addition, String reason) {}

    /**
     * The change that is called for; null if none is.
     *
     * @param seen the group, seen by its leader
     * @param silence for how long members have been silent
     * @param isReady whether a standby sends heartbeats and may be tried
     */
    public @Nullable ProposedChange next(
            ManagerRoster roster,
            @Nullable GroupObservation seen,
            MissedHeartbeatTracker silence,
            Predicate<ManagerId> isReady) {
        if (roster.change() != null || seen == null || !seen.leadsReady() || seen.changing()) {
            return null;
        }
        ManagerRecord ready = roster.standbys().stream()
                .filter(standby -> isReady.test(standby.id()))
                .findFirst()
                .orElse(null);
        List<ManagerRecord> down = down(roster, silence);
        if (!down.isEmpty()) {
            return withoutOne(roster, seen, down, ready);
        }
        if (ready != null && roster.members().size() < roster.wanted()) {
            return new ProposedChange(
                    ready,
                    true,
                    roster.members().size() + " of " + roster.wanted() + " members, and " + ready.label()
                            + " is a standby");
        }
        return null;
    }

    private @Nullable ProposedChange withoutOne(
            ManagerRoster roster, GroupObservation seen, List<ManagerRecord> down, @Nullable ManagerRecord ready) {
        int members = roster.members().size();
        int alive = members - down.size();
        ManagerRecord successor = members <= roster.wanted() ? ready : null;
        if (successor == null && !Tolerance.isShrinkingAGain(members, alive)) {
            return null;
        }
        ManagerRecord dead = down.get(0);
        Set<ManagerId> remaining = RosterDriver.remaining(roster, dead.id());
        if (seen.well(remaining, limits) < Tolerance.majority(remaining.size())) {
            return null;
        }
        String gain = successor == null
                ? "; without its failed members the group survives more failures"
                : "; standby " + successor.label() + " replaces it";
        return new ProposedChange(dead, false, "unresponsive for " + patienceMillis(roster, dead) + " ms" + gain);
    }

    /** Members that have been silent long enough, by id. */
    public List<ManagerRecord> down(ManagerRoster roster, MissedHeartbeatTracker silence) {
        return roster.members().stream()
                .filter(member -> silence.silentMillis(member.id()) >= patienceMillis(roster, member))
                .toList();
    }

    /** A member whose address a standby has taken over has lost its data, so waiting for it gains nothing. */
    private long patienceMillis(ManagerRoster roster, ManagerRecord member) {
        boolean isSucceeded = roster.standbys().stream()
                .anyMatch(standby -> standby.raftAddress().equals(member.raftAddress()));
        return isSucceeded
                ? Math.min(limits.standbySilentMillis(), limits.replaceAfterMillis())
                : limits.replaceAfterMillis();
    }
}

package io.ringkv.manager.membership.roster;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which membership changes the manager group makes automatically.
 *
 * <p>Goals: a standby replaces a failed member, so that the group survives as long as a manager is left to take over;
 * and no automatic change reduces the number of failures that the group survives, unless an operator drains a node.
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
     * What the drains and removals of nodes mean for the group.
     *
     * @param leaving the managers that must not stay or become members
     * @param wanted the target number of members, which is lower than the roster's while there are too few nodes
     */
    public record Staffing(Set<ManagerId> leaving, int wanted) {
        /** Keeps a copy. */
        public Staffing {
            leaving = Set.copyOf(leaving);
        }

        /** The number of members that are not leaving. */
        public long staying(ManagerRoster roster) {
            return roster.members().stream()
                    .filter(member -> !leaving.contains(member.id()))
                    .count();
        }
    }

    /**
     * The change that is called for; null if none is.
     *
     * @param seen the group, seen by its leader
     * @param silence for how long each member has missed heartbeats
     * @param isReady whether a standby sends heartbeats and may be tried
     */
    public @Nullable ProposedChange next(
            ManagerRoster roster,
            Staffing staffing,
            @Nullable GroupObservation seen,
            MissedHeartbeatTracker silence,
            Predicate<ManagerId> isReady) {
        if (roster.change() != null || seen == null || !seen.leadsReady() || seen.changing()) {
            return null;
        }
        ManagerRecord ready = roster.standbys().stream()
                .filter(standby ->
                        isReady.test(standby.id()) && !staffing.leaving().contains(standby.id()))
                .findFirst()
                .orElse(null);
        List<ManagerRecord> down = down(roster, silence);
        ProposedChange replacement = down.isEmpty() ? null : withoutOne(roster, seen, down, ready);
        if (replacement != null) {
            return replacement;
        }
        int members = roster.members().size();
        long staying = staffing.staying(roster);
        // The successor of a healthy member comes first, because that member may be the only one.
        boolean mayAdd = staying == members
                || (members < ManagerRoster.MEMBERS_MAX && seen.well(roster.memberIds(), limits) == members);
        if (ready != null && down.isEmpty() && staying < staffing.wanted() && mayAdd) {
            return new ProposedChange(
                    ready,
                    true,
                    staying + " of " + staffing.wanted() + " members, and " + ready.label() + " is a standby");
        }
        if (staying == members && members > staffing.wanted() && seen.well(roster.memberIds(), limits) == members) {
            // A drain was ended after the successor had joined.
            return roster.members().stream()
                    .filter(member -> !member.id().equals(seen.self()))
                    .findFirst()
                    .map(member -> new ProposedChange(member, false, members + " of " + staffing.wanted() + " members"))
                    .orElse(null);
        }
        return roster.members().stream()
                .filter(member -> staffing.leaving().contains(member.id()) && hasMajorityWithout(roster, seen, member))
                .min(Comparator.comparing(member -> seen.isHealthy(member.id(), limits)))
                .map(member -> new ProposedChange(member, false, "its node leaves the cluster"))
                .orElse(null);
    }

    private boolean hasMajorityWithout(ManagerRoster roster, GroupObservation seen, ManagerRecord member) {
        Set<ManagerId> remaining = RosterDriver.remaining(roster, member.id());
        return seen.well(remaining, limits) >= Tolerance.majority(remaining.size());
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
        if (!hasMajorityWithout(roster, seen, dead)) {
            return null;
        }
        String gain = successor == null
                ? "; without its failed members the group survives more failures"
                : "; standby " + successor.label() + " replaces it";
        return new ProposedChange(dead, false, "unresponsive for " + patienceMillis(roster, dead) + " ms" + gain);
    }

    /** The members that have missed heartbeats for long enough to count as down, by id. */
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

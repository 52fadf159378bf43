package io.ringkv.manager.membership.roster;

import io.ringkv.common.id.ManagerId;
import java.util.Comparator;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next action of a membership change from the leader's view of the group. Stateless: a new leader continues
 * from the replicated state.
 *
 * <p>A change ends in one of two ways, each certain: DONE, when the committed configuration is as wanted; or, after its
 * abort was logged, FAILED, when a leader that has applied this sees a committed configuration without it and nothing
 * staged. Until then no other change begins.
 */
public final class RosterDriver {
    private final RosterLimits limits;

    public RosterDriver(RosterLimits limits) {
        this.limits = limits;
    }

    /**
     * What this leader knows only of itself.
     *
     * @param waitedMillis since it first saw the change in its present phase
     * @param isPrepared the new member has said in this term that its log is there
     * @param isAsking a request of this leader to Raft has not been answered
     */
    public record Soft(long waitedMillis, boolean isPrepared, boolean isAsking) {}

    /** The next action. */
    public RosterAction next(ManagerRoster roster, @Nullable GroupObservation seen, Soft soft) {
        ManagerChange change = roster.change();
        if (change == null) {
            return new RosterAction.Wait("");
        }
        if (seen == null || !seen.leadsReady()) {
            return new RosterAction.Wait("the manager group to have a ready leader");
        }
        if (change.undoing()) {
            return undo(change, seen, soft);
        }
        if (!seen.changing() && hasTakenEffect(change, seen)) {
            return new RosterAction.Tell(ChangePhase.DONE, "");
        }
        if (soft.waitedMillis() > limits.changeMillis()) {
            RosterAction waitsFor =
                    change.addition() ? add(roster, change, seen, soft) : remove(roster, change, seen, soft);
            String cause = "not done after " + limits.changeMillis() + " ms"
                    + (waitsFor instanceof RosterAction.Wait wait ? "; it was waiting for " + wait.why() : "");
            return new RosterAction.Tell(ChangePhase.UNDOING, cause);
        }
        return change.addition() ? add(roster, change, seen, soft) : remove(roster, change, seen, soft);
    }

    private static boolean hasTakenEffect(ManagerChange change, GroupObservation seen) {
        return seen.voters().contains(change.manager().id()) == change.addition();
    }

    private RosterAction undo(ManagerChange change, GroupObservation seen, Soft soft) {
        if (seen.isStagedSilent(limits) && soft.waitedMillis() <= limits.changeMillis()) {
            // Ending the staging costs the group its leader, and Ratis ends it by itself if the new member does not
            // answer.
            return new RosterAction.Wait("Raft to abort adding the new member, which does not answer");
        }
        if (seen.staged() != null || soft.isAsking()) {
            return new RosterAction.EndStaging();
        }
        if (seen.changing()) {
            return new RosterAction.Wait("its configuration to be committed");
        }
        return hasTakenEffect(change, seen)
                ? new RosterAction.Tell(ChangePhase.DONE, change.cause())
                : new RosterAction.Tell(ChangePhase.FAILED, change.cause());
    }

    private RosterAction add(ManagerRoster roster, ManagerChange change, GroupObservation seen, Soft soft) {
        String blocker = blocker(roster, seen, soft);
        if (blocker != null) {
            return new RosterAction.Wait(blocker);
        }
        Set<ManagerId> members = roster.memberIds();
        if (seen.well(members, limits) < members.size()) {
            return new RosterAction.Wait("all current members to answer and catch up");
        }
        return soft.isPrepared()
                ? new RosterAction.Add(change.manager())
                : new RosterAction.Prepare(change.manager(), seen.term(), change.number());
    }

    private RosterAction remove(ManagerRoster roster, ManagerChange change, GroupObservation seen, Soft soft) {
        String blocker = blocker(roster, seen, soft);
        if (blocker != null) {
            return new RosterAction.Wait(blocker);
        }
        Set<ManagerId> remaining = remaining(roster, change.manager().id());
        if (remaining.isEmpty() || seen.well(remaining, limits) < Tolerance.majority(remaining.size())) {
            return new RosterAction.Wait("a majority of the remaining members to answer and catch up");
        }
        if (change.manager().id().equals(seen.self())) {
            return remaining.stream()
                    .filter(other -> seen.isHealthy(other, limits))
                    .min(Comparator.comparingLong(seen::behindEntries).thenComparing(Comparator.naturalOrder()))
                    .<RosterAction>map(RosterAction.Transfer::new)
                    .orElseGet(() -> new RosterAction.Wait("another member that can lead"));
        }
        return seen.complete(remaining, limits) < Tolerance.majority(remaining.size())
                ? new RosterAction.Wait("a majority of the remaining members to have all committed entries")
                : new RosterAction.Remove(change.manager().id());
    }

    /** What keeps Raft from being asked now, or null. */
    private static @Nullable String blocker(ManagerRoster roster, GroupObservation seen, Soft soft) {
        if (seen.changing()) {
            return "a configuration of the manager group to be committed";
        }
        if (soft.isAsking() || seen.staged() != null) {
            return seen.staged() == null ? "Raft" : "the new member to catch up";
        }
        return seen.voters().equals(roster.memberIds()) ? null : "the voters of the manager group to match the roster";
    }

    static Set<ManagerId> remaining(ManagerRoster roster, ManagerId without) {
        Set<ManagerId> remaining = new TreeSet<>(roster.memberIds());
        remaining.remove(without);
        return remaining;
    }
}

package io.ringkv.manager.membership;

import io.ringkv.common.BuildVersion;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.membership.roster.GroupObservation;
import io.ringkv.manager.membership.roster.ManagerChange;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.membership.roster.RosterLimits;
import io.ringkv.manager.membership.roster.Tolerance;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Adds members and standbys to a cluster status. Stateless. */
final class MemberStatuses {

    private MemberStatuses() {}

    /**
     * The status with members and standbys complete.
     *
     * @param controller null if this manager does not lead
     * @param seen null likewise
     */
    static ClusterStatus complete(
            ClusterStatus status,
            ManagerRoster roster,
            @Nullable MembershipController controller,
            @Nullable GroupObservation seen,
            RosterLimits limits) {
        ClusterStatus.Builder complete =
                status.toBuilder().setManagersWanted(roster.wanted()).setManagerChanges(roster.changes());
        for (ManagerRecord standby : roster.standbys()) {
            complete.addManagers(ManagerStatus.newBuilder()
                    .setManager(ShardMapMessages.toMessage(standby))
                    .setStandby(true)
                    .setReachable(controller != null && controller.isHeard(standby.id())));
        }
        if (controller == null || seen == null || !status.getComplete()) {
            return complete.build();
        }
        int alive = seen.well(roster.memberIds(), limits);
        int survived = Math.max(0, Tolerance.lossesSurvived(roster.members().size(), alive));
        List<ManagerRecord> down = controller.down(roster);
        for (int i = 0; i < complete.getManagersCount(); i++) {
            ManagerStatus.Builder manager = complete.getManagersBuilder(i);
            ManagerId id = new ManagerId(manager.getManager().getManagerId());
            manager.setVersion(manager.getLeader() ? BuildVersion.withCommit() : controller.versionOf(id));
            manager.setDown(down.stream().anyMatch(member -> member.id().equals(id)));
        }
        complete.setManagerLossesSurvived(survived);
        ManagerChange change = roster.change();
        if (change != null) {
            String waitsFor = controller.waitsFor();
            complete.setManagerChange(change.text()
                    + (change.undoing() ? " (being aborted)" : "")
                    + (waitsFor.isEmpty() ? "" : ": waiting for " + waitsFor));
        }
        notice(roster, down, complete);
        return complete.build();
    }

    private static void notice(ManagerRoster roster, List<ManagerRecord> down, ClusterStatus.Builder status) {
        boolean hasStandby =
                status.getManagersList().stream().anyMatch(manager -> manager.getStandby() && manager.getReachable());
        if (!down.isEmpty() && !hasStandby) {
            status.addNotices("No standby is available to replace manager "
                    + down.stream().map(ManagerRecord::label).collect(Collectors.joining(", "))
                    + ", which is DOWN. Start one: ringkv node --join HOST, or ringkv manager --join ENDPOINTS.");
        } else if (roster.members().size() < roster.wanted() && !hasStandby) {
            status.addNotices("The manager group has " + roster.members().size() + " of " + roster.wanted()
                    + " members. Start another one: ringkv node --join HOST, or ringkv manager --join ENDPOINTS.");
        }
    }
}

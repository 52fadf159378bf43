package io.ringkv.manager.membership;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.membership.roster.GroupObservation;
import io.ringkv.manager.membership.roster.ManagerChange;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.membership.roster.RosterLimits;
import io.ringkv.manager.membership.roster.RosterPolicy;
import io.ringkv.manager.membership.roster.Tolerance;
import io.ringkv.manager.node.NodePolicy;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.support.build.BuildVersion;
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
            ClusterState state,
            @Nullable MembershipController controller,
            @Nullable GroupObservation seen,
            RosterLimits limits) {
        ManagerRoster roster = state.managers();
        ClusterStatus.Builder complete =
                status.toBuilder().setManagersWanted(roster.wanted()).setManagerChanges(roster.changes());
        for (ManagerRecord standby : roster.standbys()) {
            if (NodePolicy.isOfRemovedNode(state, standby)) {
                continue;
            }
            complete.addManagers(ManagerStatus.newBuilder()
                    .setManager(ShardMapMessages.toMessage(standby))
                    .setStandby(true)
                    .setReachable(controller != null && controller.isHeard(standby.id())));
        }
        for (ManagerStatus.Builder manager : complete.getManagersBuilderList()) {
            manager.getManagerBuilder()
                    .setLabel(NodePolicy.nameOf(state, ShardMapMessages.fromMessage(manager.getManager())));
        }
        if (controller == null || seen == null || !status.getComplete()) {
            return complete.build();
        }
        int alive = seen.well(roster.memberIds(), limits);
        int survived = Math.max(0, Tolerance.lossesSurvived(roster.members().size(), alive));
        List<ManagerRecord> down = controller.down(roster);
        RosterPolicy.Staffing staffing = controller.staffing(state, seen);
        complete.setManagersWanted(staffing.wanted());
        for (int i = 0; i < complete.getManagersCount(); i++) {
            ManagerStatus.Builder manager = complete.getManagersBuilder(i);
            ManagerId id = new ManagerId(manager.getManager().getManagerId());
            manager.setVersion(manager.getLeader() ? BuildVersion.withCommit() : controller.versionOf(id));
            manager.setLeaving(staffing.leaving().contains(id) && (!manager.getStandby() || roster.isChanging(id)));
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
        notice(state, down, complete);
        return complete.build();
    }

    private static void notice(ClusterState state, List<ManagerRecord> down, ClusterStatus.Builder status) {
        if (status.getManagersList().stream().anyMatch(manager -> manager.getStandby() && manager.getReachable())) {
            return;
        }
        List<ManagerRecord> members = state.managers().members();
        String kind = members.stream()
                        .anyMatch(member -> NodePolicy.serverOf(state, member).isPresent())
                ? "node"
                : "manager";
        if (!down.isEmpty()) {
            status.addNotices("No standby is available to replace " + kind + " "
                    + down.stream()
                            .map(member -> NodePolicy.serverOf(state, member)
                                    .map(node -> node.record().label())
                                    .orElse(member.label()))
                            .collect(Collectors.joining(", "))
                    + ", which is DOWN. Start one: ringkv " + kind + " --join ENDPOINTS.");
        } else if (members.size() < status.getManagersWanted()) {
            status.addNotices("The manager group has " + members.size() + " of " + status.getManagersWanted()
                    + " members. Start another one: ringkv " + kind + " --join ENDPOINTS.");
        }
    }
}

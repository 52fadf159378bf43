package io.ringkv.cli.doctor;

import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.FeatureLevels;
import io.ringkv.common.health.ClusterHealth.ManagerProblem;
import io.ringkv.rpc.ManagerStatus;
import java.util.List;

/** Checks that an upgrade was finished, and that the managers have the same state. Pure. */
final class UpgradeChecks {
    private static final String LEVEL = "feature level";
    private static final String STATES = "manager states";

    private UpgradeChecks() {}

    static List<DoctorFinding> of(ClusterView view) {
        return List.of(level(new FeatureLevels(view)), managerStates(view));
    }

    private static DoctorFinding level(FeatureLevels levels) {
        String impact = "The features and fixes that need the higher level are not in use.";
        if (levels.isRising()) {
            return DoctorFinding.warning(
                    LEVEL,
                    levels.text(),
                    impact,
                    "Every shard needs a leader. ringkv status names the shards that are left.");
        }
        return levels.supported() > levels.level()
                ? DoctorFinding.warning(
                        LEVEL,
                        levels.text() + ", but all servers and managers support " + levels.supported(),
                        impact,
                        "Once you are sure that you will not go back to the older release, run ringkv cluster upgrade.")
                : DoctorFinding.ok(LEVEL, levels.text());
    }

    private static DoctorFinding managerStates(ClusterView view) {
        List<ManagerStatus> compared = view.members().stream()
                .filter(manager -> manager.getComparedIndex() > 0)
                .toList();
        List<ManagerStatus> diverged = compared.stream()
                .filter(manager -> view.health().has(manager, ManagerProblem.DIVERGED))
                .toList();
        if (diverged.isEmpty()) {
            return DoctorFinding.ok(
                    STATES,
                    "followers whose digest was compared with the leader's: " + compared.size() + "; none differs");
        }
        boolean isLeaderAlone = diverged.size() > 1 && diverged.size() == compared.size();
        String suspect = isLeaderAlone
                ? view.managerLeader()
                : diverged.get(0).getManager().getLabel();
        return DoctorFinding.failure(
                STATES,
                "different from the leader's: "
                        + DoctorFinding.named(diverged.stream()
                                .map(manager ->
                                        manager.getManager().getLabel() + " after entry " + manager.getDivergedIndex())
                                .toList()),
                "A manager has applied the log differently. While it leads, it decides from a wrong state.",
                view.nodes().exist()
                        ? "Stop the node of " + suspect
                                + ", move manager/ out of its data directory, and keep that for a bug report. Then start the node again."
                        : "Stop " + suspect
                                + ", keep its data directory for a bug report, and replace it: ringkv manager remove "
                                + suspect
                                + ", then ringkv manager --join ENDPOINTS with an empty directory and ringkv manager add.");
    }
}

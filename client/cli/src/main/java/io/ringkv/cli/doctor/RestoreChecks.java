package io.ringkv.cli.doctor;

import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.ReportedLoss;
import io.ringkv.common.health.ClusterHealth;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks the age of the archive, for an unfinished restore of a backup, and for the damage that a restore of only some
 * data directories does. Pure.
 */
final class RestoreChecks {
    private RestoreChecks() {}

    static List<DoctorFinding> of(ClusterView view) {
        List<DoctorFinding> found = new ArrayList<>();
        if (!view.closedShards().isEmpty()) {
            found.add(DoctorFinding.failure(
                    "restore",
                    "closed until a backup is restored: shard " + DoctorFinding.named(view.closedShards()),
                    "Reads and writes of these shards fail with RESTORING.",
                    "Wait for the node or command that has --restore. If it was interrupted, run it again."));
        }
        ClusterHealth health = ClusterHealth.of(view.status());
        health.newestPoint().ifPresent(point -> {
            String age = "the newest point is " + Sizes.millis(point.getAgeMillis()) + " old";
            found.add(
                    health.isArchiveStale()
                            ? DoctorFinding.warning(
                                    "backup",
                                    age,
                                    "A disaster would lose all writes since then.",
                                    "Check that ringkv backup follow runs, and its log; see docs/operate/backup.md.")
                            : DoctorFinding.ok("backup", age));
        });
        List<ReportedLoss> losses = ReportedLoss.of(view);
        if (!losses.isEmpty()) {
            found.add(DoctorFinding.failure(
                    "data loss",
                    "committed entries are missing: "
                            + DoctorFinding.named(
                                    losses.stream().map(ReportedLoss::place).toList()),
                    "Acknowledged changes may be gone, because a process was started from an older copy of its data"
                            + " directory. The cluster continues without them.",
                    "ringkv status names the logs that are kept in quarantine/. Save what you need from them (see"
                            + " docs/operate/disaster-recovery.md), then run ringkv recover acknowledge."));
        } else if (view.status().getComplete()) {
            found.add(DoctorFinding.ok("data loss", "no process reports that committed entries are missing"));
        }
        if (view.status().getManagerBehind()) {
            found.add(DoctorFinding.failure(
                    "manager log",
                    "it ends at ring epoch " + view.status().getRingEpoch() + ", but servers have seen a later one",
                    "Reads and writes continue, but replicas are not repaired or moved, and servers cannot register.",
                    "Start the managers from their newest data directories. If those are gone, see"
                            + " docs/operate/disaster-recovery.md."));
        }
        return found;
    }
}

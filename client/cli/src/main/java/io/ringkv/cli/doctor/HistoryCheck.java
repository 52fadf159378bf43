package io.ringkv.cli.doctor;

import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.HistoryText;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.text.ListText;
import io.ringkv.rpc.ShardHistory;
import io.ringkv.rpc.ShardHistory.Pin.Kind;
import io.ringkv.support.health.HistoryReport;
import java.util.List;

/** Reports the history of the shards, and the pins that hold back much of it. Pure. */
final class HistoryCheck {
    private static final String NAME = "history";
    private static final int SHARDS_NAMED = 5;

    private HistoryCheck() {}

    static DoctorFinding of(ClusterView view) {
        List<String> heldBack = HistoryReport.shards(view.status()).stream()
                .filter(shard -> isHeldBack(shard.getHistory()))
                .map(HistoryText::of)
                .toList();
        return heldBack.isEmpty()
                ? DoctorFinding.ok(NAME, String.join("; ", HistoryText.summary(view.status())))
                : DoctorFinding.warning(
                        NAME,
                        ListText.firstOf(heldBack, SHARDS_NAMED),
                        "The history takes disk space on every replica. Beyond its room, the oldest pin ends, and its reader gets HISTORY_GONE.",
                        "Close the snapshot or stop its client, and check that backups keep up; see ringkv status -v.");
    }

    /**
     * A backup of a busy shard often needs more than the usual history, and so counts only once it has used half of the
     * room.
     */
    private static boolean isHeldBack(ShardHistory history) {
        if (history.getPinsCount() == 0 || history.getPins(0).getKind() == Kind.DELETION) {
            return false;
        }
        return history.getBytes() > history.getRoomBytes() / 2
                || (history.getPins(0).getKind() == Kind.SNAPSHOT && history.getBytes() > 2 * Limits.MAX_HISTORY_BYTES);
    }
}

package io.ringkv.cli.status.view;

import io.ringkv.cli.output.Sizes;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ShardHistory;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.support.health.HistoryReport;
import java.util.ArrayList;
import java.util.List;

/** The history of the shards in the text of {@code status} and {@code doctor}. Pure. */
public final class HistoryText {
    private static final int SHARDS_SHOWN = 3;

    private HistoryText() {}

    /** The total, and then a line for each of the largest histories that are pinned. */
    @SuppressWarnings("MixedMutabilityReturnType")
    public static List<String> summary(ClusterStatus status) {
        List<ShardStatus> shards = HistoryReport.shards(status);
        if (shards.isEmpty()) {
            return List.of("unknown");
        }
        List<ShardStatus> pinned = shards.stream()
                .filter(shard -> shard.getHistory().getPinCount() > 0)
                .toList();
        long total = shards.stream()
                .mapToLong(shard -> shard.getHistory().getBytes())
                .sum();
        List<String> lines = new ArrayList<>();
        lines.add(Sizes.bytes(total) + ", "
                + (pinned.isEmpty()
                        ? "not pinned"
                        : "pinned on " + pinned.size() + " of " + shards.size() + " shards"));
        pinned.stream().limit(SHARDS_SHOWN).map(HistoryText::of).forEach(lines::add);
        return lines;
    }

    /** Describes a shard whose history is pinned. */
    public static String of(ShardStatus shard) {
        long feedBytes = shard.getHistory().getFeedBytes();
        return "shard " + shard.getRecord().getShard() + " has " + size(shard.getHistory())
                + (feedBytes == 0 ? "" : " and a feed of " + Sizes.bytes(feedBytes)) + ", pinned by "
                + HistoryReport.pins(shard.getHistory());
    }

    /** The size with the room that applies to the oldest pin. */
    public static String size(ShardHistory history) {
        boolean isForUndo =
                history.getPinsCount() > 0 && history.getPins(0).getKind() == ShardHistory.Pin.Kind.DELETION;
        return Sizes.bytes(history.getBytes()) + " of "
                + Sizes.bytes(isForUndo ? history.getUndoRoomBytes() : history.getRoomBytes());
    }
}

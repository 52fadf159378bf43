package io.ringkv.support.health;

import io.ringkv.common.text.DurationText;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ShardHistory;
import io.ringkv.rpc.ShardStatus;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Describes the history of shards and who pins it, in the same way for every report. Pure. */
public final class HistoryReport {
    private HistoryReport() {}

    /** The shards whose leaders have reported their history, the largest history with its feed first. */
    public static List<ShardStatus> shards(ClusterStatus status) {
        return status.getShardsList().stream()
                .filter(ShardStatus::hasHistory)
                .sorted(Comparator.comparingLong(shard ->
                        -shard.getHistory().getBytes() - shard.getHistory().getFeedBytes()))
                .toList();
    }

    /** The JSON objects of {@link #shards}. */
    public static List<Map<String, Object>> objects(ClusterStatus status) {
        return shards(status).stream().map(HistoryReport::object).toList();
    }

    private static Map<String, Object> object(ShardStatus shard) {
        ShardHistory history = shard.getHistory();
        Map<String, Object> object = new LinkedHashMap<>();
        object.put("shard", shard.getRecord().getShard());
        object.put("bytes", history.getBytes());
        object.put("feedBytes", history.getFeedBytes());
        object.put("roomBytes", history.getRoomBytes());
        object.put("undoRoomBytes", history.getUndoRoomBytes());
        object.put("pinCount", history.getPinCount());
        object.put(
                "pins",
                history.getPinsList().stream().map(HistoryReport::object).toList());
        return object;
    }

    private static Map<String, Object> object(ShardHistory.Pin pin) {
        Map<String, Object> object = new LinkedHashMap<>();
        object.put("kind", kindOf(pin));
        object.put("revision", pin.getRevision());
        if (!pin.getUser().isEmpty()) {
            object.put("user", pin.getUser());
        }
        if (pin.hasAgeMillis()) {
            object.put("ageMillis", pin.getAgeMillis());
        }
        return object;
    }

    /** {@code backup}, {@code snapshot} or {@code deletion}. */
    public static String kindOf(ShardHistory.Pin pin) {
        return pin.getKind().name().toLowerCase(Locale.ROOT);
    }

    /** Such as "a snapshot of ann for 3m, a backup for 20s and 2 more"; empty without pins. */
    public static String pins(ShardHistory history) {
        int unlisted = history.getPinCount() - history.getPinsCount();
        return history.getPinsList().stream()
                        .map(pin -> "a " + kindOf(pin)
                                + (pin.getUser().isEmpty() ? "" : " of " + pin.getUser())
                                + (pin.hasAgeMillis()
                                        ? " for " + DurationText.format(Duration.ofSeconds(pin.getAgeMillis() / 1_000))
                                        : ""))
                        .collect(Collectors.joining(", "))
                + (unlisted > 0 ? " and " + unlisted + " more" : "");
    }
}

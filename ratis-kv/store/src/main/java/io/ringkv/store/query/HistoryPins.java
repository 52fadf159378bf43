package io.ringkv.store.query;

import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ShardHistory;
import io.ringkv.rpc.ShardHistory.Pin.Kind;
import io.ringkv.shard.history.HistoryLog;
import io.ringkv.shardlog.proto.ControlRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Reports who holds back a shard's history. Pure. */
public final class HistoryPins {
    /** Keeps heartbeats and the status small. The pins with the lowest revisions hold back the most. */
    private static final int PINS_LISTED = 4;

    private HistoryPins() {}

    /**
     * The pins at this shard time, and the room that the leader has logged. The room for an undo is 0 if it has logged
     * none.
     */
    public static ShardHistory.Builder report(ControlRecord control, long now) {
        List<ShardHistory.Pin> pins = new ArrayList<>();
        control.getPinsList().forEach(pin -> pins.add(report(Kind.BACKUP, pin, now)));
        control.getFeedPinsList().forEach(pin -> pins.add(report(Kind.BACKUP, pin, now)));
        control.getReaderPinsList().forEach(pin -> pins.add(report(Kind.SNAPSHOT, pin, now)));
        DeletionStep deletion = control.getLatestDeletion();
        if (deletion.getRevision() > control.getHistoryFloor() && now < control.getDeletionsUntilMillis()) {
            pins.add(ShardHistory.Pin.newBuilder()
                    .setKind(Kind.DELETION)
                    .setUser(deletion.getUser())
                    .setRevision(deletion.getRevision() - 1)
                    .setAgeMillis(now - deletion.getShardTimeMillis())
                    .build());
        }
        pins.sort(Comparator.comparingLong(ShardHistory.Pin::getRevision));
        return ShardHistory.newBuilder()
                .setRoomBytes(HistoryLog.roomBytes(control))
                .setUndoRoomBytes(control.getRoomBytes())
                .addAllPins(pins.subList(0, Math.min(PINS_LISTED, pins.size())))
                .setPinCount(pins.size());
    }

    private static ShardHistory.Pin report(Kind kind, ControlRecord.Pin pin, long now) {
        ShardHistory.Pin.Builder report = ShardHistory.Pin.newBuilder()
                .setKind(kind)
                .setUser(pin.getUser())
                .setRevision(pin.getRevision());
        return (pin.getSinceMillis() == 0 ? report : report.setAgeMillis(now - pin.getSinceMillis())).build();
    }

    /**
     * A leader logs the room only while its shard has history. Until then, its report has the room that it would log.
     */
    public static ReplicaReport withRoom(ReplicaReport report, long diskRoomBytes) {
        ShardHistory history = report.getHistory();
        return history.getRoomBytes() == 0 || history.getUndoRoomBytes() != 0
                ? report
                : report.toBuilder()
                        .setHistory(history.toBuilder()
                                .setRoomBytes(Math.min(history.getRoomBytes(), diskRoomBytes))
                                .setUndoRoomBytes(diskRoomBytes))
                        .build();
    }
}

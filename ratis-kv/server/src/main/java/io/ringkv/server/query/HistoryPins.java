package io.ringkv.server.query;

import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.ShardHistory;
import io.ringkv.rpc.ShardHistory.Pin.Kind;
import io.ringkv.server.proto.ControlRecord;
import io.ringkv.server.shard.history.HistoryLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Reports who holds back a shard's history. Pure. */
public final class HistoryPins {
    /** Keeps heartbeats and the status small. The pins with the lowest revisions hold back the most. */
    private static final int PINS_LISTED = 4;

    private HistoryPins() {}

    /** The room and the pins at this shard time. */
    public static ShardHistory.Builder report(ControlRecord control, long now) {
        List<ShardHistory.Pin> pins = new ArrayList<>();
        control.getPinsList().forEach(pin -> pins.add(report(Kind.BACKUP, pin, now)));
        control.getReaderPinsList().forEach(pin -> pins.add(report(Kind.SNAPSHOT, pin, now)));
        pins.sort(Comparator.comparingLong(ShardHistory.Pin::getRevision));
        return ShardHistory.newBuilder()
                .setRoomBytes(HistoryLog.PINNED_BYTES_MAX)
                .setUndoRoomBytes(Limits.MAX_HISTORY_BYTES)
                .addAllPins(pins.subList(0, Math.min(PINS_LISTED, pins.size())))
                .setPinCount(pins.size());
    }

    private static ShardHistory.Pin report(Kind kind, ControlRecord.Pin pin, long now) {
        return ShardHistory.Pin.newBuilder()
                .setKind(kind)
                .setRevision(pin.getRevision())
                .build();
    }
}

package io.ringkv.server.upkeep;

import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.shard.history.FeedPins;
import io.ringkv.shard.history.HistoryLog;
import io.ringkv.shard.keyspace.KeyspaceOperations;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.shardlog.proto.TrimOp;
import io.ringkv.store.disk.DiskWatch;
import io.ringkv.store.disk.HistoryRoom;
import io.ringkv.store.query.HistoryQueries;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Proposes TRIM when a shard's history has changes that are due, or when the disk has changed the room for it. */
final class HistoryUpkeep {
    private final DiskWatch disk;
    private final TrimPace pace = new TrimPace();

    HistoryUpkeep(DiskWatch disk) {
        this.disk = disk;
    }

    CompletableFuture<NextRun> trim(LedShard shard) {
        TrimOp forDisk = forDisk(shard);
        return !forDisk.equals(TrimOp.getDefaultInstance())
                        || FeedPins.hasLapsed(shard.summary().control(), shard.now())
                        || hasDueChanges(shard)
                ? shard.propose(Opcode.TRIM, forDisk).thenApply(more -> NextRun.atOnceIf(more > 0))
                : NextRun.nothingDue();
    }

    /** What the disk demands; an empty operation if it demands nothing. */
    private TrimOp forDisk(LedShard shard) {
        ControlRecord control = shard.summary().control();
        List<KeyspaceRecord> compactable = !disk.isReadOnly()
                ? List.of()
                : shard.summary().keyspacesIn(shard.meta().range()).stream()
                        .filter(KeyspaceOperations::isCompactable)
                        .toList();
        long room = disk.historyRoomBytes();
        // An undo pins what it reads. Its own writes use up the disk, and must not push the rest of its keys out of the
        // history.
        boolean keepsRoom = room < control.getRoomBytes()
                && control.hasLatestDeletion()
                && control.getReaderPinsCount() > 0
                && !disk.isReadOnly();
        return TrimOp.newBuilder()
                .setRoomBytes(
                        HistoryLog.needsRoom(control)
                                        && !keepsRoom
                                        && HistoryRoom.isOutdated(control.getRoomBytes(), room)
                                ? room
                                : 0)
                .addAllKeyspaces(HistoryRoom.keyspacesToCompact(compactable, room))
                .build();
    }

    private boolean hasDueChanges(LedShard shard) {
        ControlRecord control = shard.summary().control();
        long bytes = shard.summary().counts().historyBytes();
        return control.getHistoryOn()
                && !pace.leavesToWrites(shard.now(), shard.meta().revision(), bytes)
                && shard.reader()
                        .query(view -> HistoryLog.needsTrim(
                                control,
                                bytes,
                                HistoryQueries.changeRecord(view, control.getHistoryTrimmed() + 1),
                                shard.now()));
    }
}

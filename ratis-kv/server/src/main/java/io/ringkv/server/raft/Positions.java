package io.ringkv.server.raft;

import io.ringkv.raft.LogPosition;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.shard.Position;
import io.ringkv.store.engine.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;

/** Converts between the log positions of the Ratis adapter and those of the store. */
public final class Positions {
    private Positions() {}

    static LogPosition toLog(Position position) {
        return new LogPosition(position.term(), position.index());
    }

    static Position toShard(LogPosition position) {
        return new Position(position.term(), position.index());
    }

    static SnapshotFile fileOf(SnapshotDirectory.Snapshot snapshot) throws IOException {
        return new SnapshotFile(snapshot.file(), Positions.toShard(snapshot.position()), Files.size(snapshot.file()));
    }
}

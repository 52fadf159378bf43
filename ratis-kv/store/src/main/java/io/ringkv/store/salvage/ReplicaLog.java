package io.ringkv.store.salvage;

import io.ringkv.shard.Position;
import io.ringkv.store.engine.SnapshotFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The log and the snapshots of a closed replica, as far as the repair of its store needs them. */
public interface ReplicaLog {
    /** The snapshots, newest first. They are not verified. */
    List<SnapshotFile> snapshots() throws IOException;

    /** Moves a durable snapshot into place, and replaces any of the same position. */
    void publish(Path snapshot, Position position) throws IOException;

    /** Quarantines a snapshot, so that it is not loaded again. */
    void setAside(SnapshotFile snapshot) throws IOException;

    /** The index of the first entry; -1 if there is none. */
    long firstIndex() throws IOException;

    /** The last complete entry; {@link Position#NONE} if there is none. */
    Position last() throws IOException;

    /** Whether replaying can start from a state at exactly this position. */
    boolean continuesFrom(Position position);

    /** Whether the log alone can rebuild the state up to this index. */
    default boolean holdsAllUpTo(long index) throws IOException {
        return firstIndex() == 0 && last().index() >= index;
    }

    boolean isDamaged() throws IOException;

    boolean changesVotersAfter(long index) throws IOException;
}

package io.ringkv.server.raft;

import io.ringkv.raft.LogPosition;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.GroupLog;
import io.ringkv.raft.storage.TornTail;
import io.ringkv.shard.Position;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.salvage.ReplicaLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A {@link ReplicaLog} in the directory of a Ratis group. */
final class RatisLog implements ReplicaLog {
    private final GroupDirectory group;
    private final SnapshotDirectory directory;

    RatisLog(GroupDirectory group, SnapshotDirectory directory) {
        this.group = group;
        this.directory = directory;
    }

    @Override
    public List<SnapshotFile> snapshots() throws IOException {
        List<SnapshotFile> files = new ArrayList<>();
        for (SnapshotDirectory.Snapshot snapshot : directory.newestFirst()) {
            files.add(Positions.fileOf(snapshot));
        }
        return files;
    }

    @Override
    public void publish(Path snapshot, Position position) throws IOException {
        directory.publish(snapshot, Positions.toLog(position));
    }

    @Override
    public void setAside(SnapshotFile snapshot) throws IOException {
        directory.setAside(new SnapshotDirectory.Snapshot(snapshot.path(), Positions.toLog(snapshot.position())));
    }

    @Override
    public long firstIndex() throws IOException {
        return group.firstIndex();
    }

    @Override
    public Position last() throws IOException {
        LogPosition last = TornTail.lastWhole(group);
        return last == null ? Position.NONE : Positions.toShard(last);
    }

    @Override
    public boolean continuesFrom(Position position) {
        try {
            LogPosition wanted = Positions.toLog(position);
            int age = directory.newestFirst().stream()
                    .map(SnapshotDirectory.Snapshot::position)
                    .toList()
                    .indexOf(wanted);
            // The log may have been purged beyond a snapshot that is kept only for the peers.
            return age == 0 || (age > 0 && group.firstIndex() == wanted.index() + 1) || group.contains(wanted);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public boolean isDamaged() throws IOException {
        return new GroupLog(group).damage() != null;
    }

    @Override
    public boolean changesVotersAfter(long index) throws IOException {
        return group.changesVotersAfter(index);
    }
}

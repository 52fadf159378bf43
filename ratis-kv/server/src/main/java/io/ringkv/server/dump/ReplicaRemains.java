package io.ringkv.server.dump;

import io.ringkv.raft.LogPosition;
import io.ringkv.raft.snapshot.SnapshotDirectory.Snapshot;
import io.ringkv.raft.storage.ReadOnlyGroup;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.server.raft.ReplicaRecovery;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/** The files of a replica that can no longer be opened. They are only read. */
public final class ReplicaRemains {
    private final Path directory;
    private final Path store;

    /**
     * @param directory has its log and its snapshots
     * @param store its store directory, which in the quarantine is the same
     */
    public ReplicaRemains(Path directory, Path store) {
        this.directory = directory;
        this.store = store;
    }

    Path directory() {
        return directory;
    }

    /** Where its manifests may be: that of its store, and of a store that was found damaged or did not fit the log. */
    List<Path> manifests() {
        Path engine = OpenedReplica.engineDirectory(store);
        return List.of(
                TableFiles.manifestIn(TableFiles.damagedOf(engine)),
                TableFiles.manifestIn(engine),
                TableFiles.manifestIn(TableFiles.refusedOf(engine)));
    }

    /**
     * The last entry that a {@linkplain #recover recovery} reaches if the snapshots and tables are intact. It does not
     * read those.
     */
    public LogPosition end() throws IOException {
        ReadOnlyGroup files = new ReadOnlyGroup(directory);
        LogPosition[] end = {
            files.snapshots().stream().map(Snapshot::position).findFirst().orElse(LogPosition.NONE)
        };
        for (Path manifest : manifests()) {
            try {
                Position stored = StoredTables.read(manifest).stored().header().position();
                end[0] = stored.index() > end[0].index() ? new LogPosition(stored.term(), stored.index()) : end[0];
            } catch (IOException unusable) {
                // Most replicas have only one of them.
            }
        }
        try {
            files.replay(end[0].index(), (position, proposed) -> end[0] = position);
        } catch (IOException damaged) {
            // The recovery also ends at the damage.
        }
        return end[0];
    }

    /**
     * Like {@link ReplicaRecovery#run}, from the latest state that the files have.
     *
     * @param scratch an unused directory, in which the snapshot is written
     * @param onLoss given what is lost besides the entries after the {@link #end}, if anything is
     */
    public ReplicaRecovery.Recovered recover(
            ShardEngines engines, Path scratch, Function<ShardMeta, byte[]> mark, Consumer<List<String>> onLoss)
            throws IOException {
        try (ReplicaReplay replay = new ReplicaReplay(directory, manifests(), engines, scratch, shard -> true)) {
            DumpedReplica read = replay.run(directory);
            ShardEngine engine = replay.engine();
            if (read == null || engine == null) {
                throw new IOException("no state can be read from " + directory);
            }
            ReplicaRecovery.Recovered recovered = ReplicaRecovery.finish(engine, mark, OpenedReplica.outbox(scratch));
            List<String> lost = new ArrayList<>(replay.lostRecords());
            if (read.index() < end().index()) {
                lost.add("writes after log entry " + read.index());
            }
            if (!lost.isEmpty()) {
                onLoss.accept(lost);
            }
            return recovered;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }
}

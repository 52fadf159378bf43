package io.ringkv.server.raft;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ShardId;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.GroupLog;
import io.ringkv.raft.storage.TornTail;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.salvage.DataLossTracker;
import io.ringkv.store.salvage.RepairPeers;
import io.ringkv.store.salvage.ReplicaRepair;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.snapshot.SnapshotCorruptException;
import io.ringkv.store.storage.table.DiskError;
import io.ringkv.store.storage.table.SnapshotKind;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica restored from disk before Ratis opens its group: an engine at a position from which the log can be
 * replayed.
 *
 * <p>The engine's store is reused only if its manifest is at a position that the log or a snapshot holds exactly.
 * Otherwise the latest valid snapshot is loaded, and Ratis replays the log from there (Ratis: {@code ServerState}, the
 * updater begins after {@code getLatestSnapshot}).
 *
 * <p>{@link #open} can be slow because it loads a snapshot, so call it on a control thread.
 */
public final class OpenedReplica {
    private static final Logger LOG = LoggerFactory.getLogger(OpenedReplica.class);

    /**
     * The identity and directories of the replica to open.
     *
     * @param shard number of the shard
     * @param incarnation the shard's incarnation
     * @param log the group's directory
     * @param store where the engine keeps its files
     * @param committedFloor index up to which this replica is known to have held committed entries; -1 = none known
     */
    public record Place(ShardId shard, int incarnation, GroupDirectory log, Path store, long committedFloor) {
        /** Where the engine writes its snapshots before they are handed to Ratis. */
        Path outbox() {
            return OpenedReplica.outbox(store);
        }

        /** Exists if the store may hold entries that were never committed; see {@link ReplicaRecovery}. */
        Path recoveryMarker() {
            return OpenedReplica.recoveryMarker(store);
        }

        /** Exists from the discovery of damage in the store until the replica has an intact one again. */
        Path damagedStore() {
            return TableFiles.damagedOf(engineDirectory());
        }

        /** Where the engine keeps its store. */
        Path engineDirectory() {
            return OpenedReplica.engineDirectory(store);
        }
    }

    /** Where the engine keeps its store, within the replica's store directory. */
    public static Path engineDirectory(Path store) {
        return store.resolve("engine");
    }

    /** Where unfinished files are written, within the replica's store directory. Opening the replica empties it. */
    public static Path outbox(Path store) {
        return store.resolve("snapshots");
    }

    /** The file that exists while a replica's store may hold entries that were never committed. */
    public static Path recoveryMarker(Path store) {
        return store.resolve("uncommitted");
    }

    private final Place place;
    private final ShardEngines engines;
    private final ShardEngine engine;
    private final SnapshotDirectory snapshots;

    private OpenedReplica(Place place, ShardEngines engines, ShardEngine engine, SnapshotDirectory snapshots) {
        this.place = place;
        this.engines = engines;
        this.engine = engine;
        this.snapshots = snapshots;
    }

    /**
     * Opens a replica.
     *
     * @throws LostReplicaException if the replica cannot resume from its files
     * @throws UnrepairedStoreException if its store is damaged, and neither its own files nor its peers can replace
     *     that
     * @throws IOException if the disk fails; trying again may help
     */
    public static OpenedReplica open(Place place, ShardEngines engines, RepairPeers peers)
            throws IOException, LostReplicaException {
        return open(place, engines, peers, null);
    }

    /** @param loss null, unless a forced recovery may give up the unreadable ranges */
    static OpenedReplica open(Place place, ShardEngines engines, RepairPeers peers, @Nullable DataLossTracker loss)
            throws IOException, LostReplicaException {
        SnapshotDirectory snapshots = SnapshotDirectory.of(place.log().path());
        snapshots.recover();
        LogPosition last = TornTail.lastWhole(place.log());
        // Snapshots that were never handed to Ratis can be deleted: nothing depends on their position.
        DurableFiles.deleteTree(place.outbox());
        DurableFiles.createDirectories(place.outbox());
        DurableFiles.createDirectories(place.engineDirectory());
        boolean hasSnapshots = !snapshots.newestFirst().isEmpty();
        if (TableFiles.exists(place.recoveryMarker())) {
            DurableFiles.delete(TableFiles.manifestIn(place.engineDirectory()));
            DurableFiles.delete(place.recoveryMarker());
        }
        ShardEngine engine = openEngine(place, engines, snapshots);
        try {
            if ((engine.applied().index() < 0 && TableFiles.exists(place.damagedStore()))
                    || !loadsTables(place, engines, engine, snapshots)) {
                engine.close();
                new TableFiles(place.engineDirectory(), engines.stores(), ReadCache.OFF).setAside();
                ReplicaRepair.Target target = new ReplicaRepair.Target(
                        place.shard(),
                        place.incarnation(),
                        place.engineDirectory(),
                        place.outbox(),
                        place.recoveryMarker());
                new ReplicaRepair(target, new RatisLog(place.log(), snapshots), engines, peers, loss).run();
                engine = openEngine(place, engines, snapshots);
            }
            long snapshotIndex = restoreState(place, engines, engine, snapshots);
            if (hasSnapshots && snapshotIndex < 0) {
                // All snapshots were corrupt, and the engine is waiting for another. The log may still start at index
                // 0.
                engine.close();
                engine = openEngine(place, engines, snapshots);
            }
            String gap = gap(place, snapshotIndex, last);
            if (gap != null) {
                throw new LostReplicaException(gap);
            }
            if (Files.notExists(place.recoveryMarker())) {
                DurableFiles.deleteTree(place.damagedStore());
                DurableFiles.deleteTree(TableFiles.refusedOf(place.engineDirectory()));
            }
            new GroupLog(place.log()).removeBefore(snapshotIndex, last);
            SnapshotDirectory.Snapshot latest = snapshots.latest();
            if (latest != null && SnapshotKind.of(latest.file()) == SnapshotKind.LINKED) {
                new GroupLog(place.log()).trimTo(snapshots.thinOutBelow(snapshotIndex));
            }
            return new OpenedReplica(place, engines, engine, snapshots);
        } catch (IOException | LostReplicaException | RuntimeException e) {
            engine.close();
            throw e;
        }
    }

    /**
     * Loads the newest snapshot if it has tables and the engine is behind it. Returns false if that snapshot needs a
     * repair.
     */
    private static boolean loadsTables(
            Place place, ShardEngines engines, ShardEngine engine, SnapshotDirectory snapshots) throws IOException {
        SnapshotDirectory.Snapshot newest =
                snapshots.newestFirst().stream().findFirst().orElse(null);
        try {
            return newest == null
                    || engine.applied().index() >= newest.position().index()
                    || !StoredTables.hasTables(newest.file())
                    || loads(place, engines, engine, newest);
        } catch (UnreadableSnapshotException e) {
            DiskError.requireDamage(e);
            return false;
        }
    }

    private static ShardEngine openEngine(Place place, ShardEngines engines, SnapshotDirectory snapshots)
            throws IOException {
        return engines.open(
                place.shard(),
                place.incarnation(),
                place.engineDirectory(),
                new RatisLog(place.log(), snapshots)::continuesFrom);
    }

    /** Returns the index of the snapshot that Ratis is to begin after, -1 when there is none. */
    private static long restoreState(Place place, ShardEngines engines, ShardEngine engine, SnapshotDirectory snapshots)
            throws IOException {
        Map<SnapshotDirectory.Snapshot, IOException> unreadable = new LinkedHashMap<>();
        for (SnapshotDirectory.Snapshot snapshot : snapshots.newestFirst()) {
            boolean isGood;
            try {
                isGood = engine.applied().index() >= snapshot.position().index()
                        || loads(place, engines, engine, snapshot);
            } catch (UnreadableSnapshotException e) {
                unreadable.put(snapshot, e);
                continue;
            }
            if (isGood) {
                for (SnapshotDirectory.Snapshot worse : unreadable.keySet()) {
                    // Another snapshot was readable, so the fault lies with this file and not with the disk.
                    snapshots.setAside(worse);
                }
                snapshots.use(snapshot);
                LOG.info(
                        "event=replica-state-restored shard={} incarnation={} position={} snapshot={}",
                        place.shard(),
                        place.incarnation(),
                        engine.applied(),
                        snapshot.position());
                return snapshot.position().index();
            }
            snapshots.setAside(snapshot);
        }
        if (!unreadable.isEmpty()
                && !new RatisLog(place.log(), snapshots)
                        .holdsAllUpTo(
                                unreadable.keySet().iterator().next().position().index())) {
            throw unreadable.values().iterator().next();
        }
        snapshots.use(null);
        return -1;
    }

    /** A snapshot cannot be read, possibly temporarily: too many files are open, or the disk is failing. */
    private static final class UnreadableSnapshotException extends IOException {
        private static final long serialVersionUID = 1;

        UnreadableSnapshotException(SnapshotDirectory.Snapshot snapshot, IOException cause) {
            super("snapshot " + snapshot.file().getFileName() + " cannot be read: " + cause.getMessage(), cause);
        }
    }

    /**
     * Loads a snapshot.
     *
     * @return false if it is corrupt
     * @throws UnreadableSnapshotException if it cannot be verified now
     * @throws IOException if it is valid but could not be loaded, so the store or its disk is at fault
     */
    private static boolean loads(
            Place place, ShardEngines engines, ShardEngine engine, SnapshotDirectory.Snapshot snapshot)
            throws IOException {
        try {
            if (engine.applied().index() < 0) {
                engine.load(Positions.fileOf(snapshot));
            } else {
                // Loading deletes the present store.
                engines.verify(place.shard(), place.incarnation(), Positions.fileOf(snapshot));
                engine.loadVerified(Positions.fileOf(snapshot));
            }
            return true;
        } catch (EngineFailedException | IOException e) {
            try {
                engines.verify(place.shard(), place.incarnation(), Positions.fileOf(snapshot));
            } catch (SnapshotCorruptException damaged) {
                LOG.error(
                        "event=snapshot-damaged shard={} file={}",
                        place.shard(),
                        snapshot.file().getFileName(),
                        damaged);
                return false;
            } catch (IOException unreadable) {
                throw new UnreadableSnapshotException(snapshot, unreadable);
            }
            throw new IOException("a valid snapshot cannot be loaded: " + e.getMessage(), e);
        }
    }

    /** Why the log cannot be continued from the snapshot; null when it can. */
    private static @Nullable String gap(Place place, long snapshotIndex, @Nullable LogPosition last)
            throws IOException {
        long first = place.log().firstIndex();
        if (first >= 0 && snapshotIndex + 1 < first) {
            return "the log begins at " + first + ", but the latest valid snapshot ends at " + snapshotIndex;
        }
        if (last != null && place.log().term() < last.term()) {
            return "its term and vote file has term " + place.log().term() + ", but its log has entries of term "
                    + last.term();
        }
        long end = Math.max(snapshotIndex, last == null ? -1 : last.index());
        if (end < place.committedFloor()) {
            return "log and snapshots end at " + end + ", but entries up to " + place.committedFloor()
                    + " were known to be committed";
        }
        long acknowledged = place.log().acknowledgedEnd();
        if (end < acknowledged) {
            return "log and snapshots end at " + end + ", but entries up to " + acknowledged + " were acknowledged";
        }
        return null;
    }

    /** The engine, at a position from which the log continues. */
    public ShardEngine engine() {
        return engine;
    }

    SnapshotDirectory snapshots() {
        return snapshots;
    }

    Path outbox() {
        return place.outbox();
    }

    EngineSettings settings() {
        return engines.settings();
    }

    void verify(SnapshotDirectory.Snapshot snapshot) throws IOException {
        engines.verify(place.shard(), place.incarnation(), Positions.fileOf(snapshot));
    }
}

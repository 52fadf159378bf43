package io.ringkv.server.raft;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.SnapshotParts;
import io.ringkv.raft.storage.TornTail;
import io.ringkv.server.engine.ShardEngines;
import io.ringkv.server.shard.Position;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.snapshot.SnapshotCorruptException;
import io.ringkv.server.storage.table.KeyRange;
import io.ringkv.server.storage.table.RecordPage;
import io.ringkv.server.storage.table.StoreRepair;
import io.ringkv.server.storage.table.StoredTables;
import io.ringkv.server.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how a closed replica whose store was found damaged gets an intact one. The first of these that works is taken:
 *
 * <ol>
 *   <li>a snapshot that is a copy, and the log;
 *   <li>the damaged store, with the unreadable key ranges from its peers;
 *   <li>a linked snapshot that is intact, and the log;
 *   <li>a full copy from the leader, for which the replica is given up as lost.
 * </ol>
 *
 * <p>Invariant: the replica is given up only while another one leads the shard. Otherwise it keeps all its files, because it may be the
 * last one that has some records, and the repair is tried again later.
 *
 * @param onLoss null, unless a forced recovery may give up the unreadable ranges; it is then told which these are
 */
record ReplicaRepair(
        OpenedReplica.Place place,
        ShardEngines engines,
        RepairPeers peers,
        @Nullable Consumer<String> onLoss) {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRepair.class);
    private static final int NAMED_HOLES_MAX = 4;

    /** Writes a store into the empty engine directory, or leaves that to the snapshots and the log. */
    void run(SnapshotDirectory snapshots, Predicate<Position> known) throws IOException {
        List<SnapshotDirectory.Snapshot> all = snapshots.newestFirst();
        StoredTables damaged = readDamaged();
        boolean isLinked = !all.isEmpty() && SnapshotParts.exist(all.get(0).file());
        if (damaged == null || all.isEmpty() || (!isLinked && isIntact(all))) {
            return;
        }
        Position position = damaged.stored().header().position();
        if (position.index() < all.get(0).position().index() || !known.test(position)) {
            return;
        }
        TableFiles target = new TableFiles(place.engineDirectory(), engines.stores(), ReadCache.OFF);
        try (StoreRepair repair = new StoreRepair(damaged, target)) {
            RepairPeers.Offer offer = repair.isDamaged() ? peers.ask() : RepairPeers.NONE.ask();
            if (isRepaired(repair, offer.sources())) {
                if (isLinked) {
                    // The snapshot may share the damaged table.
                    Path snapshot = place.outbox().resolve("repaired");
                    repair.writeSnapshot(snapshot);
                    snapshots.publish(snapshot, ShardStateMachine.toLog(position));
                }
                repair.writeManifest();
                LOG.warn("event=store-repaired shard={} ranges=[{}]", place.shard(), describe(repair.holes()));
            } else if (isIntact(all)) {
                return;
            } else if (onLoss != null || !offer.hasLeader()) {
                giveUpHolesOrWait(repair, offer.sources(), ShardStateMachine.toLog(position));
            } else {
                // Opening would try a snapshot with a bad sector again and again, although the leader can replace it.
                for (SnapshotDirectory.Snapshot snapshot : all) {
                    snapshots.setAside(snapshot);
                }
            }
        } catch (StoreException e) {
            throw new IOException("the store cannot be repaired: " + e.getMessage(), e);
        }
    }

    private @Nullable StoredTables readDamaged() throws IOException {
        try {
            return StoredTables.read(TableFiles.manifestIn(place.damagedStore()));
        } catch (SnapshotCorruptException | NoSuchFileException e) {
            return null;
        }
    }

    /** Each attempt prefers another source, and takes what that cannot read from the following ones. */
    private boolean isRepaired(StoreRepair repair, List<StoreRepair.Source> sources) throws IOException {
        for (int first = 0; first < Math.max(1, sources.size()); first++) {
            int preferred = first;
            try {
                if (repair.tryRepair(range -> read(range, sources, preferred))) {
                    return true;
                }
            } catch (NoSourceException e) {
                return false;
            }
        }
        return false;
    }

    private RecordPage read(KeyRange range, List<StoreRepair.Source> sources, int preferred) throws NoSourceException {
        for (int tried = 0; tried < sources.size(); tried++) {
            try {
                return sources.get((preferred + tried) % sources.size()).read(range);
            } catch (IOException e) {
                LOG.info("event=repair-source-failed shard={} cause=\"{}\"", place.shard(), e.getMessage());
            }
        }
        throw new NoSourceException();
    }

    private static final class NoSourceException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private boolean isIntact(List<SnapshotDirectory.Snapshot> snapshots) throws IOException {
        for (SnapshotDirectory.Snapshot snapshot : snapshots) {
            try {
                engines.verify(place.shard(), place.incarnation(), OpenedReplica.fileOf(snapshot));
                return true;
            } catch (IOException e) {
                if (Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                LOG.info("event=snapshot-shares-damage shard={} file={}", place.shard(), snapshot.file());
            }
        }
        return false;
    }

    private void giveUpHolesOrWait(StoreRepair repair, List<StoreRepair.Source> sources, LogPosition position)
            throws IOException {
        if (onLoss == null) {
            throw new UnrepairedStoreException(
                    "its store is damaged, and no other replica can supply the keys " + describe(repair.holes()),
                    Objects.requireNonNullElse(TornTail.lastWhole(place.log()), position));
        }
        repair.acceptLoss(range -> read(range, sources, 0));
        // If the recovery does not finish, the replica must not go on with this store.
        DurableFiles.replace(place.recoveryMarker(), new byte[0]);
        repair.writeManifest();
        onLoss.accept("a forced recovery gave up the damaged keys " + describe(repair.holes()));
    }

    private static String describe(List<KeyRange> holes) {
        return holes.stream().limit(NAMED_HOLES_MAX).map(KeyRange::describe).collect(Collectors.joining(", "))
                + (holes.size() > NAMED_HOLES_MAX ? ", and " + (holes.size() - NAMED_HOLES_MAX) + " more ranges" : "");
    }
}

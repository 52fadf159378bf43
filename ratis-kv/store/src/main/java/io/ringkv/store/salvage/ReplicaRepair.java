package io.ringkv.store.salvage;

import com.google.common.collect.Comparators;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ShardId;
import io.ringkv.shard.Position;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.repair.RepairSource;
import io.ringkv.store.storage.repair.StoreRepair;
import io.ringkv.store.storage.snapshot.SnapshotCorruptException;
import io.ringkv.store.storage.table.DiskError;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.RepairKind;
import io.ringkv.store.storage.table.SnapshotKind;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a closed replica whose store was found damaged an intact one. Unless an intact spare and the log suffice, it
 * runs one loop: for each <em>base</em> (a snapshot, or the damaged store) and each position (the base's own, then the
 * peers'), it fills the unreadable key ranges from the peers and compares the digest. An instance serves one attempt.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The bases are only read. A result replaces a snapshot only after all its records had the digest of its
 *       position's manifest.
 *   <li>The replica is given up only while another one leads the shard. Otherwise it keeps all its files, because it
 *       may be the last one that has some records, and the repair is tried again later.
 * </ul>
 */
public final class ReplicaRepair {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRepair.class);
    private static final int NAMED_HOLES_MAX = 4;

    /**
     * The replica to repair.
     *
     * @param store the empty directory for the new store, beside the {@linkplain TableFiles#damagedOf damaged one}
     * @param outbox a directory for temporary files
     * @param lossMarker a file that is created before records are given up, so that the replica does not go on with
     *     such a store
     */
    public record Target(ShardId shard, int incarnation, Path store, Path outbox, Path lossMarker) {}

    /** A base that could not be repaired: the ranges that no copy had, and by how many bytes it missed its manifest. */
    private record Miss(StoredTables base, List<KeyRange> unknown, long bytes) {}

    private final Target target;
    private final ReplicaLog log;
    private final ShardEngines engines;
    private final RepairPeers peers;
    private final @Nullable DataLossTracker loss;
    private final List<Miss> misses = new ArrayList<>();
    private RepairPeers.@Nullable Offer offer;

    /** Why a file could not be read that may be intact. */
    private @Nullable IOException readError;

    /** @param loss null, unless a forced recovery may give up the unreadable ranges */
    public ReplicaRepair(
            Target target, ReplicaLog log, ShardEngines engines, RepairPeers peers, @Nullable DataLossTracker loss) {
        this.target = target;
        this.log = log;
        this.engines = engines;
        this.peers = peers;
        this.loss = loss;
    }

    /**
     * Writes a store into the target, or leaves it empty, so that opening loads a snapshot or finds the replica lost.
     */
    public void run() throws IOException {
        try {
            RepairKind kind = repair(log.snapshots());
            if (kind != null) {
                engines.counters().countRepair(kind);
            }
        } catch (StoreException e) {
            throw new IOException("the store cannot be repaired: " + e.getMessage(), e);
        } finally {
            if (offer != null) {
                offer.release().run();
            }
        }
    }

    private @Nullable RepairKind repair(List<SnapshotFile> snapshots) throws IOException {
        if (snapshots.isEmpty()
                ? log.firstIndex() <= 0
                : isIndependent(snapshots.get(0).path()) && isIntact(snapshots)) {
            return RepairKind.SNAPSHOT;
        }
        RepairKind kind = tryBases(newestBases(snapshots));
        if (kind != null) {
            return kind;
        } else if (isIntact(snapshots)
                || log.holdsAllUpTo(
                        snapshots.isEmpty() ? 0 : snapshots.get(0).position().index())) {
            return RepairKind.SNAPSHOT;
        }
        // Of bases that miss equally much, a salvage takes the one that was tried last.
        Miss best = misses.stream()
                .reduce((earlier, later) -> later.bytes() <= earlier.bytes() ? later : earlier)
                .orElse(null);
        kind = tryBases(otherBases(snapshots));
        return kind != null ? kind : giveUpOrWait(snapshots, best);
    }

    /** Whether a snapshot is known to share no file with the store. */
    private static boolean isIndependent(Path snapshot) throws IOException {
        return !StoredTables.hasTables(snapshot) || SnapshotKind.of(snapshot) == SnapshotKind.SPARE;
    }

    /** The newest snapshot and the damaged store. */
    private List<StoredTables> newestBases(List<SnapshotFile> snapshots) throws IOException {
        List<StoredTables> bases = new ArrayList<>();
        if (!snapshots.isEmpty() && StoredTables.hasTables(snapshots.get(0).path())) {
            read(snapshots.get(0).path()).ifPresent(bases::add);
        }
        read(TableFiles.manifestIn(TableFiles.damagedOf(target.store()))).ifPresent(bases::add);
        if (bases.size() > 1 && log.isDamaged()) {
            // The store may have the only copy of the entries after the snapshot.
            Collections.reverse(bases);
        }
        return bases;
    }

    /**
     * The older spare, and the snapshots without a readable manifest, each with the manifest that a peer has at its
     * position.
     */
    private List<StoredTables> otherBases(List<SnapshotFile> snapshots) throws IOException {
        List<StoredTables> bases = new ArrayList<>();
        for (SnapshotFile snapshot : snapshots) {
            SnapshotKind kind = SnapshotKind.of(snapshot.path());
            if (kind == SnapshotKind.SPARE && !snapshot.equals(snapshots.get(0))) {
                read(snapshot.path()).ifPresent(bases::add);
            } else if (kind == SnapshotKind.OTHER) {
                StoredTables fetched = fetchManifest(offer().sources().stream()
                        .filter(copy -> copy.index() == snapshot.position().index())
                        .toList());
                if (fetched != null) {
                    bases.add(new StoredTables(snapshot.path(), fetched.stored(), fetched.manifest()));
                }
            }
        }
        return bases;
    }

    /** Returns null if no base could be repaired. */
    private @Nullable RepairKind tryBases(List<StoredTables> bases) throws IOException {
        for (StoredTables base : bases) {
            if (!isOfThisReplica(base.stored())
                    || !log.continuesFrom(base.stored().header().position())) {
                continue;
            }
            try (StoreRepair repair = new StoreRepair(base, newStore())) {
                boolean hasHoles = !repair.holes().isEmpty();
                if (hasHoles) {
                    // Ask the peers again: they close copies that are idle for ten minutes, and reading a large base
                    // may take longer.
                    offer = null;
                }
                if (repair.tryRepair(hasHoles ? offer().sources() : List.of())) {
                    return install(repair, hasHoles ? RepairKind.RANGES : RepairKind.SNAPSHOT);
                }
                long missingBytes = repair.missingBytes();
                if (movesToAPeer(repair, base.stored())) {
                    return install(repair, RepairKind.PEER_POSITION);
                }
                misses.add(new Miss(base, repair.unknown(), missingBytes));
            }
        }
        return null;
    }

    private TableFiles newStore() throws IOException {
        return new TableFiles(target.store(), engines.stores(), ReadCache.OFF);
    }

    private RepairPeers.Offer offer() throws IOException {
        if (offer == null) {
            offer = peers.ask();
        }
        return offer;
    }

    private Optional<StoredTables> read(Path manifest) throws IOException {
        try {
            return TableFiles.exists(manifest) ? Optional.of(StoredTables.read(manifest)) : Optional.empty();
        } catch (IOException e) {
            noteDamage(e);
            return Optional.empty();
        }
    }

    /** Throws the failure unless it means that a file is damaged. */
    private void noteDamage(IOException failure) throws IOException {
        DiskError.requireDamage(failure);
        LOG.info("event=repair-file-unusable shard={} cause=\"{}\"", target.shard(), failure.getMessage());
        readError = DiskError.of(failure) == DiskError.DEVICE ? failure : readError;
    }

    private boolean isOfThisReplica(StoredState state) {
        return state.header().shard() == target.shard().value()
                && state.header().incarnation() == target.incarnation();
    }

    /**
     * Tries the positions of the peers' copies, from the newest. They hold only committed entries, so this is like
     * receiving a snapshot. The log must have the position or end before it. The voters must be the same, because Raft
     * would miss a change in the entries that are skipped.
     */
    private boolean movesToAPeer(StoreRepair repair, StoredState own) throws IOException {
        NavigableMap<Long, List<RepairSource>> byIndex =
                new TreeMap<>(offer().sources().stream().collect(Collectors.groupingBy(RepairSource::index)));
        long end = logEnd(own).index();
        for (List<RepairSource> copies :
                byIndex.tailMap(0L, true).descendingMap().values()) {
            StoredTables fetched = fetchManifest(copies);
            StoredState other = fetched == null ? null : fetched.stored();
            if (other != null
                    && isOfThisReplica(other)
                    && Arrays.equals(other.configuration(), own.configuration())
                    && (other.header().position().index() > end
                            ? hasConfigurationOf(own)
                            : log.continuesFrom(other.header().position()))
                    && repair.tryMoveTo(other, copies)) {
                return true;
            }
        }
        return false;
    }

    /** A move beyond the log deletes it, and Raft would keep any later voters that it has noted from there. */
    private boolean hasConfigurationOf(StoredState own) throws IOException {
        return !log.isDamaged()
                && !log.changesVotersAfter(own.header().position().index());
    }

    private Position logEnd(StoredState own) throws IOException {
        return Comparators.max(log.last(), own.header().position());
    }

    /** The manifest of the first copy that answers; null if none does. Its file no longer exists. */
    private @Nullable StoredTables fetchManifest(List<RepairSource> copies) throws IOException {
        Path file = target.outbox().resolve("peer-manifest");
        for (RepairSource copy : copies) {
            boolean hasAnswered = false;
            try {
                byte[] manifest = copy.manifest();
                hasAnswered = true;
                return new StoredTables(
                        file, new StoredState(Files.write(file, manifest), (key, record) -> {}), manifest);
            } catch (IOException e) {
                if (hasAnswered && !(e instanceof SnapshotCorruptException)) {
                    // This server's disk is at fault, and the replica must not be given up for that.
                    throw e;
                }
                LOG.info("event=repair-source-failed shard={} cause=\"{}\"", target.shard(), e.getMessage());
            } finally {
                Files.deleteIfExists(file);
            }
        }
        return null;
    }

    /** The result becomes the newest snapshot too, because the present ones may be damaged. */
    private RepairKind install(StoreRepair repair, RepairKind kind) throws IOException {
        Path file = target.outbox().resolve("repaired");
        repair.writeSnapshot(file);
        log.publish(file, repair.position());
        for (SnapshotFile snapshot : log.snapshots()) {
            if (snapshot.position().index() > repair.position().index()) {
                log.setAside(snapshot);
            }
        }
        repair.writeManifest();
        LOG.warn(
                "event=store-repaired shard={} position={} ranges=[{}] kind={}",
                target.shard(),
                repair.position(),
                describe(repair.holes()),
                kind.label());
        return kind;
    }

    /** Whether the newest snapshot that is intact has the log that follows it. */
    private boolean isIntact(List<SnapshotFile> snapshots) throws IOException {
        for (SnapshotFile snapshot : snapshots) {
            try {
                engines.verify(target.shard(), target.incarnation(), snapshot);
                long first = log.firstIndex();
                return first < 0
                        ? snapshot.equals(snapshots.get(0))
                        : first <= snapshot.position().index() + 1;
            } catch (IOException e) {
                noteDamage(e);
            }
        }
        return false;
    }

    /** Returns null if the replica has nothing that is worth waiting with. */
    private @Nullable RepairKind giveUpOrWait(List<SnapshotFile> snapshots, @Nullable Miss best) throws IOException {
        if (loss == null && offer().hasLeader()) {
            // Opening would try a snapshot with a bad sector again and again, although the leader can replace it.
            for (SnapshotFile snapshot : snapshots) {
                log.setAside(snapshot);
            }
            return RepairKind.LEADER;
        } else if (best == null && readError != null) {
            throw readError;
        } else if (best == null) {
            return null;
        } else if (loss == null) {
            throw new UnrepairedStoreException(
                    "its store is damaged, and no other replica can supply the keys " + describe(best.unknown()),
                    logEnd(best.base().stored()));
        }
        DurableFiles.replace(target.lossMarker(), new byte[0]);
        StoreSalvage.run(best.base(), offer().sources(), newStore(), loss);
        return RepairKind.SALVAGE;
    }

    private static String describe(List<KeyRange> holes) {
        return holes.stream().limit(NAMED_HOLES_MAX).map(KeyRange::describe).collect(Collectors.joining(", "))
                + (holes.size() > NAMED_HOLES_MAX ? ", and " + (holes.size() - NAMED_HOLES_MAX) + " more ranges" : "");
    }
}

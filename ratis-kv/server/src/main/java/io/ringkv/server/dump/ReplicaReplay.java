package io.ringkv.server.dump;

import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.snapshot.SnapshotDirectory.Snapshot;
import io.ringkv.raft.storage.ReadOnlyGroup;
import io.ringkv.shard.Position;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.EntryHeader;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.salvage.DataLossTracker;
import io.ringkv.store.salvage.StoreSalvage;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.snapshot.SnapshotHeader;
import io.ringkv.store.storage.snapshot.SnapshotReader;
import io.ringkv.store.storage.table.StagedTables;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the state of one replica in a temporary store, from its newest valid snapshot and the log after it. If all
 * snapshots are damaged, it starts from the readable part of its tables, and names the key ranges that are not. It also
 * starts from its tables if they are intact, and later than the point at which the log breaks off.
 *
 * <p>Invariant: the state is the one after some entry of the replica's log, and that is the last entry unless damage is
 * reported. Entries that the replica does not know to be committed are applied too, because a follower learns late that
 * a write was acknowledged.
 */
final class ReplicaReplay implements AutoCloseable {
    private final ReadOnlyGroup files;
    private final List<Path> manifests;
    private final ShardEngines engines;
    private final Path store;
    private final IntPredicate isWanted;
    private final List<String> problems = new ArrayList<>();
    private @Nullable ShardEngine engine;
    private int shard;
    private int incarnation;
    private long index = -1;
    private long failedAt = Long.MAX_VALUE;
    private int stores;
    private DataLossTracker loss = new DataLossTracker();

    /**
     * @param manifests those of the replica's own stores, which need not exist
     * @param isWanted a replica of any other shard is only identified
     */
    ReplicaReplay(Path directory, List<Path> manifests, ShardEngines engines, Path store, IntPredicate isWanted) {
        this.files = new ReadOnlyGroup(directory);
        this.manifests = manifests;
        this.engines = engines;
        this.store = store;
        this.isWanted = isWanted;
    }

    /**
     * Reads as much as is readable.
     *
     * @return null for a replica of a shard that is not wanted
     * @throws UncheckedIOException if the temporary store fails
     */
    @Nullable
    DumpedReplica run(Path name) {
        String damage = replayOrDescribe(this::replay);
        if (failedAt != Long.MAX_VALUE) {
            restartBeforeFailure();
        }
        if (!isSkipped() && loadsLaterStore()) {
            failedAt = Long.MAX_VALUE;
            problems.clear();
            damage = replayOrDescribe(this::replayAfterStore);
            if (failedAt != Long.MAX_VALUE) {
                long afterStore = failedAt;
                // It may meet an earlier entry that fails, which the store has passed.
                restartBeforeFailure();
                failedAt = afterStore;
                if (loadsLaterStore()) {
                    replayOrDescribe(this::replayAfterStore);
                }
            }
        }
        return isSkipped()
                ? null
                : new DumpedReplica(
                        name,
                        shard,
                        incarnation,
                        index,
                        engine == null ? 0 : engine.stats().keys(),
                        engine == null ? List.of() : engine.reader().summary().keyspacesIn(TokenRange.fullCircle()),
                        damage);
    }

    /** An engine that has failed serves no reads, so a second one stops before that entry. */
    private void restartBeforeFailure() {
        close();
        index = -1;
        replayOrDescribe(this::replay);
    }

    private @Nullable String replayAfterStore() throws IOException {
        return replayLog(!loss.report().isEmpty());
    }

    /** The state; null if there is none. */
    @Nullable
    ShardEngine engine() {
        return engine;
    }

    /** The {@linkplain DataLossTracker#report records} that the state lacks because tables are damaged. */
    List<String> lostRecords() {
        return loss.report();
    }

    private boolean isSkipped() {
        return shard != 0 && !isWanted.test(shard);
    }

    private interface Replay {
        /** Returns the damage that it has met; null if there is none. */
        @Nullable
        String run() throws IOException;
    }

    private @Nullable String replayOrDescribe(Replay replay) {
        try {
            return replay.run();
        } catch (IOException e) {
            problems.add("the log cannot be used after entry " + index + ": " + e.getMessage());
            return String.join("; ", problems);
        }
    }

    private @Nullable String replay() throws IOException {
        List<Snapshot> snapshots = files.snapshots();
        boolean isSalvaged = snapshots.stream().noneMatch(snapshot -> load(snapshot.file())) && salvage(snapshots);
        return replayLog(isSalvaged);
    }

    private @Nullable String replayLog(boolean isSalvaged) throws IOException {
        if (isSkipped()) {
            return null;
        }
        try {
            files.replay(index, this::apply);
        } finally {
            loss.report().forEach(lost -> problems.add("the " + lost + " may be missing or wrong"));
        }
        List<Snapshot> snapshots = files.snapshots();
        long known = Math.max(
                files.committedIndex(),
                snapshots.isEmpty() ? -1 : snapshots.get(0).position().index());
        if (index < known) {
            problems.add("snapshot and log end at entry " + index + ", but entries up to " + known + " were committed");
        }
        return index < known || isSalvaged ? String.join("; ", problems) : null;
    }

    /**
     * Loads what is readable of the newest tables: those of the store, or else those of a linked snapshot. Not if the
     * log alone has all.
     *
     * @return whether keys were lost
     */
    private boolean salvage(List<Snapshot> snapshots) throws IOException {
        if (snapshots.isEmpty() || files.startsAtZero()) {
            return false;
        }
        for (Path file : Stream.concat(manifests.stream(), snapshots.stream().map(Snapshot::file))
                .toList()) {
            StoredTables tables = tablesOf(file);
            if (tables != null && loads(tables, true)) {
                return !loss.report().isEmpty();
            }
        }
        return false;
    }

    /**
     * A copy of a running node may have a later store than log, or lack the snapshot. An earlier state is better than
     * one with holes.
     */
    private boolean loadsLaterStore() {
        boolean hasLoaded = false;
        for (Path file : manifests) {
            StoredTables tables = tablesOf(file);
            hasLoaded |= tables != null
                    && tables.stored().header().position().index() > index
                    && loads(tables, engine == null);
        }
        return hasLoaded;
    }

    private static @Nullable StoredTables tablesOf(Path manifest) {
        try {
            return StoredTables.read(manifest);
        } catch (IOException unusable) {
            return null;
        }
    }

    /**
     * Puts the tables in the place of the present state. Returns false if some are unreadable, and that is not
     * accepted.
     */
    private boolean loads(StoredTables tables, boolean acceptsLoss) {
        Path directory = store.resolve("salvaged-" + stores++);
        SnapshotHeader header = tables.stored().header();
        DataLossTracker tracker = new DataLossTracker();
        try {
            StoreSalvage.run(tables, List.of(), new TableFiles(directory, engines.stores(), ReadCache.OFF), tracker);
            if (!acceptsLoss && !tracker.report().isEmpty()) {
                return false;
            }
            close();
            shard = header.shard();
            incarnation = header.incarnation();
            loss = tracker;
            engine = engines.open(new ShardId(shard), incarnation, directory, position -> true);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        index = engine.applied().index();
        return true;
    }

    /** Returns false if the snapshot is unusable. */
    private boolean load(Path snapshot) {
        SnapshotFile file;
        try (SnapshotReader reader = SnapshotReader.open(snapshot)) {
            SnapshotHeader header = reader.header();
            shard = header.shard();
            incarnation = header.incarnation();
            if (isSkipped()) {
                return true;
            }
            file = new SnapshotFile(snapshot, header.position(), Files.size(snapshot));
            // Verified first, so that a failure of loading it is one of the temporary store.
            engines.verify(new ShardId(shard), incarnation, file);
        } catch (IOException e) {
            problems.add(String.valueOf(e.getMessage()));
            return false;
        }
        try {
            open().loadVerified(file);
        } catch (IOException | EngineFailedException e) {
            throw new UncheckedIOException(new IOException(e.getMessage(), e));
        }
        index = file.position().index();
        return true;
    }

    private void apply(LogPosition position, byte @Nullable [] entry) throws IOException {
        if (position.index() >= failedAt) {
            return;
        }
        try {
            if (entry != null && engine == null && !isSkipped()) {
                EntryHeader header = LogEntry.parse(entry).header();
                shard = header.shard();
                incarnation = header.incarnation();
            }
            if (entry != null && !isSkipped()) {
                loss.follow(entry, open().apply(new Position(position.term(), position.index()), entry));
            }
        } catch (EntryFormatException e) {
            throw new IOException(e.getMessage(), e);
        } catch (EngineFailedException e) {
            IOException cause = new IOException(e.getMessage(), e);
            if (open().isDamaged()) {
                throw new UncheckedIOException(cause);
            }
            failedAt = position.index();
            throw cause;
        }
        index = position.index();
    }

    private ShardEngine open() {
        if (engine == null) {
            try {
                Path directory = store.resolve(Integer.toString(stores++));
                engine = engines.open(new ShardId(shard), incarnation, directory, position -> false);
                // Right after a restore, the log still has the entry that installs these tables.
                Path staged =
                        StagedTables.beside(manifests.get(0).toAbsolutePath().resolveSibling(""));
                if (Files.exists(staged) && !Files.exists(StagedTables.beside(directory))) {
                    Files.createSymbolicLink(StagedTables.beside(directory), staged);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return engine;
    }

    /** Discards the temporary store. */
    @Override
    public void close() {
        if (engine != null) {
            engine.pause();
            engine.close();
            engine = null;
        }
    }
}

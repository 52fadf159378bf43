package io.ringkv.server.raft;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.storage.GroupLog;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.salvage.DataLossTracker;
import io.ringkv.store.salvage.RepairPeers;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds the first snapshot of a shard's new incarnation from one replica of the previous incarnation, whose group is
 * closed.
 *
 * <p>Invariant: every acknowledged write that reached this replica's log is in the snapshot. The whole log is therefore
 * applied, including entries that this replica does not know to be committed, since a follower learns of commits late.
 * Entries that were not committed had an unknown outcome, so applying them is also correct.
 *
 * <p>The files of the previous incarnation are only read, except for its store, which is a cache.
 */
public final class ReplicaRecovery {
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofMinutes(30);

    private ReplicaRecovery() {}

    /**
     * The result of a recovery.
     *
     * @param snapshot durable file
     * @param position its position: one above the last entry of the log
     */
    public record Recovered(Path snapshot, LogPosition position) {}

    /**
     * Builds the snapshot. Takes as long as opening the replica, applying its log and writing a snapshot do.
     *
     * @param former the replica of the previous incarnation
     * @param mark creates the entry that starts the new incarnation, given the recovered state
     * @param onLoss given the {@linkplain DataLossTracker#report report} if records were given up, because no replica
     *     has them
     * @throws LostReplicaException if the replica cannot resume from its files
     * @throws IOException if the log is damaged, the shard has no first entry, or the disk fails
     */
    public static Recovered run(
            OpenedReplica.Place former,
            ShardEngines engines,
            RepairPeers peers,
            Function<ShardMeta, byte[]> mark,
            Consumer<List<String>> onLoss)
            throws IOException, LostReplicaException {
        if (Files.notExists(former.recoveryMarker())) {
            // The store may have damage that no read has met yet. Its repair reads all of it.
            new TableFiles(former.engineDirectory(), engines.stores(), ReadCache.OFF).setAside();
        }
        DataLossTracker loss = new DataLossTracker();
        OpenedReplica opened = OpenedReplica.open(former, engines, peers, loss);
        ShardEngine engine = opened.engine();
        try {
            DurableFiles.replace(former.recoveryMarker(), new byte[0]);
            new GroupLog(former.log())
                    .replay(engine.applied().index(), (position, proposed) -> apply(engine, position, proposed, loss));
            Recovered recovered = finish(engine, mark, opened.outbox());
            List<String> lost = loss.report();
            if (!lost.isEmpty()) {
                onLoss.accept(lost);
            }
            return recovered;
        } finally {
            engine.pause();
            engine.close();
        }
    }

    /**
     * Applies the entry that starts the new incarnation to the recovered state, and writes the snapshot into a
     * directory.
     */
    public static Recovered finish(ShardEngine engine, Function<ShardMeta, byte[]> mark, Path directory)
            throws IOException {
        ShardMeta meta = engine.reader().meta();
        if (meta == null) {
            throw new IOException("the first entry of the shard is not in the log of this replica");
        }
        Position last = engine.applied();
        Position marked = new Position(last.term(), last.index() + 1);
        try {
            engine.apply(marked, mark.apply(meta));
            SnapshotFile written = awaitSnapshot(engine, directory);
            if (!written.position().equals(marked)) {
                throw new IOException("the snapshot holds " + written.position() + ", not " + marked);
            }
            return new Recovered(written.path(), Positions.toLog(marked));
        } catch (EngineFailedException e) {
            throw new IOException("the replica cannot apply its log: " + e.getMessage(), e);
        }
    }

    private static void apply(
            ShardEngine engine, LogPosition position, byte @Nullable [] proposed, DataLossTracker loss)
            throws IOException {
        try {
            if (proposed == null) {
                engine.advance(Positions.toShard(position));
            } else {
                loss.follow(proposed, engine.apply(Positions.toShard(position), proposed));
            }
        } catch (EngineFailedException e) {
            throw new IOException("the replica cannot apply its log: " + e.getMessage(), e);
        }
    }

    private static SnapshotFile awaitSnapshot(ShardEngine engine, Path directory)
            throws IOException, EngineFailedException {
        try {
            // A spare, because writing it verifies all records.
            return engine.snapshot(directory, true).get(SNAPSHOT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the recovery was interrupted");
        } catch (TimeoutException e) {
            throw new IOException("no snapshot was written within " + SNAPSHOT_TIMEOUT.toMinutes() + " min", e);
        } catch (ExecutionException | CancellationException e) {
            throw new IOException(
                    "the snapshot was not written: " + Objects.requireNonNullElse(engine.failure(), e.getMessage()), e);
        }
    }
}

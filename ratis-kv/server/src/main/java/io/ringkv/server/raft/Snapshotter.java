package io.ringkv.server.raft;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.division.RatisStateMachine.FinishedSnapshot;
import io.ringkv.raft.snapshot.LogStatus;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.SnapshotReason;
import io.ringkv.raft.snapshot.SnapshotRules;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.engine.StoreStatus;
import io.ringkv.store.storage.table.SnapshotKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes the snapshots of one shard replica: decides on each with the {@link ShardSnapshotPolicy}, agrees on its
 * position with the peers, has the engine write it, and deletes the older ones. Used under the lock of the state
 * machine, except for {@link #checkpointIndex}.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Snapshots are handed over in the order of their positions, and one that is not handed over leaves no file.
 *   <li>A snapshot is deleted only after a newer one is durable and in place.
 *   <li>Two spares are kept, which share no file with each other or with the store. Linked snapshots share most files,
 *       so an older one is kept only {@linkplain EarlierSnapshots for the peers}.
 * </ul>
 */
final class Snapshotter implements SnapshotRules {
    /** A snapshot that was found at the start may be damaged, or hold files that the store no longer uses. */
    private static final long STALE_AFTER_START_MILLIS = 30_000;

    private static final long STALE_MILLIS = 24 * 3_600_000;

    /** The other replicas of the shard. No method blocks. */
    interface Peers {
        /** The number of the shard's voters; 0 while it is not known. */
        int voters();

        /** See {@link RepairPeers#requestCheckpoint}. */
        void requestCheckpoint(long afterIndex);

        /** See {@link RepairPeers#haveSnapshot}. */
        CompletableFuture<Boolean> peersHaveSnapshot(long index);
    }

    private record Write(CompletableFuture<SnapshotFile> file, SnapshotKind kind) {}

    private final ShardEngine engine;
    private final SnapshotDirectory directory;
    private final Path outbox;
    private final ShardSnapshotPolicy policy;
    private final Peers peers;
    private final NanoClock clock;
    private final CheckpointAgreement checkpoints;
    private final EarlierSnapshots earlier;

    /** Asked after every round of applied entries. Guava's Android flavor does not implement the JDK's Supplier. */
    private final Supplier<Long> roomBytes;

    private @Nullable SnapshotKind latest;
    private long latestBytes;
    private Deadline stale;

    /** Since when a shard with few voters could have taken a spare, and whether it should now. */
    private long mayTakeSpareSinceNanos;

    private boolean prefersSpare;

    /** The snapshot that was due, and the one of the last checkpoint entry, which comes next. */
    private @Nullable Write current;

    private @Nullable Write atCheckpoint;
    private SnapshotKind handedOver = SnapshotKind.OTHER;

    Snapshotter(
            ShardEngine engine,
            SnapshotDirectory directory,
            Path outbox,
            ShardSnapshotPolicy policy,
            Peers peers,
            NanoClock clock) {
        this.engine = engine;
        this.directory = directory;
        this.outbox = outbox;
        this.policy = policy;
        this.peers = peers;
        this.clock = clock;
        this.checkpoints = new CheckpointAgreement(clock, peers::requestCheckpoint);
        this.earlier = new EarlierSnapshots(
                directory,
                index -> peers.voters() == 1 ? CompletableFuture.completedFuture(true) : peers.peersHaveSnapshot(index),
                directory::hasAmpleRoom,
                clock);
        this.roomBytes = Suppliers.memoizeWithExpiration(directory::roomBytes, 1, TimeUnit.SECONDS);
        this.stale = Deadline.afterMillis(clock, STALE_AFTER_START_MILLIS);
    }

    @Override
    public void startOver() {
        discard();
        SnapshotDirectory.Snapshot snapshot = directory.latest();
        SnapshotKind kind;
        try {
            kind = snapshot == null ? null : SnapshotKind.of(snapshot.file());
        } catch (IOException replacedWhenStale) {
            kind = SnapshotKind.OTHER;
        }
        use(kind, STALE_AFTER_START_MILLIS);
        mayTakeSpareSinceNanos = clock.nanos();
    }

    private void use(@Nullable SnapshotKind kind, long staleAfterMillis) {
        SnapshotDirectory.Snapshot snapshot = directory.latest();
        latest = kind;
        // The lengths of the tables say little, because they have holes.
        latestBytes = snapshot == null
                ? 0
                : snapshot.file().toFile().length()
                        + (kind == SnapshotKind.SPARE ? engine.storeStatus().dataBytes() : 0);
        stale = Deadline.afterMillis(clock, staleAfterMillis);
        earlier.keepBelow(
                snapshot != null && kind == SnapshotKind.LINKED
                        ? snapshot.position().index()
                        : -1);
    }

    @Override
    public @Nullable Due due(LogStatus log) {
        StoreStatus store = engine.storeStatus();
        // A spare that is optional must neither delay a transfer nor fail twice.
        boolean mayTakeSpare = peers.voters() < 3
                && !policy.needsSpare(store)
                && !log.needsQuickSnapshot()
                && log.requested() != SnapshotReason.NEW_REPLICA;
        double room =
                mayTakeSpare ? Objects.requireNonNull(roomBytes.get()) / (double) Math.max(1, store.dataBytes()) : 0;
        if (room <= 0) {
            mayTakeSpareSinceNanos = clock.nanos();
        }
        prefersSpare = ShardSnapshotPolicy.prefersSpare(
                latest, room, TimeUnit.NANOSECONDS.toMillis(clock.nanos() - mayTakeSpareSinceNanos));
        if (log.requested() == SnapshotReason.REQUESTED) {
            // It may lack entries that a compaction is about to purge, or link tables that the compaction has replaced.
            discard();
        }

        boolean isSpare = atCheckpoint != null ? atCheckpoint.kind() != SnapshotKind.LINKED : isSpare(store);
        ShardSnapshotPolicy.Latest inUse = new ShardSnapshotPolicy.Latest(latest, latestBytes, stale.isExpired(clock));
        SnapshotReason reason = policy.due(log, store, inUse, isSpare, atCheckpoint != null);
        return reason == null ? null : new Due(reason, !isSpare && reason.isOptional());
    }

    private boolean isSpare(StoreStatus store) {
        return prefersSpare || policy.needsSpare(store);
    }

    @Override
    public boolean isWorthTakingForNewReplica(LogStatus log) {
        return policy.forLog()
                .isWorthTakingForNewReplica(log, policy.needsSpare(engine.storeStatus()) ? latestBytes : 0);
    }

    @Override
    public boolean isCheap() {
        return latest == SnapshotKind.LINKED || (latest == null && !isSpare(engine.storeStatus()));
    }

    /**
     * The engine has just applied a checkpoint entry. Its snapshot replaces that of an earlier one which has not had
     * its turn.
     */
    void reachedCheckpoint(long index) throws EngineFailedException {
        StoreStatus store = engine.storeStatus();
        if (ShardSnapshotPolicy.usesCheckpoints(store, peers.voters(), isSpare(store))) {
            discard(atCheckpoint);
            atCheckpoint = start(store);
        }
        checkpoints.reached(index);
    }

    /** The index of the last checkpoint entry that was applied; -1 if there is none. Any thread. */
    long checkpointIndex() {
        return checkpoints.lastIndex();
    }

    private Write start(StoreStatus store) throws EngineFailedException {
        SnapshotKind kind = !store.allowsLinkedSnapshots()
                ? SnapshotKind.OTHER
                : isSpare(store) ? SnapshotKind.SPARE : SnapshotKind.LINKED;
        return new Write(engine.snapshot(outbox, kind != SnapshotKind.LINKED), kind);
    }

    /**
     * Starts the snapshot that is {@link #due} once it has a position, and returns it once it is written. One that was
     * cancelled starts again.
     *
     * @param isUrgent whether a compaction or a transfer waits for it
     */
    @Nullable
    FinishedSnapshot poll(boolean isUrgent) throws IOException, EngineFailedException {
        String failure = engine.failure();
        if (failure != null) {
            throw new EngineFailedException(failure);
        }
        if (current == null) {
            StoreStatus store = engine.storeStatus();
            boolean startsAlone = atCheckpoint == null
                    && (!ShardSnapshotPolicy.usesCheckpoints(store, peers.voters(), isSpare(store))
                            || checkpoints.mayStartAt(engine.applied().index(), isUrgent));
            current = startsAlone ? start(store) : atCheckpoint;
            atCheckpoint = null;
        }
        Write write = current;
        if (write == null || !write.file().isDone()) {
            return null;
        }
        current = null;
        try {
            SnapshotFile file = write.file().join();
            handedOver = write.kind();
            return new FinishedSnapshot(file.path(), Positions.toLog(file.position()), file.sizeBytes());
        } catch (CancellationException | CompletionException e) {
            if (e.getCause() instanceof IOException cause) {
                // Not wrapped, because its type tells a compaction whether the disk is full.
                throw cause;
            }
            return null;
        }
    }

    @Override
    public void published() throws IOException {
        long index = Objects.requireNonNull(directory.latest()).position().index();
        boolean wasLinked = latest == SnapshotKind.LINKED;
        use(handedOver, STALE_MILLIS);
        if (wasLinked != (latest == SnapshotKind.LINKED)) {
            directory.retainFrom(index);
        } else if (wasLinked) {
            directory.thinOutBelow(index);
        } else {
            directory.retainNewest();
        }
    }

    @Override
    public void tick() {
        earlier.poll();
    }

    /** Gives up the snapshots that have not been handed over. */
    void discard() {
        discard(current);
        discard(atCheckpoint);
        current = null;
        atCheckpoint = null;
    }

    private static void discard(@Nullable Write write) {
        if (write != null) {
            SnapshotFile.discard(write.file());
        }
    }
}

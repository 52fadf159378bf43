package io.ringkv.server.raft;

import io.ringkv.raft.snapshot.LogStatus;
import io.ringkv.raft.snapshot.SnapshotPolicy;
import io.ringkv.raft.snapshot.SnapshotReason;
import io.ringkv.store.engine.StoreStatus;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.storage.table.SnapshotKind;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a shard's snapshot is linked or a spare, and adds the reasons that come from its store to those of
 * the log. Pure.
 *
 * <p>A spare lets a replica repair its store by itself, but writes the whole state. So small shards have spares, and
 * large ones only if they have too few voters to repair each other.
 */
record ShardSnapshotPolicy(SnapshotPolicy forLog, EngineSettings settings) {
    /** A repair leaves a group with too few voters for a while, and a spare would slow it down. */
    private static final long SPARE_AFTER_MILLIS = 600_000;

    /**
     * Spares begin with room for this many, and end with room for half as many, so that one spare does not end them.
     */
    private static final double SPARE_ROOM = 4;

    /**
     * The snapshot in use.
     *
     * @param kind null if there is none
     * @param bytes what it wrote, unless it is linked
     * @param isStale whether it has gone unverified for long
     */
    record Latest(@Nullable SnapshotKind kind, long bytes, boolean isStale) {}

    /** Whether the next snapshot is a spare, however many voters the shard has. */
    boolean needsSpare(StoreStatus store) {
        return !store.allowsLinkedSnapshots()
                || !store.hasHardLinks()
                || store.dataBytes() <= Math.min(settings.copyBytesMax(), store.roomBytes());
    }

    /**
     * Whether a shard with few voters takes a spare, although it could link.
     *
     * @param room how many spares the disk has room for
     * @param millis for how long the shard could have taken one
     */
    static boolean prefersSpare(@Nullable SnapshotKind latest, double room, long millis) {
        return latest == SnapshotKind.LINKED
                ? room >= SPARE_ROOM && millis >= SPARE_AFTER_MILLIS
                : room >= SPARE_ROOM / 2;
    }

    /**
     * Whether the replicas take this snapshot together, at a checkpoint entry. A sole voter never does. Spares need
     * three voters, and must be small, because all replicas write them at once.
     *
     * @param voters 0 while that is not known
     */
    static boolean usesCheckpoints(StoreStatus store, int voters, boolean isSpare) {
        return voters != 1
                && (!isSpare
                        || (voters != 2
                                && store.allowsLinkedSnapshots()
                                && store.dataBytes() <= EngineSettings.DEFAULTS.copyBytesMax()));
    }

    /** Why a snapshot of this kind should begin now; null if none should. */
    @Nullable
    SnapshotReason due(LogStatus log, StoreStatus store, Latest latest, boolean isSpare, boolean isAtCheckpoint) {
        SnapshotReason reason =
                isSpare ? forLog.forWholeState(log, latest.bytes()) : forLog.forRecentChanges(log, isAtCheckpoint);
        if (reason != null && (!reason.isOptional() || log.requested() != null)) {
            return reason;
        } else if (isAtCheckpoint) {
            return SnapshotReason.CHECKPOINT;
        } else if (isSpare && latest.kind() == SnapshotKind.LINKED) {
            // A state that has become small may have left large tables behind.
            return needsSpare(store) ? SnapshotReason.SPACE : SnapshotReason.SPARE;
        } else if (!isSpare && freesSpace(log.sinceLatest(), store, latest)) {
            return SnapshotReason.SPACE;
        }
        return reason == null && needsRenewal(store, latest) ? SnapshotReason.SPARE : reason;
    }

    private boolean freesSpace(LogStatus.Log log, StoreStatus store, Latest latest) {
        if (latest.kind() != null && latest.kind() != SnapshotKind.LINKED && log.entries() > 0) {
            // It takes as much space as the state.
            return true;
        } else if (store.mergesLackRoom()) {
            return store.replacedBytes() > 0;
        }
        // In a small shard, one step of a merge replaces an eighth of the data. Each snapshot adds a run, whose merge
        // would make the next one due at once, so a small gain waits.
        return store.replacedBytes() > store.dataBytes() / 8
                && (store.replacedBytes() > Math.min(store.dataBytes(), settings.tableBytesMax())
                        || log.millis() >= SnapshotPolicy.INTERVAL_MILLIS_MIN);
    }

    /** A linked snapshot has no older one behind it, and a repair cannot read the key ranges of one without tables. */
    private static boolean needsRenewal(StoreStatus store, Latest latest) {
        return latest.isStale()
                && latest.kind() != null
                && latest.kind() != SnapshotKind.SPARE
                && store.allowsLinkedSnapshots();
    }
}

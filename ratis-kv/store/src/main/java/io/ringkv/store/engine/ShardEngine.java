package io.ringkv.store.engine;

import io.ringkv.common.FeatureLevel;
import io.ringkv.shard.Position;
import io.ringkv.shard.split.ChangedKeys;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.storage.table.DiskError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one shard replica, independent of Raft: applies log entries in order, serves reads, writes and
 * loads snapshots.
 *
 * <p>Contract
 *
 * <ul>
 *   <li>The position is part of the state: after a restart the state may lack a suffix of what was applied (the log
 *       replays it), but never has a gap. Entries at or below the applied position are ignored.
 *   <li>Same entries, same state, byte for byte, on every replica: no clock, no randomness, no hash order.
 *   <li>A failed condition is a normal outcome. Anything unexpected is {@link EngineFailedException}; from then on
 *       every call reports that failure.
 *   <li>{@link #apply}, {@link #advance}, {@link #snapshot}, {@link #pause}, {@link #load} are called by one thread at
 *       a time (Ratis' state machine updater); {@link #reader()} by any.
 * </ul>
 */
public interface ShardEngine extends AutoCloseable {
    /** Last applied entry, of any kind. */
    Position applied();

    /** Reads of the applied state. The same object for the life of the engine. */
    ShardReader reader();

    /**
     * Applies one entry of the log, all of it or, on failure, nothing.
     *
     * @param position the entry's log position; ignored (null is returned) when not above {@link #applied()}
     * @param entry the entry, format in docs/internals/formats.md; only valid during the call
     */
    @Nullable
    EntryOutcome apply(Position position, byte[] entry) throws EngineFailedException;

    /** Advances past a log entry that is internal to Raft (a configuration or metadata entry). */
    void advance(Position position) throws EngineFailedException;

    /**
     * Starts a snapshot of the applied state, whatever is applied and flushed until it is written. Does not wait for
     * the disk. The snapshots of a server are written one at a time, in order.
     *
     * @param directory where the files appear; the caller moves them, or {@linkplain SnapshotFile#discard discards} the
     *     result
     * @param isSpare whether it gets tables of its own, instead of links to the store's
     * @return completes when the snapshot is durable, or with the {@link IOException} that prevented it. It is
     *     cancelled if the engine is empty, stops or fails first
     */
    CompletableFuture<SnapshotFile> snapshot(Path directory, boolean isSpare) throws EngineFailedException;

    /**
     * Has the store's tables merged in the background, if that would make it smaller. May be called from any thread.
     *
     * @return completes when the old tables are deleted or are small enough, or with the {@link IOException} that says
     *     why they stay. It is cancelled like a {@link #snapshot}
     */
    default CompletableFuture<Void> shrinkStore() {
        return CompletableFuture.completedFuture(null);
    }

    /** Quick; may be called from any thread. */
    default StoreStatus storeStatus() {
        return new StoreStatus(FeatureLevel.LOWEST, stats().dataBytes(), false, 0, Long.MAX_VALUE, false);
    }

    /**
     * Starts background work that no write will start, such as a merge that has failed. Call it a few times a second,
     * from one thread.
     */
    default void tick() {}

    /** Has all tables verified in the background. The engine fails if one is damaged. May be called from any thread. */
    default void scrub() {}

    /** Like {@link #scrub}, at a limited rate. {@link #tick} drives it. */
    default void scrubSlowly() {}

    /** Cancels the unfinished snapshots, leaving no file. Never blocks; may be called from any thread. */
    default void giveUpSnapshot() {}

    /** Whether applying has been waiting for a flush for several seconds. May be called from any thread. */
    default boolean isHeldUp() {
        return false;
    }

    /**
     * How long a leader should wait before it applies an entry of this size, so that its writers do not outrun the
     * merges.
     */
    default long writeDelayNanos(int entryBytes) {
        return 0;
    }

    /**
     * Stops reads and applies, because the state is about to be replaced or is no longer needed. Must be followed by
     * {@link #load} or {@link #close}; a state that is closed while paused is not kept for the next open.
     */
    void pause();

    /**
     * Replaces the whole state by a snapshot, which is checked completely while it is read. After an exception the
     * engine is empty and serves nothing, and another snapshot may be loaded.
     */
    void load(SnapshotFile snapshot) throws IOException, EngineFailedException;

    /**
     * Like {@link #load}, for a snapshot that has just passed {@link ShardEngines#verify}. Its tables are not read
     * again.
     */
    default void loadVerified(SnapshotFile snapshot) throws IOException, EngineFailedException {
        load(snapshot);
    }

    /**
     * Returns the sessions that have exceeded their idle limit at this shard time, ordered by id. Called by the apply
     * thread, or while no entry is being applied.
     *
     * @param limit maximum number of sessions to return
     */
    List<Long> idleSessions(long shardTimeMillis, int limit);

    /**
     * Records the current Raft configuration for inclusion in snapshots. Called by the apply thread before it passes
     * the configuration entry to {@link #advance}.
     *
     * @param configuration opaque bytes that are stored with each snapshot
     */
    void configure(byte[] configuration);

    /**
     * Notes the changes of all later entries in this set, or nowhere if it is null. May be called from any thread.
     *
     * @return the previous set, which has the changes of all entries that are visible; null if there was none, or if a
     *     snapshot has been loaded since
     */
    default @Nullable ChangedKeys trackChanges(@Nullable ChangedKeys next) {
        return null;
    }

    /** Sizes and digest, for reports. */
    EngineStats stats();

    /** Digests to be compared with those of the shard's other replicas. */
    ReplicaDigests digests();

    /** Why the engine has failed; null while it has not. */
    @Nullable
    String failure();

    /**
     * Whether the engine failed because of its store or its disk, so that rebuilding it from snapshot and log would
     * help.
     */
    default boolean isDamaged() {
        return false;
    }

    /** The kind of the failure of an engine that {@link #isDamaged}; otherwise null. */
    default @Nullable DiskError diskError() {
        return isDamaged() ? DiskError.CORRUPT : null;
    }

    /** Flushes and closes, so that the next open has nothing to replay. Never throws; failures are logged. */
    @Override
    void close();
}

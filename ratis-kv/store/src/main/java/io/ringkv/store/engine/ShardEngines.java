package io.ringkv.store.engine;

import io.ringkv.common.id.ShardId;
import io.ringkv.shard.Position;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.table.StoreCounters;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/** Creates the engines of a server's replicas. Thread-safe. */
public interface ShardEngines {
    /**
     * Opens the state of one replica.
     *
     * <p>If the directory has an intact manifest of this shard and incarnation, and {@code known} says that log or
     * snapshot hold exactly its position, the engine is at that position. In all other cases its contents are moved to
     * a directory beside it, which the caller deletes when it has a replacement, and the engine is empty, at
     * {@link Position#NONE}: {@link ShardEngine#load} and the log restore the state.
     *
     * @param directory where the replica keeps its store; created if missing; no other engine uses it
     * @param known whether the log, or a snapshot, holds exactly this position
     * @throws IOException if the directory cannot be used now; the store is kept
     */
    ShardEngine open(ShardId shard, int incarnation, Path directory, Predicate<Position> known) throws IOException;

    /**
     * Reads a snapshot completely, without loading it.
     *
     * @throws IOException if it is truncated, corrupt, not of this shard and incarnation, or does not hold its position
     */
    void verify(ShardId shard, int incarnation, SnapshotFile snapshot) throws IOException;

    /** Creates stores of the kind that these engines use. */
    StoreProvider stores();

    /** The limits of these engines. */
    EngineSettings settings();

    /** Runs the reads of {@link PrefetchingSource}, or drops them. */
    Executor prefetch();

    /** Counts the work of these engines. */
    StoreCounters counters();
}

package io.ringkv.server.engine;

import io.ringkv.common.id.ShardId;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardState;
import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Predicate;

/** Creates the engines of a server's replicas. Thread-safe. */
public interface ShardEngines {
    /**
     * Opens the state of one replica.
     *
     * <p>If the directory was closed cleanly, is of this shard and incarnation, and {@code known} says that log or
     * snapshot hold exactly its position, the engine is at that position. In all other cases its contents are deleted
     * and the engine is empty, at {@link Position#NONE}: {@link ShardEngine#load} and the log restore the state.
     *
     * @param directory where the replica keeps its store; created if missing; no other engine uses it
     * @param known whether the log, or a snapshot, holds exactly this position
     * @throws IOException if the directory cannot be used
     */
    ShardEngine open(ShardId shard, int incarnation, Path directory, Predicate<Position> known) throws IOException;

    /**
     * Reads a snapshot completely, without loading it.
     *
     * @throws IOException if it is truncated, corrupt, not of this shard and incarnation, or does not hold its position
     */
    void verify(ShardId shard, int incarnation, SnapshotFile snapshot) throws IOException;

    /**
     * Returns the position at which the directory was closed cleanly, or {@link Position#NONE}. Read-only; does not
     * check whether the log or a snapshot still holds that position.
     */
    Position closedAt(Path directory) throws IOException;

    /** Creates stores of the kind that these engines use. */
    StoreProvider stores();

    /**
     * An open store that was filled together with a snapshot, and holds the same state.
     *
     * @param file the store's file, in the directory of the engine
     */
    record Prebuilt(Path file, ShardStore store, Position position, ShardState state) {}

    /** Lets the next {@link #open} of the store's directory start with it, so that the snapshot need not be loaded. */
    default void offer(Prebuilt prebuilt) {
        prebuilt.store().discard();
    }

    /** Discards the store that was offered for this directory, if it has not been opened. */
    default void withdraw(Path directory) {}
}

package io.ringkv.store.salvage;

import io.ringkv.common.id.ServerId;
import io.ringkv.store.storage.repair.RepairSource;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The other replicas of a shard, as the sources of a repair. */
@FunctionalInterface
public interface RepairPeers {
    /** For a server that cannot reach any. Its damaged replicas are rebuilt from a leader. */
    RepairPeers NONE = () -> new Offer(List.of(), true, () -> {});

    /**
     * What the peers have.
     *
     * @param sources the copies of their records, the most recent first
     * @param hasLeader whether one of them leads the shard, so that it can rebuild this replica
     * @param release tells them that the copies are no longer needed
     */
    record Offer(List<RepairSource> sources, boolean hasLeader, Runnable release) {}

    /** Asks all peers, and waits for their answers. */
    Offer ask() throws IOException;

    /**
     * Asks the leader to log a checkpoint, unless its log has one after this index. Does not block, and the request may
     * be lost.
     */
    default void requestCheckpoint(ServerId leader, long afterIndex) {}

    /**
     * Whether all peers have a snapshot at a log index, so that none needs an earlier one. False if one does not
     * answer. Does not block.
     */
    default CompletableFuture<Boolean> haveSnapshot(long index) {
        return CompletableFuture.completedFuture(true);
    }
}

package io.ringkv.server.raft;

import io.ringkv.server.storage.table.StoreRepair;
import java.io.IOException;
import java.util.List;

/** The other replicas of a shard, as a replica with a damaged store sees them. */
@FunctionalInterface
public interface RepairPeers {
    /** For a server that cannot reach any. Its damaged replicas are rebuilt from a leader. */
    RepairPeers NONE = () -> new Offer(List.of(), true);

    /**
     * What the peers have.
     *
     * @param sources the copies of their records, the most recent first
     * @param hasLeader whether one of them leads the shard, so that it can rebuild this replica
     */
    record Offer(List<StoreRepair.Source> sources, boolean hasLeader) {}

    /** Asks all peers, and waits for their answers. */
    Offer ask() throws IOException;
}

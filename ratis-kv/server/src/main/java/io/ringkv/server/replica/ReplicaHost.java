package io.ringkv.server.replica;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.DataLoss;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Hosts all replicas of this server: owns the RaftServer, the replica ledger and the division supervisor. */
public interface ReplicaHost extends AutoCloseable {
    /** Replica of a shard that this server serves (ledger state MEMBER or PREPARED), or null. */
    @Nullable
    ShardReplica replica(ShardId shard);

    /** The same by Raft group. */
    @Nullable
    ShardReplica replica(GroupId group);

    /** Why this server's replica of the group is LOST; null if it is not. */
    default @Nullable ReplicaFault lossOf(GroupId group) {
        return null;
    }

    /** All replicas, ordered by shard. */
    List<ShardReplica> replicas();

    /**
     * Executes an instruction from the manager. Returns immediately; the result appears in {@link #reports()}.
     *
     * <p>The instruction is rejected (logged and counted, with no effect) if its manager term or replica epoch is below
     * the ledger's, or if it creates an incarnation that the ledger already knows. It is dropped while another
     * instruction for the same group is running; the manager repeats it.
     */
    void obey(long managerTerm, Instruction instruction);

    /** The current report of every replica in the ledger, ordered by shard. */
    List<ReplicaReport> reports();

    /** The losses of committed entries that no operator has acknowledged yet. */
    default List<DataLoss> losses() {
        return List.of();
    }

    /** Highest manager term ever accepted, from the ledger. */
    long managerTerm();

    /** Number of replicas in the ledger. */
    int ledgerReplicas();

    /** Transfers all leaderships within {@code timeoutMillis}, so that a shutdown does not disrupt clients. */
    void handLeadershipAway(long timeoutMillis);

    /** Stops the RaftServer and closes all engines cleanly. */
    @Override
    void close();
}

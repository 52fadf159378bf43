package io.ringkv.manager.placement;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A shard as the planner sees it.
 *
 * @param shard the shard
 * @param voters servers that vote in it now, each once, in any order
 * @param leader the one of them that leads, as observed; null if none is known to
 * @param dataBytes size of one replica's data
 * @param operation what is in progress in it, null if nothing is; the planner plans as if it had succeeded, and
 *     proposes nothing else for the shard meanwhile
 * @param isOnHold nothing is to be proposed for it for now: an operation on it has failed recently
 * @param faults what is wrong with single replicas of it
 * @param requestsPerSecond what its leader has had for a while
 */
public record ShardView(
        ShardId shard,
        List<ServerId> voters,
        @Nullable ServerId leader,
        long dataBytes,
        @Nullable ShardOperation operation,
        boolean isOnHold,
        ReplicaFaults faults,
        long requestsPerSecond) {

    /** @throws IllegalArgumentException if there is no voter or one twice, or the size is negative */
    public ShardView {
        Objects.requireNonNull(shard, "shard");
        Objects.requireNonNull(faults, "faults");
        voters = List.copyOf(voters);
        if (voters.isEmpty() || Set.copyOf(voters).size() != voters.size()) {
            throw new IllegalArgumentException(
                    "voters of shard " + shard + ": " + voters + " (expected: at least one, each once)");
        }
        if (leader != null && !voters.contains(leader)) {
            // Reports may be ahead of the log that the voters come from.
            leader = null;
        }
        checkArgument(dataBytes >= 0, "size of shard %s: %s (expected: 0 or more)", shard, dataBytes);
    }

    /** A shard without requests. */
    public ShardView(
            ShardId shard,
            List<ServerId> voters,
            @Nullable ServerId leader,
            long dataBytes,
            @Nullable ShardOperation operation,
            boolean isOnHold,
            ReplicaFaults faults) {
        this(shard, voters, leader, dataBytes, operation, isOnHold, faults, 0);
    }

    /** The same shard with this rate of requests. */
    public ShardView withRequests(long perSecond) {
        return new ShardView(shard, voters, leader, dataBytes, operation, isOnHold, faults, perSecond);
    }

    /** Whether an operation is in progress. */
    public boolean isBusy() {
        return operation != null;
    }

    /** The voters when the operation in progress, if there is one, has succeeded. */
    public List<ServerId> expectedVoters() {
        return operation == null ? voters : operation.votersAfter(voters);
    }

    /**
     * The shard after this operation has succeeded: with its new voters, and with the target as leader if it transfers
     * leadership. If the leader loses its replica, the new leader is unknown.
     */
    public ShardView after(ShardOperation done) {
        List<ServerId> after = done.votersAfter(voters);
        ServerId leaderAfter = done.kind().changesVoters() ? leader : done.target();
        return withVoters(after, leaderAfter != null && after.contains(leaderAfter) ? leaderAfter : null);
    }

    /** The same shard with these voters and this leader, and nothing in progress. */
    ShardView withVoters(List<ServerId> newVoters, @Nullable ServerId newLeader) {
        return new ShardView(
                shard, newVoters, newLeader, dataBytes, null, isOnHold, faults.among(newVoters), requestsPerSecond);
    }

    /** The same shard with another leader. */
    public ShardView withLeader(@Nullable ServerId newLeader) {
        return new ShardView(shard, voters, newLeader, dataBytes, operation, isOnHold, faults, requestsPerSecond);
    }

    /** The same shard, on hold or not. */
    public ShardView withHold(boolean newHold) {
        return new ShardView(shard, voters, leader, dataBytes, operation, newHold, faults, requestsPerSecond);
    }

    /** Returns a copy with these replica faults. */
    public ShardView withFaults(ReplicaFaults newFaults) {
        return new ShardView(shard, voters, leader, dataBytes, operation, isOnHold, newFaults, requestsPerSecond);
    }

    /** The same shard with this operation in progress. */
    public ShardView withOperation(@Nullable ShardOperation newOperation) {
        return new ShardView(shard, voters, leader, dataBytes, newOperation, isOnHold, faults, requestsPerSecond);
    }
}

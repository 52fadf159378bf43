package io.ringkv.manager.operation;

import io.ringkv.common.id.ServerId;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * The part of a shard's replicated state that its operation needs.
 *
 * @param voters as published
 * @param reservedEpoch highest replica epoch ever handed out for the shard
 * @param pendingDeletions servers at which a replica of the shard is still to be deleted
 */
public record CommittedShardState(List<ServerId> voters, long reservedEpoch, Set<ServerId> pendingDeletions) {

    /** Keeps copies. */
    public CommittedShardState {
        voters = List.copyOf(voters);
        pendingDeletions = Set.copyOf(Objects.requireNonNull(pendingDeletions, "cleaning"));
    }

    /** The same after this epoch was seen somewhere, so that the next one handed out is above it. */
    CommittedShardState above(long epochSeen) {
        return new CommittedShardState(voters, Math.max(reservedEpoch, epochSeen), pendingDeletions);
    }
}

package io.ringkv.manager.state;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.operation.CommittedShardState;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.operation.Transition;
import io.ringkv.manager.operation.VoterConfiguration;
import io.ringkv.manager.state.event.ClusterEvent;
import io.ringkv.manager.state.event.DeletionOrdered;
import io.ringkv.manager.state.event.OperationChanged;
import io.ringkv.manager.state.event.ReplicasChanged;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Shared logic of the commands that change a running operation. */
public final class OperationEvents {

    private OperationEvents() {}

    /** Computes a transition from the operation and the committed state of its shard. */
    public interface Change {
        /** Null if nothing changes. */
        @Nullable
        Transition of(Operation operation, CommittedShardState committed);
    }

    /**
     * Changes a running operation.
     *
     * @param changes as the operation was last seen; null if any will do
     * @param facts who votes now, if known
     * @param unchanged what is said if nothing changes
     */
    public static Decision decide(
            ClusterState state,
            long number,
            @Nullable Long changes,
            @Nullable VoterConfiguration facts,
            String unchanged,
            Change change) {
        Operation operation = state.operations().running().get(number);
        if (operation == null) {
            return Decision.refuse(ErrorCode.NOT_FOUND, "Operation " + number + " is not running");
        }
        if (changes != null && operation.changes() != changes) {
            return Decision.refuse(
                    ErrorCode.CONDITION_FAILED,
                    "Operation " + number + " has changed in the meantime: it is at change " + operation.changes()
                            + ", not " + changes);
        }
        CommittedShardState committed = state.committedStateOf(operation.order().shard());
        Transition transition = committed == null ? null : change.of(operation, committed);
        return transition == null
                ? Decision.refuse(ErrorCode.CONDITION_FAILED, "Operation " + number + " " + unchanged)
                : new Decision(events(state, operation, transition, facts), null);
    }

    private static List<ClusterEvent> events(
            ClusterState state, Operation before, Transition transition, @Nullable VoterConfiguration facts) {
        ShardId id = before.order().shard();
        ManagedShard shard = state.requireShard(id);
        List<ClusterEvent> events = new ArrayList<>();
        if (transition.voters() != null
                && !transition.voters().equals(shard.record().voters())) {
            events.add(new ReplicasChanged(id, transition.voters(), before.epoch()));
        }
        events.add(new OperationChanged(transition.operation()));
        long epoch = Math.max(shard.reservedEpoch(), transition.operation().epoch());
        for (ServerId server : transition.toClean()) {
            if (facts != null) {
                epoch++;
                events.add(new DeletionOrdered(
                        new PendingDeletion(id, shard.record().group(), server, epoch, facts)));
            }
        }
        return events;
    }
}

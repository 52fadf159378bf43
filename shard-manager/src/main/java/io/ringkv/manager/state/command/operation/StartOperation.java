package io.ringkv.manager.state.command.operation;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.operation.CommittedShardState;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.Operations;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.operation.StepTransitions;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.StartOperationCommand;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.OperationEvents;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.message.OperationMessages;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Starts an operation. Refused while another one is changing the same shard.
 *
 * @param order what it is to do
 */
public record StartOperation(OperationOrder order) implements ClusterCommand {

    /** May not be null. */
    public StartOperation {
        Objects.requireNonNull(order, "order");
    }

    @Override
    public Decision decide(ClusterState state) {
        CommittedShardState committed = state.committedStateOf(order.shard());
        if (committed == null) {
            return Decision.refuse(ErrorCode.SHARD_NOT_FOUND, "Shard " + order.shard() + " does not exist");
        }
        Operations operations = state.operations();
        Operation other = operations.of(order.shard());
        if (other != null) {
            return Decision.refuse(
                    ErrorCode.CONDITION_FAILED,
                    "Operation " + other.number() + " is already changing shard " + order.shard(),
                    "Wait until it has finished, or cancel it.");
        }
        if (operations.running().size() >= Operations.MAX_RUNNING) {
            return Decision.refuse(
                    ErrorCode.OVERLOADED,
                    operations.running().size() + " operations are running; the limit is " + Operations.MAX_RUNNING);
        }
        if (operations.paused() && order.requester() == Requester.POLICY) {
            return Decision.refuse(ErrorCode.CONDITION_FAILED, "Operations are paused");
        }
        String flaw = flaw(state, committed);
        return flaw == null
                ? Decision.of(
                        OperationEvents.changed(StepTransitions.begin(operations.started() + 1, order, committed)))
                : Decision.refuse(ErrorCode.SAFETY_REFUSED, "Shard " + order.shard() + ": " + flaw);
    }

    private @Nullable String flaw(ClusterState state, CommittedShardState committed) {
        Split split = order.split();
        if (split != null) {
            return flawOfSplit(state, split);
        }
        List<ServerId> voters = committed.voters();
        ServerId source = order.source();
        if (source != null && !voters.contains(source)) {
            return "server " + source + " has no replica of it";
        }
        if (order.kind() == OperationKind.REMOVE_REPLICA && voters.size() == 1) {
            return "its only replica would be removed";
        }
        ServerId target = order.target();
        return target == null ? null : flawOfTarget(state, committed, target);
    }

    private @Nullable String flawOfSplit(ClusterState state, Split split) {
        if (!Feature.SPLITS.isActive(state.activeLevel())) {
            return Feature.SPLITS.refusal(state.activeLevel(), "a split").sentence();
        }
        if (state.operations().split() != null || !split.child().equals(state.nextShard())) {
            return "another split has started meanwhile";
        }
        if (state.shards().size() >= ClusterSettings.MAX_FIRST_SHARDS) {
            return "the cluster has " + state.shards().size() + " shards, which is the limit";
        }
        TokenRange range = state.requireShard(order.shard()).record().range();
        return Split.divides(split.token(), range)
                ? null
                : "token " + split.token() + " does not divide its range " + range;
    }

    private @Nullable String flawOfTarget(ClusterState state, CommittedShardState committed, ServerId target) {
        RegisteredServer server = state.servers().get(target);
        if (server == null || server.record().state() != ServerState.ACTIVE) {
            return "server " + target + " is not ACTIVE";
        }
        if (order.kind() == OperationKind.TRANSFER_LEADER) {
            return committed.voters().contains(target) ? null : "server " + target + " has no replica of it";
        }
        if (committed.voters().contains(target)) {
            return "server " + target + " already has a replica of it";
        }
        if (committed.pendingDeletions().contains(target)) {
            return "server " + target + " has not yet deleted its old replica of it";
        }
        int level = state.requireShard(order.shard()).level();
        if (server.levelHighest() < level) {
            return "it is at level " + level + ", which " + target + " cannot apply";
        }
        if (order.kind() == OperationKind.ADD_REPLICA && committed.voters().size() >= Limits.MAX_REPLICATION_FACTOR) {
            return "it has " + committed.voters().size() + " replicas; the limit is " + Limits.MAX_REPLICATION_FACTOR;
        }
        return null;
    }

    @Override
    public boolean isLeadersDecision() {
        return order.requester() == Requester.POLICY;
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setStartOperation(StartOperationCommand.newBuilder().setOrder(OperationMessages.toMessage(order)));
    }
}

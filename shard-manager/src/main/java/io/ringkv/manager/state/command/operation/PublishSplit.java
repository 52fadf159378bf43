package io.ringkv.manager.state.command.operation;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.operation.StepTransitions;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.PublishSplitCommand;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.OperationEvents;
import io.ringkv.manager.state.message.SplitMessages;
import java.util.List;

/**
 * Publishes both halves of a split that a replica has applied. An applied split is final, so it is published whatever
 * has become of its operation, which may be cancelled, or lost with the managers.
 *
 * @param group the group of that replica; a recovery with data loss drops a split that was not published
 */
public record PublishSplit(ShardId shard, GroupId group, Split split) implements ClusterCommand {
    @Override
    public Decision decide(ClusterState state) {
        ManagedShard parent = state.shards().get(shard);
        if (parent == null
                || !Feature.SPLITS.isActive(state.level())
                || !parent.record().group().equals(group)
                || state.shards().containsKey(split.child())
                || !Split.divides(split.token(), parent.record().range())) {
            return Decision.refuse(
                    ErrorCode.CONDITION_FAILED,
                    "Shard " + shard + " cannot give the tokens up to " + split.token() + " to a new shard "
                            + split.child());
        }
        ManagerEvent.Builder published = ManagerEvent.newBuilder().setShardSplit(SplitMessages.toMessage(shard, split));
        Operation running = state.operations().of(shard);
        return running == null || !split.equals(running.order().split())
                ? Decision.of(published)
                : Decision.of(List.of(published, OperationEvents.changed(StepTransitions.splitPublished(running))));
    }

    public static PublishSplit of(PublishSplitCommand message) {
        return new PublishSplit(
                IdMessages.shardId(message.getShard()),
                IdMessages.groupId(message.getGroupId()),
                SplitMessages.fromMessage(message.getSplit()));
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setPublishSplit(SplitMessages.toMessage(shard, split).setGroupId(IdMessages.toBytes(group)));
    }
}

package io.ringkv.manager.control.split;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.manager.control.Proposals;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.health.ShardObserver;
import io.ringkv.manager.control.reconcile.Instructions;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.operation.PublishSplit;
import io.ringkv.manager.state.message.SplitMessages;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;

/**
 * Follows a split from the moment that a replica has applied it: publishes it, has the child created, and ends the
 * handover. All of it follows from the shard map and the reports, so it survives the loss of the operation in any kind
 * of recovery. Confined to the control thread.
 *
 * <p>Invariants: all first replicas of a child are made of the same handover, and a handover ends only when the child
 * has all its voters.
 */
public final class Handovers {
    private final HeartbeatCache heartbeats;
    private final BiPredicate<ServerId, ManagedShard> isHealthy;
    private final Proposals proposals;

    public Handovers(HeartbeatCache heartbeats, BiPredicate<ServerId, ManagedShard> isHealthy, Proposals proposals) {
        this.heartbeats = heartbeats;
        this.isHealthy = isHealthy;
        this.proposals = proposals;
    }

    /** Publishes the splits that a server has just reported. */
    public void reported(ServerId server, List<ManagedShard> shards) {
        for (ManagedShard shard : shards) {
            ShardRecord record = shard.record();
            Split split = SplitMessages.unpublished(record, heartbeats.replica(server, shard));
            if (split != null) {
                proposals.propose("split " + record.id(), new PublishSplit(record.id(), record.group(), split));
            }
        }
    }

    /** What a server is to do with the handovers in its replicas of these shards. */
    public List<Instruction> instructionsFor(ServerId server, List<ManagedShard> shards, ClusterState state) {
        List<Instruction> instructions = new ArrayList<>();
        for (ManagedShard parent : shards) {
            ReplicaReport report = heartbeats.replica(server, parent);
            if (report == null || !hasHandover(report, parent)) {
                continue;
            }
            ManagedShard child = state.shards()
                    .get(new ShardId(report.getSplit().getRequest().getChildShard()));
            if (child != null && isToCreate(server, child, report)) {
                instructions.add(Instructions.createChild(state, parent, child));
            } else if (child != null && report.getLeaderReady() && isComplete(child, parent, state)) {
                instructions.add(Instructions.endSplit(parent, child.record().id()));
            }
        }
        return instructions;
    }

    /** Whether a replica has the handover of its shard's last published split. */
    public static boolean hasHandover(ReplicaReport report, ManagedShard parent) {
        return report.getSplit().getRequest().getChildShard() != 0
                && !report.getSplit().getPurging()
                && report.getRangeEpoch() == parent.record().rangeEpoch();
    }

    /** Whether the server is to create its replica of the child from the handover in this replica of the parent. */
    private boolean isToCreate(ServerId server, ManagedShard child, ReplicaReport parent) {
        return acceptsHandover(child, parent)
                && child.record().voters().contains(server)
                && ShardObserver.isUncreated(heartbeats.replica(server, child));
    }

    /**
     * Whether the child still has its first voters, and may begin with this replica's handover. One that a recovery
     * made lacks writes, so it serves only for a recovery of the child.
     */
    public static boolean acceptsHandover(ManagedShard child, ReplicaReport parent) {
        ShardRecord record = child.record();
        return record.incarnation() == ManagedShard.FIRST_INCARNATION
                ? record.replicaEpoch() == Split.CHILD_EPOCH
                        && (!parent.hasSplit() || parent.getSplit().getOperation() != 0)
                : child.formerGroup() == null && record.voters().size() == 1;
    }

    private boolean isComplete(ManagedShard child, ManagedShard parent, ClusterState state) {
        List<ServerId> voters = child.record().voters();
        return voters.size()
                        >= Math.min(
                                state.replicationFactor(),
                                parent.record().voters().size())
                && voters.stream().allMatch(voter -> isHealthy.test(voter, child));
    }
}

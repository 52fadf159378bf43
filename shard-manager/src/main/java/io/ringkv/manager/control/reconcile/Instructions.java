package io.ringkv.manager.control.reconcile;

import static com.google.common.base.Preconditions.checkState;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationAction;
import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.operation.ReplicaInstruction;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.operation.VoterConfiguration;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.message.SplitMessages;
import io.ringkv.rpc.AddVoter;
import io.ringkv.rpc.CleanReplica;
import io.ringkv.rpc.CopyHalf;
import io.ringkv.rpc.CreateChild;
import io.ringkv.rpc.CreateReplica;
import io.ringkv.rpc.DigestAt;
import io.ringkv.rpc.EndSplit;
import io.ringkv.rpc.EndStaging;
import io.ringkv.rpc.FenceShard;
import io.ringkv.rpc.GiveUpReplica;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.PrepareReplica;
import io.ringkv.rpc.RecoverReplica;
import io.ringkv.rpc.RemoveVoter;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.SetShardLevel;
import io.ringkv.rpc.TransferLeader;
import io.ringkv.rpc.VoterAddress;
import java.util.ArrayList;
import java.util.List;

/** Builds the instruction messages that the manager sends to servers. Stateless. */
public final class Instructions {

    private Instructions() {}

    /**
     * Replicas of the initial placement that the server does not report yet. Repeated with every heartbeat until it
     * does: from then on its ledger knows the incarnation and would refuse. Replicas that were moved are never created
     * so: a server that lost one must not come back as if it had never voted.
     *
     * @param shards shards of which the server should have a replica
     * @param most how many at most
     */
    public static List<Instruction> missingReplicas(
            ServerId server, List<ManagedShard> shards, ClusterState state, HeartbeatCache heartbeats, int most) {
        List<Instruction> missing = new ArrayList<>();
        for (ManagedShard shard : shards) {
            if (missing.size() < most && shard.isAsFirstPlaced() && heartbeats.replica(server, shard) == null) {
                missing.add(create(state, shard));
            }
        }
        return missing;
    }

    private static Instruction create(ClusterState state, ManagedShard shard) {
        CreateReplica.Builder create = CreateReplica.newBuilder()
                .setRange(ShardMapMessages.toMessage(shard.record().range()))
                .setRangeEpoch(shard.record().rangeEpoch())
                .setLevel(shard.level())
                .setRestoreRevision(state.requireBootstrapRecord().settings().restoreRevision())
                .setFirstLeader(shard.firstLeader().value())
                .setLineage(IdMessages.toBytes(shard.lineage()));
        shard.record().voters().forEach(voter -> create.addVoters(voter(state, voter)));
        return about(shard).setCreate(create).build();
    }

    private static VoterAddress voter(ClusterState state, ServerId server) {
        RegisteredServer known = state.servers().get(server);
        checkState(known != null, "voter %s is not known", server);
        return VoterAddress.newBuilder()
                .setServerId(server.value())
                .setRaftAddress(known.record().raftAddress())
                .build();
    }

    /** Hand leadership over to the server that should lead first. */
    public static Instruction handOver(ManagedShard shard) {
        return handOver(shard, shard.firstLeader());
    }

    /** Hand leadership over to another voter. */
    static Instruction handOver(ManagedShard shard, ServerId target) {
        return about(shard)
                .setTransferLeader(TransferLeader.newBuilder().setTarget(target.value()))
                .build();
    }

    private static Instruction.Builder about(ManagedShard shard) {
        return Instruction.newBuilder()
                .setShard(shard.record().id().value())
                .setGroupId(IdMessages.toBytes(shard.record().group()))
                .setIncarnation(shard.record().incarnation())
                // No epoch that the server has accepted before is higher than this.
                .setReplicaEpoch(shard.reservedEpoch());
    }

    /** What a server is told for an operation. */
    static Instruction of(ClusterState state, ManagedShard shard, long operation, OperationAction.Instruct act) {
        Instruction.Builder message = about(shard).setReplicaEpoch(act.epoch()).setOperation(operation);
        switch (act.instruction()) {
            case ReplicaInstruction.TransferLeader transfer ->
                message.setTransferLeader(
                        TransferLeader.newBuilder().setTarget(transfer.target().value()));
            case ReplicaInstruction.Fence() -> message.setFence(FenceShard.getDefaultInstance());
            case ReplicaInstruction.Prepare prepare ->
                message.setPrepare(PrepareReplica.newBuilder()
                        .setTermFloor(prepare.termFloor())
                        .setConfigurationIndex(prepare.configurationIndex())
                        .setRange(ShardMapMessages.toMessage(shard.record().range()))
                        .setRangeEpoch(shard.record().rangeEpoch())
                        .setLevel(shard.level()));
            case ReplicaInstruction.AddVoter add -> {
                AddVoter.Builder addition = AddVoter.newBuilder().setVoter(voter(state, add.voter()));
                add.expected().forEach(voter -> addition.addExpectedVoters(voter.value()));
                message.setAddVoter(addition);
            }
            case ReplicaInstruction.RemoveVoter remove -> {
                RemoveVoter.Builder removal =
                        RemoveVoter.newBuilder().setVoter(remove.voter().value());
                remove.expected().forEach(voter -> removal.addExpectedVoters(voter.value()));
                message.setRemoveVoter(removal);
            }
            case ReplicaInstruction.BeginSplit begin -> message.setSplit(SplitMessages.toMessage(begin.split()));
            case ReplicaInstruction.EndStaging() -> message.setEndStaging(EndStaging.getDefaultInstance());
        }
        return message.build();
    }

    /**
     * Instructions to create the first replica of a shard that is recovered with data loss, from the server's replica
     * of the previous incarnation. Repeated until the server's ledger has the new replica.
     */
    public static List<Instruction> recoveries(
            ServerId server, List<ManagedShard> shards, ClusterState state, HeartbeatCache heartbeats) {
        List<Instruction> recoveries = new ArrayList<>();
        for (ManagedShard shard : shards) {
            GroupId former = shard.formerGroup();
            ReplicaReport left = former == null ? null : heartbeats.replica(server, former);
            if (former != null && left != null && isBeingRecovered(shard, heartbeats)) {
                recoveries.add(about(shard)
                        .setRecover(withSplit(state, shard, left)
                                .setFormerGroupId(IdMessages.toBytes(former))
                                .setRange(ShardMapMessages.toMessage(
                                        shard.record().range()))
                                .setRangeEpoch(shard.record().rangeEpoch())
                                .setLevel(shard.level())
                                .setVoter(voter(state, server)))
                        .build());
            }
        }
        return recoveries;
    }

    /**
     * Names the shard's last split, so that a survivor that lacks it keeps the child's half. If the child no longer
     * needs the handover, it is ended like any other. A survivor that lacks an earlier split too would hand over too
     * wide a range.
     */
    private static RecoverReplica.Builder withSplit(ClusterState state, ManagedShard shard, ReplicaReport survivor) {
        ManagedShard child = state.childOf(shard);
        RecoverReplica.Builder recover = RecoverReplica.newBuilder();
        if (child == null
                || (survivor.getRangeEpoch() > 0
                        && survivor.getRangeEpoch() < shard.record().rangeEpoch() - 1)) {
            return recover;
        }
        ShardRecord record = child.record();
        return recover.setSplit(
                SplitMessages.toMessage(new Split(record.range().endInclusive(), record.id(), record.group())));
    }

    /** Copy the half that an operation is about to split off, or bring the copy up to date. */
    static Instruction copyHalf(ManagedShard parent, Operation operation, Split split, boolean isRequired) {
        return Instruction.newBuilder()
                .setShard(split.child().value())
                .setGroupId(IdMessages.toBytes(split.group()))
                .setIncarnation(ManagedShard.FIRST_INCARNATION)
                .setReplicaEpoch(operation.epoch())
                .setOperation(operation.number())
                .setCopyHalf(CopyHalf.newBuilder()
                        .setParentGroupId(IdMessages.toBytes(parent.record().group()))
                        .setToken(split.token().bits())
                        .setRequired(isRequired))
                .build();
    }

    /** Create a first replica of a split's child. Every voter gets the same instruction, whenever it is sent. */
    public static Instruction createChild(ClusterState state, ManagedShard parent, ManagedShard child) {
        CreateChild.Builder create = CreateChild.newBuilder()
                .setFirstLeader(child.firstLeader().value())
                .setParentGroupId(IdMessages.toBytes(parent.record().group()));
        child.record().voters().forEach(voter -> create.addVoters(voter(state, voter)));
        return about(child)
                .setReplicaEpoch(child.record().replicaEpoch())
                .setCreateChild(create)
                .build();
    }

    /** Drop the handover of a split, and purge the child's half. */
    public static Instruction endSplit(ManagedShard parent, ShardId child) {
        return about(parent)
                .setEndSplit(EndSplit.newBuilder().setChildShard(child.value()))
                .build();
    }

    /**
     * Whether the first replica of a shard that was recovered with loss is still to be made, as far as its server has
     * said.
     */
    public static boolean isBeingRecovered(ManagedShard shard, HeartbeatCache heartbeats) {
        List<ServerId> voters = shard.record().voters();
        if (shard.formerGroup() == null || voters.size() != 1) {
            return false;
        }
        ReplicaReport made = heartbeats.replica(voters.get(0), shard);
        return made == null || made.getLedgerState() == LedgerState.LEDGER_STATE_PREPARED;
    }

    /** Raise the shard's feature level. */
    public static Instruction setLevel(ManagedShard shard, int level) {
        return about(shard)
                .setSetLevel(SetShardLevel.newBuilder().setLevel(level))
                .build();
    }

    /** Discard a replica whose state differs from the others. */
    static Instruction giveUp(ManagedShard shard, DigestAt diverged) {
        return about(shard)
                .setGiveUp(GiveUpReplica.newBuilder().setDiverged(diverged))
                .build();
    }

    /**
     * Delete a replica.
     *
     * @param configuration committed configuration without the server, the newest that is known
     */
    static Instruction clean(ManagedShard shard, PendingDeletion deletion, VoterConfiguration configuration) {
        CleanReplica.Builder clean = CleanReplica.newBuilder()
                .setConfigurationIndex(configuration.index())
                .setConfigurationTerm(configuration.term());
        configuration.voters().forEach(voter -> clean.addVoters(voter.value()));
        boolean isPresent = deletion.group().equals(shard.record().group());
        return about(shard)
                .setIncarnation(shard.record().incarnation() - (isPresent ? 0 : 1))
                .setGroupId(IdMessages.toBytes(deletion.group()))
                .setReplicaEpoch(deletion.epoch())
                .setClean(clean)
                .build();
    }
}

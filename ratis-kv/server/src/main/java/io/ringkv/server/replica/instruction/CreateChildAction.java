package io.ringkv.server.replica.instruction;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.CreateChild;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.HostedReplicas;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.split.ChildState;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.feed.ReplicaFeed;
import io.ringkv.store.split.ChildCopy;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates one of the first replicas of a split's child from this server's replica of the parent.
 *
 * <p>The steps, any of which may be the last before a crash: record PREPARED in the ledger; write the snapshot; create
 * the directory with it, atomically; record MEMBER; open the group. A group that the ledger knows in any other state is
 * never created again, because its replica may have acknowledged entries.
 */
public final class CreateChildAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(CreateChildAction.class);

    private final ServerId self;
    private final ReplicaPaths paths;
    private final HostedReplicas replicas;
    private final NewReplicas newReplicas;
    private final CopyHalfAction copies;
    private final DiskSteps steps;

    public CreateChildAction(
            ServerId self,
            ReplicaPaths paths,
            HostedReplicas replicas,
            NewReplicas newReplicas,
            CopyHalfAction copies,
            DiskSteps steps) {
        this.self = self;
        this.paths = paths;
        this.replicas = replicas;
        this.newReplicas = newReplicas;
        this.copies = copies;
        this.steps = steps;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException, IOException {
        LedgerEntry known = order.known();
        if (known != null && known.state() == LedgerEntry.State.MEMBER) {
            return EXECUTED;
        }
        order.checkGroupIsNew();
        CreateChild create = order.message().getCreateChild();
        List<RaftMember> voters = CreateAction.votersOf(create.getVotersList(), self);
        HostedReplica parent = replicas.of(IdMessages.groupId(create.getParentGroupId()));
        ShardId shard = new ShardId(order.message().getShard());
        try {
            ControlRecord.Split split = parent == null ? null : ChildCopy.handover(parent.reader(), shard);
            ShardMeta meta = parent == null ? null : parent.meta();
            if (parent == null || split == null || meta == null) {
                throw new RefusedException("this server has no replica of the parent that has the handover");
            }
            // With this floor, a replica that loses its snapshot is LOST instead of starting an empty shard.
            LedgerEntry entry = newReplicas
                    .entry(order, split.getChildRange(), meta.rangeEpoch(), meta.level())
                    .withFloor(ChildCopy.POSITION.index());
            create(order, entry, parent, new ChildState(meta, split, entry.incarnation()), voters);
        } catch (EngineClosedException e) {
            throw new RefusedException("this server's replica of the parent is not open");
        }
        return EXECUTED;
    }

    private void create(Order order, LedgerEntry entry, HostedReplica parent, ChildState child, List<RaftMember> voters)
            throws RefusedException, IOException {
        // The split is final, so the memory budget must not refuse the child. The manager checked it beforehand.
        newReplicas.write(order, entry);
        steps.made(entry.group(), DiskSteps.Step.PREPARED_IN_LEDGER);
        GroupDirectory directory = GroupDirectory.of(paths.raft(), entry.group());
        DurableFiles.deleteTree(directory.path());
        LedgerEntry member = entry.withState(LedgerEntry.State.MEMBER, "");

        try {
            copies.finish(order, parent, child);
            if (child.isContinuous()) {
                ReplicaFeed.inherit(paths.feed(parent.group()), child.split().getRevision(), paths.feed(entry.group()));
            }
            directory.makeFromSnapshot(
                    voters,
                    copies.snapshotOf(entry.group()),
                    new LogPosition(ChildCopy.POSITION.term(), ChildCopy.POSITION.index()));
            steps.made(entry.group(), DiskSteps.Step.DIRECTORY_MADE);
            newReplicas.write(order, member);
            steps.made(entry.group(), DiskSteps.Step.MEMBER_IN_LEDGER);
        } catch (RefusedException | IOException | RuntimeException | Error e) {

            DurableFiles.deleteTree(paths.store(entry.group()));
            throw e;
        }

        LOG.info(
                "event=child-created shard={} parent={} group={} voters={}",
                entry.shard(),
                child.parent().shard(),
                entry.group(),
                voters);
        newReplicas.host(member, order.message().getCreateChild().getFirstLeader() == self.value());
    }
}

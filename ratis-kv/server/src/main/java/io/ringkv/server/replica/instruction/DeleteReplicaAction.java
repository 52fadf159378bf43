package io.ringkv.server.replica.instruction;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.CleanReplica;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.HostedReplicas;
import io.ringkv.server.replica.ReplicaOpener;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import io.ringkv.shardlog.LogFormat;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a replica that a committed configuration excludes, if {@link ReplicaLifecycleRules} allow it. Ratis never
 * tells a replica that it was removed, so the replica cannot decide this itself.
 *
 * <p>The steps, any of which may be the last before a crash: record REMOVED in the ledger; close the group; delete log
 * and snapshots; delete the store. Files left by a crash are deleted at the next start, or by the next instruction.
 */
public final class DeleteReplicaAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(DeleteReplicaAction.class);

    /**
     * Replaces the configuration index when the whole group is obsolete, because the shard was recovered into a new
     * group.
     */
    private static final long FORMER_INCARNATION = Long.MAX_VALUE;

    private static final TokenRange WHOLE_RING = new TokenRange(new Token(-1), new Token(-1));

    private final ServerId self;
    private final ReplicaPaths paths;
    private final ReplicaLedger ledger;
    private final HostedReplicas replicas;
    private final ReplicaOpener opener;
    private final CopyHalfAction copies;
    private final Executor control;
    private final DiskSteps steps;

    public DeleteReplicaAction(
            ServerId self,
            ReplicaPaths paths,
            ReplicaLedger ledger,
            HostedReplicas replicas,
            ReplicaOpener opener,
            CopyHalfAction copies,
            Executor control,
            DiskSteps steps) {
        this.self = self;
        this.paths = paths;
        this.ledger = ledger;
        this.replicas = replicas;
        this.opener = opener;
        this.copies = copies;
        this.control = control;
        this.steps = steps;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException, IOException {
        LedgerEntry known = order.known();
        CleanReplica clean = order.message().getClean();
        if (known == null) {
            // The prepare instruction has not arrived. Record the deletion, so that it is rejected if it arrives late.
            ledger.change(
                    present -> present.withManagerTerm(order.managerTerm()).with(neverHere(order)));
            return EXECUTED;
        }
        HostedReplica replica = replicas.of(order.group());
        Verdict verdict = ReplicaLifecycleRules.clean(
                known.state(),
                known.replicaEpoch(),
                order.epoch(),
                self.value(),
                clean.getVotersList(),
                new LogPosition(clean.getConfigurationTerm(), clean.getConfigurationIndex()),
                newestConfiguration(order, replica));
        boolean decided = verdict.shouldExecute();
        if (!decided && known.replicaEpoch() < order.epoch()) {
            // An older instruction already deleted it. Raise the epoch, so that a prepare issued between the two is
            // rejected too.
            ledger.change(present -> present.withManagerTerm(order.managerTerm())
                    .with(known.withEpoch(order.epoch(), order.managerTerm())));
        }
        if (!decided && replica == null) {
            deleteFiles(order);
            return EXECUTED;
        }
        if (replica != null && !opener.claimForRemoval(replica)) {
            // It is being opened or closed at the moment.
            return SKIPPED;
        }
        if (decided) {
            LedgerEntry removed =
                    known.withState(LedgerEntry.State.REMOVED, "").withEpoch(order.epoch(), order.managerTerm());
            ledger.change(
                    present -> present.withManagerTerm(order.managerTerm()).with(removed));
            steps.made(order.group(), DiskSteps.Step.REMOVED_IN_LEDGER);
        }
        return closeAndDelete(order, replica);
    }

    private static LedgerEntry neverHere(Order order) {
        return new LedgerEntry(
                new ShardId(order.message().getShard()),
                order.group(),
                order.message().getIncarnation(),
                LedgerEntry.State.REMOVED,
                order.epoch(),
                order.managerTerm(),
                WHOLE_RING,
                0,
                LogFormat.LOWEST_LEVEL,
                -1,
                "");
    }

    private LogPosition newestConfiguration(Order order, @Nullable HostedReplica replica) throws IOException {
        RaftDivision division = replica == null ? null : replica.raftDivision();
        return division != null
                ? division.newestConfiguration()
                : GroupDirectory.of(paths.raft(), order.group()).newestConfiguration();
    }

    private CompletableFuture<Boolean> closeAndDelete(Order order, @Nullable HostedReplica replica) throws IOException {
        if (replica == null) {
            deleteFiles(order);
            return EXECUTED;
        }
        return opener.closeForRemoval(replica)
                .thenApplyAsync(
                        closed -> {
                            steps.made(order.group(), DiskSteps.Step.CLOSED);
                            try {
                                deleteFiles(order);
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                            replicas.remove(replica);
                            return true;
                        },
                        control)
                .whenComplete((done, failure) -> replica.condition().release());
    }

    private void deleteFiles(Order order) throws IOException {
        GroupDirectory directory = GroupDirectory.of(paths.raft(), order.group());
        boolean existed = directory.exists();
        if (existed && order.message().getClean().getConfigurationIndex() == FORMER_INCARNATION) {
            // It may be the only copy of writes that the recovery has lost.
            paths.moveToQuarantine(order.group());
        }
        DurableFiles.deleteTree(directory.path());
        steps.made(order.group(), DiskSteps.Step.LOG_DELETED);
        copies.forget(order.group());
        DurableFiles.deleteTree(paths.store(order.group()));
        steps.made(order.group(), DiskSteps.Step.STORE_DELETED);
        if (existed) {
            LOG.info(
                    "event=replica-deleted shard={} group={} epoch={}",
                    order.message().getShard(),
                    order.group(),
                    order.epoch());
        }
    }
}

package io.ringkv.server.replica.instruction;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ServerId;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.PrepareReplica;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ledger.LedgerEntry;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a replica that is to join a shard. It has no voters, and a term floor below which it accepts no leader.
 *
 * <p>The steps, any of which may be the last before a crash: record PREPARED in the ledger; delete leftovers; create
 * the directory atomically; record JOINING; open the group. Before JOINING the replica has acknowledged nothing, so its
 * files are discarded and recreated by the next instruction. From JOINING on, a leader may make it a voter at any
 * moment, so it is treated like a member: it restarts with its state or is LOST, but never restarts empty.
 */
public final class PrepareAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(PrepareAction.class);

    private final ServerId self;
    private final ReplicaPaths paths;
    private final NewReplicas newReplicas;
    private final CopyHalfAction copies;
    private final DiskSteps steps;

    public PrepareAction(
            ServerId self, ReplicaPaths paths, NewReplicas newReplicas, CopyHalfAction copies, DiskSteps steps) {
        this.self = self;
        this.paths = paths;
        this.newReplicas = newReplicas;
        this.copies = copies;
        this.steps = steps;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException, IOException {
        PrepareReplica prepare = order.message().getPrepare();
        LedgerEntry known = order.known();
        Verdict verdict = ReplicaLifecycleRules.prepare(
                known == null ? null : known.state(),
                known == null ? 0 : known.replicaEpoch(),
                order.epoch(),
                prepare.getTermFloor());
        if (!verdict.shouldExecute()) {
            noteEpoch(order, known);
            return EXECUTED;
        }
        LedgerEntry entry = newReplicas
                .entry(
                        order,
                        prepare.hasRange() ? prepare.getRange() : null,
                        prepare.getRangeEpoch(),
                        prepare.getLevel())
                .withFloor(prepare.getConfigurationIndex());
        newReplicas.admit(order, entry);
        steps.made(order.group(), DiskSteps.Step.PREPARED_IN_LEDGER);

        GroupDirectory directory = GroupDirectory.of(paths.raft(), entry.group());
        DurableFiles.deleteTree(directory.path());
        copies.forget(entry.group());
        DurableFiles.deleteTree(paths.store(entry.group()));
        steps.made(order.group(), DiskSteps.Step.LEFTOVERS_DELETED);

        directory.makeJoining(prepare.getTermFloor(), self.value());
        steps.made(order.group(), DiskSteps.Step.DIRECTORY_MADE);

        LedgerEntry joining = entry.withState(LedgerEntry.State.JOINING, "");
        newReplicas.write(order, joining);
        steps.made(order.group(), DiskSteps.Step.JOINING_IN_LEDGER);

        LOG.info(
                "event=replica-prepared shard={} group={} floor={} epoch={}",
                entry.shard(),
                entry.group(),
                prepare.getTermFloor(),
                order.epoch());
        newReplicas.host(joining);
        return EXECUTED;
    }

    /** The replica already exists. Raises its epoch, so that older instructions can no longer delete it. */
    private void noteEpoch(Order order, @Nullable LedgerEntry known) {
        if (known != null && known.replicaEpoch() < order.epoch()) {
            newReplicas.write(order, known.withEpoch(order.epoch(), order.managerTerm()));
        }
    }
}

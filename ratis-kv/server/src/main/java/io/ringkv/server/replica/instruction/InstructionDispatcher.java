package io.ringkv.server.replica.instruction;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.Instruction;
import io.ringkv.server.replica.ReplicaMetrics;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches the manager's instructions to their actions, as far as the ledger and the shards' logs allow. The manager
 * repeats an instruction until reports show that it is done, so every failure here is retried.
 *
 * <p>Thread-safe. At most one instruction per group runs at a time; others for that group are dropped meanwhile.
 */
public final class InstructionDispatcher {
    private static final Logger LOG = LoggerFactory.getLogger(InstructionDispatcher.class);

    private final ReplicaLedger ledger;
    private final Map<Instruction.ActionCase, InstructionAction> actions;
    private final InstructionFailures failures;
    private final ReplicaMetrics metrics;
    private final Executor control;
    private final Set<GroupId> running = ConcurrentHashMap.newKeySet();

    public InstructionDispatcher(
            ReplicaLedger ledger,
            Map<Instruction.ActionCase, InstructionAction> actions,
            InstructionFailures failures,
            ReplicaMetrics metrics,
            Executor control) {
        this.ledger = ledger;
        this.actions = Map.copyOf(actions);
        this.failures = failures;
        this.metrics = metrics;
        this.control = control;
    }

    /**
     * Executes an instruction in the background, or rejects it. Reports may show its effect shortly before the next
     * instruction is accepted.
     *
     * @return false if it was dropped because another instruction for its group is running
     */
    public boolean obey(long managerTerm, Instruction instruction) {
        GroupId group;
        try {
            group = IdMessages.groupId(instruction.getGroupId());
        } catch (RingKvException e) {
            refused(instruction, "it names no group");
            return true;
        }
        if (!running.add(group)) {
            return false;
        }
        control.execute(() -> {
            CompletableFuture<Void> unused = act(managerTerm, group, instruction)
                    .handle((executed, failure) -> {
                        settle(group, instruction, executed, failure);
                        return null;
                    });
        });
        return true;
    }

    private CompletableFuture<Boolean> act(long managerTerm, GroupId group, Instruction instruction) {
        try {
            LedgerEntry known = ledger.entry(group);
            checkFresh(managerTerm, known, instruction);
            InstructionAction action = actions.get(instruction.getActionCase());
            if (action == null) {
                throw new RefusedException("its action is not known to this release");
            }
            return action.act(new InstructionAction.Order(managerTerm, group, known, instruction));
        } catch (RefusedException | IOException | RuntimeException | Error e) {
            // Catch errors too, such as running out of direct memory: the group must not stay marked as busy
            // permanently.
            return CompletableFuture.failedFuture(e);
        }
    }

    private void checkFresh(long managerTerm, @Nullable LedgerEntry known, Instruction instruction)
            throws RefusedException {
        long accepted = ledger.present().managerTerm();
        if (managerTerm < accepted) {
            throw new RefusedException(
                    "manager term " + managerTerm + " is stale (highest accepted: " + accepted + ")", true);
        }
        if (known != null && instruction.getReplicaEpoch() < known.replicaEpoch()) {
            throw new RefusedException(
                    "replica epoch " + instruction.getReplicaEpoch() + " is stale (highest accepted: "
                            + known.replicaEpoch() + ")",
                    true);
        }
    }

    /** Records the result of an instruction and allows the next one for the group. */
    private void settle(
            GroupId group, Instruction instruction, @Nullable Boolean executed, @Nullable Throwable failure) {
        String refusal = refusalOf(failure);
        if (refusal != null) {
            if (!isStale(failure)) {
                failures.note(group, instruction.getActionCase() + " was refused: " + refusal);
            }
        } else if (failure != null) {
            failures.note(group, instruction.getActionCase() + " failed: " + failure);
            LOG.error(
                    "event=instruction-failed shard={} action={}",
                    instruction.getShard(),
                    instruction.getActionCase(),
                    failure);
        } else if (Boolean.TRUE.equals(executed)) {
            failures.clear(group);
        }
        running.remove(group);
        if (failure instanceof RefusedException again && again.isRepeated()) {
            metrics.refused();
        } else if (refusal != null) {
            refused(instruction, refusal);
        }
    }

    /** The reason for the rejection; null if the instruction succeeded or failed in another way. */
    private static @Nullable String refusalOf(@Nullable Throwable failure) {
        if (failure instanceof RefusedException || failure instanceof IllegalArgumentException) {
            return String.valueOf(failure.getMessage());
        }
        return null;
    }

    private static boolean isStale(@Nullable Throwable failure) {
        return failure instanceof RefusedException refusal && refusal.stale();
    }

    private void refused(Instruction instruction, String why) {
        metrics.refused();
        LOG.warn(
                "event=instruction-refused shard={} action={} why=\"{}\"",
                instruction.getShard(),
                instruction.getActionCase(),
                why);
    }
}

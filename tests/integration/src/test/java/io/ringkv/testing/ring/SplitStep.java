package io.ringkv.testing.ring;

import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.server.replica.instruction.DiskSteps;
import org.jspecify.annotations.Nullable;

/**
 * Where a split is caught: before or after an instruction is carried out, or after a step on the disks of all servers.
 */
enum SplitStep {
    BEFORE_FENCE(Instruction.ActionCase.FENCE, null),
    AFTER_FENCE(Instruction.ActionCase.FENCE, null),
    BEFORE_SPLIT(Instruction.ActionCase.SPLIT, null),
    AFTER_SPLIT(Instruction.ActionCase.SPLIT, null),
    BEFORE_CHILD(Instruction.ActionCase.CREATE_CHILD, null),
    PREPARED_IN_LEDGER(Instruction.ActionCase.CREATE_CHILD, DiskSteps.Step.PREPARED_IN_LEDGER),
    DIRECTORY_MADE(Instruction.ActionCase.CREATE_CHILD, DiskSteps.Step.DIRECTORY_MADE),
    MEMBER_IN_LEDGER(Instruction.ActionCase.CREATE_CHILD, DiskSteps.Step.MEMBER_IN_LEDGER),
    AFTER_CHILD(Instruction.ActionCase.CREATE_CHILD, null),
    BEFORE_END(Instruction.ActionCase.END_SPLIT, null),
    AFTER_END(Instruction.ActionCase.END_SPLIT, null),
    /** Cancelled before the shard was told to split. */
    CANCELLED_IN_TIME(Instruction.ActionCase.SPLIT, null),
    /** Cancelled when the shard has split, and no manager knows. */
    CANCELLED_TOO_LATE(Instruction.ActionCase.SPLIT, null);

    final Instruction.ActionCase action;
    final DiskSteps.@Nullable Step disk;

    SplitStep(Instruction.ActionCase action, DiskSteps.@Nullable Step disk) {
        this.action = action;
        this.disk = disk;
    }

    /** Whether the instruction is carried out before the kill, without the managers learning of it. */
    boolean isAfterInstruction() {
        return name().startsWith("AFTER") || this == CANCELLED_TOO_LATE;
    }

    boolean isCarriedOut(Gate gate, Instruction instruction) {
        ReplicaReport leader = gate.report(gate.leader(instruction.getShard()), instruction.getShard());
        return leader != null
                && switch (action) {
                    case FENCE -> leader.getFenceOperation() == instruction.getOperation();
                    case SPLIT -> leader.hasSplit();
                    case END_SPLIT -> !leader.hasSplit() || leader.getSplit().getPurging();
                    default -> true;
                };
    }
}

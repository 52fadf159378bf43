package io.ringkv.manager.state.command;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.manager.operation.SplitPolicy;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;

/** Turns automatic splitting on or off, and sets its size limit. */
public record SetSplitPolicy(SplitPolicy policy) implements RequestedCommand {
    @Override
    public Decision decide(ClusterState state) {
        if (policy.equals(state.operations().splitPolicy())) {
            return Decision.nothing();
        }
        Feature needed = policy.grows() ? Feature.GROWING_SPLIT_SIZE : Feature.SPLITS;
        return !needed.isActive(state.level())
                ? Decision.refuse(
                        ErrorCode.SAFETY_REFUSED,
                        needed.refusal(state.level(), policy.grows() ? "The split size auto" : "Splitting"))
                : Decision.of(ManagerEvent.newBuilder().setSplitPolicySet(policy.toMessage()));
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setSetSplitPolicy(policy.toMessage());
    }
}

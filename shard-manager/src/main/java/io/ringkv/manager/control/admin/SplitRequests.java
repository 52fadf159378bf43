package io.ringkv.manager.control.admin;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.control.split.SplitCheck;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.operation.SplitPolicy;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.Refusal;
import io.ringkv.manager.state.command.SetSplitPolicy;
import io.ringkv.manager.state.command.operation.StartOperation;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterPlan;
import io.ringkv.rpc.SetAutoSplit;
import io.ringkv.rpc.StartSplit;
import io.ringkv.support.text.ByteSize;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks and plans an operator's requests about splits. One instance answers one request; confined to the control
 * thread.
 */
final class SplitRequests {
    private final ClusterState state;
    private final ClusterController controller;
    private final SplitCheck check;

    SplitRequests(ClusterState state, ClusterController controller) {
        this.state = state;
        this.controller = controller;
        this.check = new SplitCheck(state, controller.heartbeats(), controller::isHealthy);
    }

    /** The command that starts the split; null if it runs or has happened. */
    @Nullable
    StartOperation command(StartSplit request) {
        ManagedShard shard = find(request);
        if (isStarted(shard, request)) {
            return null;
        }
        Token token = Split.middleOf(shard.record().range());
        SplitCheck.Obstacle obstacle = check.obstacle(shard, token, request.getForce());
        if (obstacle != null) {
            boolean endsSoon = !obstacle.isLasting() && isChangingLeader(shard);
            throw RingKvException.builder(endsSoon ? ErrorCode.UNAVAILABLE : ErrorCode.SAFETY_REFUSED)
                    .sentence(refusal(shard, obstacle))
                    .advice(obstacle.advice())
                    .build();
        }
        Split split = new Split(token, state.nextShard(), controller.newGroup());
        return new StartOperation(OperationOrder.split(
                shard.record().id(), split, "the lower half becomes shard " + split.child(), Requester.OPERATOR));
    }

    /** The balancer may move a leader at any time, for about a second. The client then repeats its request. */
    private boolean isChangingLeader(ManagedShard shard) {
        Operation running = state.operations().of(shard.record().id());
        return running != null && running.order().kind() == OperationKind.TRANSFER_LEADER;
    }

    /**
     * The command that changes the policy; null if nothing changes. A refused one is not logged: older managers could
     * not read it.
     */
    @Nullable
    SetSplitPolicy command(SetAutoSplit request) {
        SetSplitPolicy command = new SetSplitPolicy(policy(request));
        Decision decision = command.decide(state);
        if (decision.refusal() != null) {
            throw decision.refusal().toException();
        }
        return decision.events().isEmpty() ? null : command;
    }

    private SplitPolicy policy(SetAutoSplit request) {
        SplitPolicy present = state.operations().splitPolicy();
        boolean isOn = request.hasOn() ? request.getOn() : present.isOn();
        if (!request.hasSize()) {
            return new SplitPolicy(isOn, present.bytes(), present.grows());
        }
        if (request.getSize().equals("auto")) {
            return SplitPolicy.growing(isOn, state.replicationFactor());
        }
        try {
            return new SplitPolicy(isOn, ByteSize.parse(request.getSize()).bytes());
        } catch (IllegalArgumentException e) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "The split size is not valid", e);
        }
    }

    ClusterPlan plan(StartSplit request) {
        ClusterPlan.Builder plan = ClusterPlan.newBuilder().setRingEpoch(state.ringEpoch());
        ManagedShard shard = find(request);
        ShardRecord record = shard.record();
        if (isStarted(shard, request)) {
            return plan.addEffects("The split of shard " + record.id() + " has already started.")
                    .build();
        }
        Token token = Split.middleOf(record.range());
        SplitCheck.Obstacle obstacle = check.obstacle(shard, token, request.getForce());
        if (obstacle != null) {
            return plan.addRefusals(refusal(shard, obstacle) + ". " + obstacle.advice())
                    .build();
        }
        String servers = record.voters().stream()
                .map(voter -> state.labelOf(voter))
                .sorted()
                .collect(Collectors.joining(", "));
        return plan.setStepsTotal(1)
                .addEffects("Shard " + record.id() + " keeps "
                        + new TokenRange(token, record.range().endInclusive()) + ", which stays available.")
                .addEffects("New shard " + state.nextShard() + " gets "
                        + new TokenRange(record.range().startExclusive(), token) + ", on " + servers + ".")
                .addEffects("Each of these servers copies about " + SplitCheck.mebibytes(check.storedBytesOf(shard) / 2)
                        + " on its own disk. Those keys, and all scans, wait until the new shard has a leader.")
                .build();
    }

    ClusterPlan plan(SetAutoSplit request) {
        ClusterPlan.Builder plan = ClusterPlan.newBuilder().setRingEpoch(state.ringEpoch());
        SplitPolicy policy = policy(request);
        Refusal refusal = new SetSplitPolicy(policy).decide(state).refusal();
        if (refusal != null) {
            return plan.addRefusals(refusal.sentence() + ". " + refusal.advice())
                    .build();
        }
        long limit = SplitCheck.splitBytes(state, policy);
        long large = state.shards().values().stream()
                .filter(shard -> check.bytesOf(shard) > limit)
                .count();
        return plan.addEffects("Automatic splitting will be " + (policy.isOn() ? "on" : "off") + ". Shards above "
                        + SplitCheck.mebibytes(limit) + ": " + large + " of "
                        + state.shards().size() + ".")
                .build();
    }

    /** Adds to the reply which operation splits the shard, and the child's number. */
    static ChangeReply describe(ChangeReply.Builder reply, ChangeRequest request, ClusterState state) {
        if (!request.hasStartSplit()) {
            return reply.build();
        }
        ShardId id = new ShardId(request.getStartSplit().getShard());
        Operation running = state.operations().of(id);
        Split split = running == null ? null : running.order().split();
        if (running != null && split != null) {
            return reply.setOperation(running.number())
                    .setChildShard(split.child().value())
                    .build();
        }
        ManagedShard child = state.childOf(state.requireShard(id));
        return reply.setChildShard(child == null ? 0 : child.record().id().value())
                .build();
    }

    private boolean isStarted(ManagedShard shard, StartSplit request) {
        Operation running = state.operations().of(shard.record().id());
        return (running != null && running.order().split() != null && running.undoGoal() == null)
                || (request.getRangeEpoch() != 0
                        && request.getRangeEpoch() < shard.record().rangeEpoch());
    }

    private static String refusal(ManagedShard shard, SplitCheck.Obstacle obstacle) {
        return "Shard " + shard.record().id() + " cannot be split: " + obstacle.reason();
    }

    private ManagedShard find(StartSplit request) {
        return StateQueries.shard(state, request.getShard());
    }
}

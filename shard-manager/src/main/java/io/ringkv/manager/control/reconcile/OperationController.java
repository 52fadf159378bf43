package io.ringkv.manager.control.reconcile;

import static com.google.common.base.Preconditions.checkState;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.control.OperationSettings;
import io.ringkv.manager.control.Proposals;
import io.ringkv.manager.control.health.ShardObserver;
import io.ringkv.manager.operation.CommittedShardState;
import io.ringkv.manager.operation.LeaderObservation;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationAction;
import io.ringkv.manager.operation.OperationDriver;
import io.ringkv.manager.operation.OperationStep;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.placement.ReplicaFaults;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.operation.AdvanceOperation;
import io.ringkv.manager.state.command.operation.UndoOperation;
import io.ringkv.rpc.Instruction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Drives running operations: proposes step transitions based on reports, and gives servers the instructions for the
 * current steps. Its only state is when this leader first saw each operation at its current step. Confined to the
 * control thread.
 */
public final class OperationController {

    private final ShardObserver observer;
    private final Function<ManagedShard, ReplicaFaults> faults;
    private final OperationSettings settings;
    private final Proposals proposals;
    private final Map<Long, Clock> clocks = new TreeMap<>();
    private ClusterState state;
    private long nowMillis;

    /** Running operations by the servers they concern. */
    private Map<ServerId, List<Long>> concerning = Map.of();

    /** Since when an operation has been as it is. */
    private record Clock(long changes, long sinceMillis) {}

    /** @param faults what is wrong with the voters of a shard */
    public OperationController(
            ShardObserver observer,
            Function<ManagedShard, ReplicaFaults> faults,
            OperationSettings settings,
            ClusterState state,
            Proposals proposals) {
        this.observer = observer;
        this.faults = faults;
        this.settings = settings;
        this.proposals = proposals;
        this.state = state;
        update(state);
    }

    /** Follows a change of the replicated state. */
    public void update(ClusterState newer) {
        state = newer;
        clocks.keySet().retainAll(newer.operations().running().keySet());
        Map<ServerId, List<Long>> byServer = new TreeMap<>();
        for (Operation operation : newer.operations().running().values()) {
            clockOf(operation);
            ShardObserver.serversConcerned(shardOf(operation), operation.order())
                    .forEach(server -> byServer.computeIfAbsent(server, first -> new ArrayList<>())
                            .add(operation.number()));
        }
        concerning = byServer;
    }

    /** Advances time and proposes what follows for all operations. */
    public void tick(long now) {
        nowMillis = now;
        List.copyOf(state.operations().running().keySet()).forEach(this::drive);
    }

    /** A server has reported; proposes what follows for the operations that concern it. */
    public void reported(ServerId server) {
        List.copyOf(concerning.getOrDefault(server, List.of())).forEach(this::drive);
    }

    private boolean needsEarlyCopy(Operation split) {
        LeaderObservation leader = observer.leader(shardOf(split));
        return split.order().requester() == Requester.POLICY
                && state.operations().splitPolicy().needsEarlyCopy(leader == null ? 0 : leader.dataBytes());
    }

    /** What the server is to do now for operations. */
    public List<Instruction> instructionsFor(ServerId server) {
        List<Instruction> instructions = new ArrayList<>();
        for (long number : concerning.getOrDefault(server, List.of())) {
            Operation operation = state.operations().running().get(number);
            if (operation != null
                    && next(operation) instanceof OperationAction.Instruct act
                    && act.server().equals(server)) {
                instructions.add(Instructions.of(state, shardOf(operation), number, act));
            }
            if (operation != null && operation.step() == OperationStep.SPLIT) {
                instructions.add(Instructions.copyHalf(
                        shardOf(operation),
                        operation,
                        Objects.requireNonNull(operation.order().split()),
                        needsEarlyCopy(operation)));
            }
        }
        return instructions;
    }

    /** What each running operation is waiting for, by number, as human-readable text. */
    public Map<Long, String> waits() {
        Map<Long, String> waits = new TreeMap<>();
        state.operations()
                .running()
                .forEach(
                        (number, operation) -> waits.put(number, next(operation).waitsFor()));
        return waits;
    }

    private void drive(long number) {
        Operation operation = state.operations().running().get(number);
        if (operation == null) {
            return;
        }
        switch (next(operation)) {
            case OperationAction.Advance advance ->
                proposals.propose(
                        subject(operation), new AdvanceOperation(number, operation.changes(), advance.facts()));
            case OperationAction.Undo undo ->
                proposals.propose(
                        subject(operation),
                        new UndoOperation(number, operation.changes(), undo.goal(), undo.cause(), undo.epochSeen()));
            case OperationAction.Wait _, OperationAction.Instruct _ -> {
                // Nothing is logged. A server gets its instructions with the replies to its heartbeats.
            }
        }
    }

    private static String subject(Operation operation) {
        return "operation " + operation.number();
    }

    private OperationAction next(Operation operation) {
        ManagedShard shard = shardOf(operation);
        CommittedShardState committed = state.committedStateOf(shard.record().id());
        if (committed == null) {
            throw new IllegalStateException("shard " + shard.record().id() + " has no committed state");
        }
        boolean isPaused = state.operations().paused();
        if (isPaused && operation.isHeldByPause()) {
            // The time of a pause does not count.
            clocks.put(operation.number(), new Clock(operation.changes(), nowMillis));
        }
        Split split = operation.order().split();
        if (split != null && observer.isSplitUnpublished(shard)) {
            // Above all, an undo must not end: the split came before its fence.
            return new OperationAction.Wait("the split to be published");
        }
        ManagedShard observed = split != null && operation.step() == OperationStep.CREATE_CHILD
                ? state.requireShard(split.child())
                : shard;
        return OperationDriver.next(
                operation,
                committed,
                observer.of(state, observed, operation.order(), faults.apply(shard)),
                nowMillis - clockOf(operation).sinceMillis(),
                isPaused,
                settings.driver());
    }

    private Clock clockOf(Operation operation) {
        Clock clock = clocks.get(operation.number());
        if (clock == null || clock.changes() != operation.changes()) {
            clock = new Clock(operation.changes(), nowMillis);
            clocks.put(operation.number(), clock);
        }
        return clock;
    }

    private ManagedShard shardOf(Operation operation) {
        ManagedShard shard = state.shards().get(operation.order().shard());
        checkState(shard != null, "operation %s changes a shard that does not exist", operation.number());
        return shard;
    }
}

package io.ringkv.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ShardId;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationStatus;
import io.ringkv.manager.operation.OperationStep;
import io.ringkv.rpc.CancelOperation;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.SetAutoSplit;
import io.ringkv.rpc.StartSplit;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Interrupts a split at each of its steps. It must end done or undone, with the invariants of {@link ShardModel}. */
class SplitSimulationTest {
    private static final ShardId PARENT = new ShardId(1);

    private SimulatedCluster cluster = settled(3, 3);

    enum Fault {
        LEADER_CRASHES,
        FOLLOWER_VANISHES,
        FOLLOWER_LOSES_FILES,
        MANAGER_CHANGES,
        CANCELLED
    }

    @ParameterizedTest
    @EnumSource
    void endsDoneOrUndoneAfter(Fault fault) {
        for (OperationStep step : List.of(OperationStep.FENCE_SPLIT, OperationStep.SPLIT, OperationStep.CREATE_CHILD)) {
            for (int delayMillis : List.of(0, 400, 800)) {
                cluster = settled(3, 3);
                startSplit();
                await(() -> isAt(step));
                cluster.queue.runFor(delayMillis);
                inject(fault);
                cluster.settle();

                boolean isDone = operation().status() == OperationStatus.DONE;
                assertThat(cluster.shards)
                        .as("%s, %d ms into %s", fault, delayMillis, step)
                        .hasSize(isDone ? 2 : 1);
                assertThat(isDone || step != OperationStep.CREATE_CHILD)
                        .as("a published split is final")
                        .isTrue();
            }
        }
    }

    @Test
    void aLateSplitHasNoEffectAfterTheCancellation() {
        ServerModel leader = leader().server;
        leader.delayed.add(Instruction.ActionCase.SPLIT);
        startSplit();
        await(() -> !leader.underWay.isEmpty());
        inject(Fault.CANCELLED);
        cluster.settle();

        leader.deliver(leader.underWay.get(0));
        cluster.queue.runFor(5_000);

        assertThat(operation().status()).isEqualTo(OperationStatus.CANCELLED);
        assertThat(leader().splits).isZero();
    }

    @Test
    void aSplitThatOvertakesTheCancellationIsCompleted() {
        ServerModel leader = leader().server;
        leader.delayed.add(Instruction.ActionCase.SPLIT);
        startSplit();
        await(() -> !leader.underWay.isEmpty());
        inject(Fault.CANCELLED);
        await(() -> isAt(OperationStep.UNDO_FENCE));

        leader.deliver(leader.underWay.get(0));
        cluster.settle();

        assertThat(operation().status()).isEqualTo(OperationStatus.DONE);
        assertThat(cluster.shards).hasSize(2);
    }

    @Test
    void aFirstVoterThatCannotCreateItsCopyIsRebuiltBeforeTheHandoverEnds() {
        ServerModel follower = follower();
        follower.delayed.add(Instruction.ActionCase.CREATE_CHILD);
        startSplit();

        await(() -> leader().split != null && leader().split.getPurging());

        assertThat(Objects.requireNonNull(cluster.shards.get(2)).holders()).hasSize(3);
        assertThat(cluster.checks.done()).containsKeys(OperationKind.REMOVE_REPLICA, OperationKind.ADD_REPLICA);
        cluster.settle();
    }

    @Test
    void splitsUntilEveryServerHasAReplicaOnlyWhenTurnedOn() {
        cluster = settled(4, 1);
        assertThat(cluster.shards).hasSize(1);

        cluster.ask(ChangeRequest.newBuilder()
                .setSetAutoSplit(SetAutoSplit.newBuilder().setOn(true)));
        await(() -> cluster.shards.size() == 4);
        cluster.settle();

        assertThat(cluster.shards).hasSize(4);
        assertThat(cluster.present())
                .allMatch(server -> cluster.managers.state().shardsOn(server.id).size() == 1);
    }

    private void inject(Fault fault) {
        ServerModel victim = fault == Fault.LEADER_CRASHES ? leader().server : follower();
        switch (fault) {
            case LEADER_CRASHES -> {
                victim.crash();
                cluster.queue.in(5_000, victim::start);
            }
            case FOLLOWER_VANISHES -> {
                victim.vanish();
                cluster.addServer();
            }
            case FOLLOWER_LOSES_FILES -> {
                victim.crash();
                victim.lose(cluster.shards.values());
                victim.start();
            }
            case MANAGER_CHANGES -> cluster.managers.elect();
            case CANCELLED ->
                cluster.ask(ChangeRequest.newBuilder()
                        .setCancelOperation(CancelOperation.newBuilder()
                                .setNumber(operation().number())));
        }
    }

    private static SimulatedCluster settled(int servers, int replicationFactor) {
        SimulatedCluster cluster = new SimulatedCluster(1, Sabotage.NONE, servers, 1, replicationFactor);
        cluster.place();
        cluster.settle();
        return cluster;
    }

    private void startSplit() {
        cluster.ask(
                ChangeRequest.newBuilder().setStartSplit(StartSplit.newBuilder().setShard(PARENT.value())));
    }

    private boolean isAt(OperationStep step) {
        Operation running = cluster.managers.state().operations().split();
        return running != null && running.step() == step;
    }

    private Operation operation() {
        return Objects.requireNonNull(cluster.managers.state().operations().find(1));
    }

    private ReplicaModel leader() {
        return Objects.requireNonNull(cluster.managers.shard(PARENT.value()).leader());
    }

    private ServerModel follower() {
        return cluster.present().stream()
                .filter(server -> server != leader().server)
                .findFirst()
                .orElseThrow();
    }

    private void await(BooleanSupplier condition) {
        long until = cluster.queue.now() + 300_000;
        while (!condition.getAsBoolean()) {
            assertThat(cluster.queue.now()).as(cluster::describe).isLessThan(until);
            cluster.queue.step();
        }
    }
}

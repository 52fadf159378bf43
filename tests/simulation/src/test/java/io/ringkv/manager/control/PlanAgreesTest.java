package io.ringkv.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.placement.OperationLimits;
import io.ringkv.manager.placement.ServerView;
import io.ringkv.manager.placement.plan.Plan;
import io.ringkv.manager.placement.plan.PlannedChange;
import io.ringkv.manager.state.Clusters;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.DrainServer;
import io.ringkv.rpc.PauseOperations;
import io.ringkv.rpc.SetReplicationFactor;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What a plan says before a change is what then happens in the {@link SimulatedCluster}, where nothing hinders it: as
 * many copies; no fewer replicas on the way; leader changes and time within a factor, since who is elected is chance,
 * and an operation waits for heartbeats.
 */
class PlanAgreesTest {

    private static final OperationLimits LIMITS = new OperationLimits(
            OperationLimits.DEFAULTS.changesPerServer(),
            OperationLimits.DEFAULTS.changesPerCluster(),
            OperationLimits.DEFAULTS.transfersPerCluster(),
            OperationLimits.DEFAULTS.serversPerChange(),
            SimulatedCluster.BYTES_PER_SECOND,
            OperationLimits.DEFAULTS.overheadMillis());

    /** Time may be so many times what was planned, or the other way round. */
    private static final int TIME_FACTOR = 3;

    private static final long STARTING_MILLIS = 20_000;
    private static final int SERVERS = 5;
    private static final int SHARDS = 8;
    private static final int SEEDS = 8;

    /** Other numbers of replicas than 3. */
    private static final List<Integer> FACTORS = List.of(1, 2, 4, 5);

    @ParameterizedTest
    @MethodSource("worlds")
    void joining(long seed, List<String> zones) {
        SimulatedCluster cluster = settled(seed, zones);
        int next = cluster.servers.lastKey() + 1;
        List<ServerView> joining = List.of(
                ServerView.active(Clusters.server(next), "a", cluster.zoneOf(next)),
                ServerView.active(Clusters.server(next + 1), "b", cluster.zoneOf(next + 1)));

        agrees(cluster, new PlannedChange.Join(joining), () -> {
            cluster.addServer();
            cluster.addServer();
        });
    }

    @ParameterizedTest
    @MethodSource("worlds")
    void draining(long seed, List<String> zones) {
        SimulatedCluster cluster = settled(seed, zones);

        agrees(
                cluster,
                new PlannedChange.Drain(Clusters.server(2)),
                () -> cluster.ask(ChangeRequest.newBuilder()
                        .setDrainServer(DrainServer.newBuilder()
                                .setServer(Clusters.server(2).toString())
                                .setOn(true))));
    }

    @ParameterizedTest
    @MethodSource("worlds")
    void changingTheReplicationFactor(long seed, List<String> zones) {
        SimulatedCluster cluster = settled(seed, zones);
        int factor = FACTORS.get((int) (seed % FACTORS.size()));

        agrees(
                cluster,
                new PlannedChange.Replication(factor),
                () -> cluster.ask(ChangeRequest.newBuilder()
                        .setSetReplicationFactor(
                                SetReplicationFactor.newBuilder().setReplicationFactor(factor))));
    }

    @ParameterizedTest
    @MethodSource("worlds")
    void repairing(long seed, List<String> zones) {
        SimulatedCluster cluster = settled(seed, zones);
        pause(cluster, true);
        Objects.requireNonNull(cluster.servers.get(3)).crash();
        cluster.queue.runFor(20_000);

        agrees(cluster, new PlannedChange.Nothing(), () -> pause(cluster, false));
    }

    static Stream<Arguments> worlds() {
        return LongStream.rangeClosed(1, SEEDS)
                .boxed()
                .flatMap(seed ->
                        Stream.of(List.of(""), List.of("east", "west")).map(zones -> Arguments.of(seed, zones)));
    }

    private static SimulatedCluster settled(long seed, List<String> zones) {
        SimulatedCluster cluster = new SimulatedCluster(seed, Sabotage.NONE, SERVERS, SHARDS, 3, zones);
        cluster.place();
        cluster.settle();
        return cluster;
    }

    private static void pause(SimulatedCluster cluster, boolean paused) {
        cluster.ask(ChangeRequest.newBuilder()
                .setPauseOperations(PauseOperations.newBuilder().setPaused(paused)));
        cluster.queue.runFor(100);
    }

    private static void agrees(SimulatedCluster cluster, PlannedChange change, Runnable deed) {
        ClusterController controller = Objects.requireNonNull(
                Objects.requireNonNull(cluster.managers.leader()).controller());
        Plan plan = Plan.of(controller.placementView(), change, LIMITS);
        assertThat(plan.isPossible()).as("%s", plan.refusals()).isTrue();
        cluster.shards.values().forEach(ShardModel::restartCount);
        int copiedBefore = cluster.checks.copied();
        long begin = cluster.queue.now();

        deed.run();
        cluster.queue.runFor(10_000);
        cluster.rest();

        long millis = cluster.queue.now() - cluster.managers.stillMillis() - begin;
        int leaderChanges = cluster.shards.values().stream()
                .mapToInt(ShardModel::leaderChanges)
                .sum();
        int fewest = cluster.shards.values().stream()
                .mapToInt(ShardModel::fewestVoters)
                .min()
                .orElseThrow();
        String what = change + ": planned " + plan.cost() + "; copied " + (cluster.checks.copied() - copiedBefore)
                + ", leader changes " + leaderChanges + ", fewest voters " + fewest + ", millis " + millis;
        assertThat(cluster.checks.copied() - copiedBefore)
                .as(what)
                .isEqualTo(plan.cost().replicasCopied());
        assertThat(fewest).as(what).isGreaterThanOrEqualTo(plan.cost().lowestReplicas());
        assertThat(leaderChanges).as(what).isLessThanOrEqualTo(2 * plan.cost().leaderChanges() + SHARDS / 2);
        assertThat(millis)
                .as(what)
                .isBetween(
                        plan.cost().estimatedMillis() / TIME_FACTOR,
                        plan.cost().estimatedMillis() * TIME_FACTOR + STARTING_MILLIS);
    }
}

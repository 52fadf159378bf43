package io.ringkv.manager.node;

import static io.ringkv.manager.state.Clusters.server;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.membership.roster.ChangePhase;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.command.membership.AdvanceManagerChange;
import io.ringkv.manager.state.command.membership.RegisterStandby;
import io.ringkv.manager.state.command.membership.StartManagerChange;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.manager.state.command.server.RegisterServer;
import io.ringkv.manager.state.command.server.RemoveServer;
import io.ringkv.rpc.Readiness;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The first three nodes have the managers with their numbers. */
final class ReadinessRuleTest {
    private static final Readiness READY = Readiness.getDefaultInstance();

    private final Clusters.Log log = new Clusters.Log();
    private final Set<ServerId> behind = new HashSet<>();
    private final Set<ServerId> away = new HashSet<>();
    private final Set<ManagerId> lostManagers = new HashSet<>();

    @Test
    void aNodeWaitsForItsOwnReplicasButNotForThoseOfOthers() {
        form(3, 3);
        behind.addAll(List.of(server(1), server(2)));
        away.add(server(2));

        assertThat(verdict(1).getWaitsFor()).contains("its replicas of 3 shards");
        assertThat(verdict(3)).isEqualTo(READY);
    }

    @Test
    void anEmptyNodeAtANewAddressWaitsForTheReplicasOfAMissingOne() {
        form(3, 3);
        join(4, 4);
        assertThat(verdict(4)).isEqualTo(READY);

        behind.add(server(3));
        assertThat(verdict(4).getWaitsFor()).contains("the missing replicas of 3 shards");
        assertThat(verdict(1)).isEqualTo(READY);
    }

    @Test
    void aNodeWithSomeReplicasWaitsForTheRebuildOfOneThatIsDown() {
        form(6, 3);
        log.apply(new MarkServer(server(6), ServerState.ACTIVE, ServerState.DOWN));

        assertThat(verdict(3).getWaitsFor()).contains("the missing replicas of 3 shards");
        assertThat(List.of(1, 2, 4, 5)).allMatch(survivor -> verdict(survivor).equals(READY));
    }

    @Test
    void anEmptiedNodeWaitsForTheRebuildWhereverItGoesAndTheSurvivorsDoNot() {
        form(5, 3);
        remove(5);
        join(9, 5);

        assertThat(verdict(9).getWaitsFor()).contains("the missing replicas of 3 shards");
        assertThat(List.of(1, 2, 3, 4)).allMatch(survivor -> verdict(survivor).equals(READY));
        away.add(server(1));
        assertThat(verdict(9).getWaitsFor()).isNotEmpty();
    }

    @Test
    void aShardWithoutAMajorityLeavesItsLastNodeReadyOnlyForNow() {
        form(3, 3);
        behind.add(server(1));
        away.addAll(List.of(server(2), server(3)));

        assertThat(verdict(1)).isEqualTo(READY.toBuilder().setProvisional(true).build());
    }

    @Test
    void aNodeWaitsUntilItsManagerHasReplacedTheLostMember() {
        form(3, 3);
        lostManagers.add(new ManagerId(1));
        assertThat(verdict(1).getWaitsFor()).contains("its manager");
        assertThat(verdict(2)).isEqualTo(READY);

        log.apply(new RegisterStandby(new ManagerId(9), "", Clusters.addresses(1)));
        change(1, false);
        assertThat(verdict(1).getWaitsFor()).contains("its manager");

        change(9, true);
        assertThat(verdict(1)).isEqualTo(READY);
    }

    @Test
    void aFurtherNodeIsReadyWhileAReplicaMovesToItAndWithASingleReplica() {
        form(3, 1);
        join(4, 4);
        behind.add(server(4));
        log.apply(Clusters.move(1, 2, 4));

        assertThat(verdict(4)).isEqualTo(READY);
    }

    private void form(int nodes, int replicationFactor) {
        List<ManagerRecord> managers = IntStream.rangeClosed(1, 3)
                .mapToObj(node -> new ManagerRecord(
                        new ManagerId(node),
                        "m" + node,
                        Clusters.addresses(node).client(),
                        "h:1" + node,
                        "h:2" + node))
                .toList();
        log.placed(new BootstrapRecord(
                Clusters.CLUSTER,
                new GroupId(new UUID(8, 8)),
                managers,
                new ClusterSettings(nodes, nodes, replicationFactor)));
    }

    private void join(int number, int address) {
        log.apply(new RegisterServer(server(number), "", Clusters.addresses(address), "", "1.0", 1));
        log.apply(new MarkServer(server(number), ServerState.JOINING, ServerState.ACTIVE));
    }

    private void remove(int number) {
        log.apply(new MarkServer(server(number), ServerState.ACTIVE, ServerState.DOWN));
        log.apply(new RemoveServer(server(number), true));
        away.add(server(number));
        behind.add(server(number));
    }

    private void change(int manager, boolean isAddition) {
        log.apply(new StartManagerChange(new ManagerId(manager), isAddition, false, "for a test"));
        log.apply(new AdvanceManagerChange(log.state().managers().changes(), ChangePhase.DONE, ""));
    }

    private Readiness verdict(int number) {
        return new ReadinessRule(
                        log.state(),
                        (voter, shard) -> !behind.contains(voter),
                        away::contains,
                        member -> !lostManagers.contains(member))
                .of(server(number));
    }
}

package io.ringkv.manager.node;

import static io.ringkv.manager.state.Clusters.server;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.membership.roster.ChangePhase;
import io.ringkv.manager.membership.roster.GroupObservation;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.membership.roster.MemberProgress;
import io.ringkv.manager.membership.roster.MissedHeartbeatTracker;
import io.ringkv.manager.membership.roster.RosterLimits;
import io.ringkv.manager.membership.roster.RosterPolicy;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.command.membership.AdvanceManagerChange;
import io.ringkv.manager.state.command.membership.RegisterStandby;
import io.ringkv.manager.state.command.membership.StartManagerChange;
import io.ringkv.manager.state.command.server.DrainServer;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.manager.state.command.server.RemoveServer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The server and the manager of a node have the same number. The nodes hold no replicas. */
final class NodeRulesTest {
    private final Set<ManagerId> stopped = new HashSet<>();
    private Clusters.Log log = new Clusters.Log();

    @Test
    void noOrderOfDrainsAndRemovalsCostsTheGroupAMemberAndEachEndsWithOneNode() {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            form(seed % 2 == 0 ? 3 : 1, 5);
            for (int step = 0; step < 2_000 && stopped.size() < 4; step++) {
                int node = 1 + random.nextInt(5);
                int action = random.nextInt(8);
                if (action < 2 && rules().againstDraining(server(node)) == null) {
                    log.apply(new DrainServer(server(node), true));
                } else if (action == 2) {
                    log.apply(new DrainServer(server(node), false));
                } else if (action == 3 && rules().againstRemoving(server(node)) == null) {
                    log.apply(new RemoveServer(server(node), false));
                    if (!log.registered(node).isPresent()) {
                        stopped.add(new ManagerId(node));
                    }
                } else {
                    advance();
                }
                assertThat(roster().memberIds())
                        .as("seed %d", seed)
                        .isNotEmpty()
                        .noneMatch(stopped::contains);
            }
            assertThat(stopped).as("seed %d", seed).hasSize(4);
            assertThat(rules().staffing().wanted()).isEqualTo(1);
        }
    }

    @Test
    void theOnlyManagerIsHandedOverOrElseNotDrained() {
        form(1, 1);
        assertThat(requireNonNull(rules().againstDraining(server(1))).sentence())
                .contains("last manager");

        join(2);
        assertThat(requireNonNull(rules().againstRemoving(server(1))).advice()).contains("node drain s1");
        log.apply(new DrainServer(server(1), true));
        assertThat(requireNonNull(rules().againstRemoving(server(1))).code()).isEqualTo(ErrorCode.UNAVAILABLE);

        assertThat(settle()).containsExactly(new ManagerId(2));
        assertThat(rules().againstRemoving(server(1))).isNull();
    }

    @Test
    void aDeadNodeHasToGoBeforeALiveOne() {
        form(3, 3);
        stopped.add(new ManagerId(3));
        log.apply(new MarkServer(server(3), ServerState.ACTIVE, ServerState.DOWN));
        assertThat(requireNonNull(rules().againstDraining(server(2))).sentence())
                .endsWith("no answer from s3");
        assertThat(rules().effectsOfStopping(server(2)))
                .singleElement()
                .asString()
                .contains("no majority");

        assertThat(rules().againstRemoving(server(3))).isNull();
        log.apply(new RemoveServer(server(3), true));

        assertThat(settle()).containsExactly(new ManagerId(1), new ManagerId(2));
        assertThat(rules().againstDraining(server(2))).isNull();
    }

    @Test
    void aShrunkGroupGrowsBackWithTheThirdNodeAndNotWithTheSecond() {
        form(3, 3);
        log.apply(new DrainServer(server(2), true));
        log.apply(new DrainServer(server(3), true));
        assertThat(settle()).hasSize(1);

        join(4);
        assertThat(settle()).hasSize(1);
        join(5);
        assertThat(settle()).hasSize(3);
    }

    @Test
    void aDrainThatEndsHalfwayLeavesNoExtraMember() {
        form(1, 2);
        log.apply(new DrainServer(server(1), true));
        advance();
        advance();
        assertThat(roster().members()).hasSize(2);

        log.apply(new DrainServer(server(1), false));

        assertThat(settle()).hasSize(1);
    }

    private void form(int members, int nodes) {
        stopped.clear();
        List<ManagerRecord> first = IntStream.rangeClosed(1, members)
                .mapToObj(node -> new ManagerRecord(
                        new ManagerId(node),
                        "m" + node,
                        Clusters.addresses(node).client(),
                        "h:1" + node,
                        "h:2" + node))
                .toList();
        log = new Clusters.Log()
                .withActiveServers(new BootstrapRecord(
                        Clusters.CLUSTER, new GroupId(new UUID(8, 8)), first, new ClusterSettings(members, 1, 1)));
        IntStream.rangeClosed(members + 1, nodes).forEach(this::join);
    }

    private void join(int node) {
        log.apply(Clusters.register(node));
        log.apply(new MarkServer(server(node), ServerState.JOINING, ServerState.ACTIVE));
        standBy(node);
    }

    private void standBy(int node) {
        log.apply(new RegisterStandby(new ManagerId(node), "", Clusters.addresses(node)));
    }

    private Set<ManagerId> settle() {
        IntStream.range(0, 20).forEach(step -> advance());
        return roster().memberIds();
    }

    /** Starts or finishes one change of the group. A member that has left returns as a standby. */
    private void advance() {
        var running = roster().change();
        if (running != null) {
            log.apply(new AdvanceManagerChange(running.number(), ChangePhase.DONE, ""));
            if (!running.addition() && !stopped.contains(running.manager().id())) {
                standBy((int) running.manager().id().value());
            }
            return;
        }
        Set<ManagerId> members = roster().memberIds();
        Map<ManagerId, MemberProgress> progress = new TreeMap<>();
        members.forEach(member -> progress.put(member, new MemberProgress(stopped.contains(member) ? 9_000 : 0, 0)));
        var change = new RosterPolicy(RosterLimits.DEFAULTS)
                .next(
                        roster(),
                        rules().staffing(),
                        new GroupObservation(true, 1, members.iterator().next(), members, false, null, progress),
                        new MissedHeartbeatTracker(200, 2_000),
                        // The last heartbeat of a removed node still counts for some seconds.
                        standby -> true);
        if (change != null) {
            log.apply(new StartManagerChange(change.manager().id(), change.addition(), false, change.reason()));
        }
    }

    private ManagerRoster roster() {
        return log.state().managers();
    }

    private NodeRules rules() {
        return new NodeRules(log.state(), manager -> !stopped.contains(manager));
    }
}

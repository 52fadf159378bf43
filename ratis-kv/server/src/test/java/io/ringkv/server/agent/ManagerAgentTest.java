package io.ringkv.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Await;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.support.rpc.ChannelCache;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the agent against fake managers, over real connections. */
class ManagerAgentTest extends AgentWithManagers {
    @Test
    void findsTheLeaderFromAnyManagerAndReports() {
        FakeManager leader = manager(1);
        FakeManager follower = manager(2);
        follower.follow(leader);
        publish(1, leader, follower);

        agent(null, follower).start();

        Await.until("reports", () -> leader.heartbeats.size() >= 3);
        assertThat(joined).containsExactly(CLUSTER);
        assertThat(leader.heartbeats.get(0).getServerId()).isEqualTo(SELF.value());
        assertThat(leader.heartbeats.get(2).getSequence())
                .isGreaterThan(leader.heartbeats.get(1).getSequence());
        assertThat(leader.registrations.get(0).getRingEpochSeen()).isEqualTo(1);
    }

    @Test
    void waitsUntilTheClusterExists() {
        FakeManager manager = manager(1);
        agent(null, manager).start();
        Await.until("it is looked for", () -> manager.maps.current().isEmpty());
        assertThat(manager.registrations).isEmpty();

        publish(1, manager);

        Await.until("reports", () -> !manager.heartbeats.isEmpty());
    }

    @Test
    void passesInstructionsOnAndSaysSoonWhatCameOfThem() {
        FakeManager manager = manager(1);
        publish(1, manager);
        manager.instructions.add(Instruction.newBuilder().setShard(5).build());

        agent(CLUSTER, manager).start();

        Await.until(
                "the new replica is reported",
                () -> manager.heartbeats.stream().anyMatch(heartbeat -> heartbeat.getReplicasCount() == 1));
        assertThat(host.termsObeyed()).containsExactly(7L);
        Await.until("who leads is published", () -> maps.leader(new ShardId(5)).isPresent());
        assertThat(maps.leader(new ShardId(5)).orElseThrow().server()).isEqualTo(SELF);
    }

    @Test
    void goesOnAtAnotherManagerWhenTheLeaderDies() {
        FakeManager first = manager(1);
        FakeManager second = manager(2);
        second.follow(first);
        publish(1, first, second);
        agent(CLUSTER, first, second).start();
        Await.until("reports to the first", () -> first.heartbeats.size() >= 2);

        first.close();
        second.lead();

        Await.until("reports to the second", () -> second.heartbeats.size() >= 2);
        assertThat(refusals).isEmpty();
    }

    @Test
    void survivesTheLossOfAllManagers() {
        FakeManager manager = manager(1);
        publish(3, manager);
        agent(CLUSTER, manager).start();
        Await.until("reports", () -> !manager.heartbeats.isEmpty());

        manager.close();
        int before = manager.heartbeats.size();
        Await.until("map stays", () -> maps.current().isPresent());
        manager.restart();

        Await.until("reports again", () -> manager.heartbeats.size() > before);
        assertThat(maps.current().orElseThrow().ringEpoch()).isEqualTo(3);
    }

    @Test
    void stopsClearlyInAForeignCluster() {
        FakeManager foreign = new FakeManager(OTHER, 1, loops);
        open.add(foreign);
        foreign.maps.publish(FakeManager.map(OTHER, 1, foreign));

        agent(CLUSTER, foreign).start();

        Await.until("refused", () -> !refusals.isEmpty());
        assertThat(refusals.get(0).code()).isEqualTo(ErrorCode.WRONG_CLUSTER);
        assertThat(foreign.registrations).isEmpty();
        assertThat(joined).isEmpty();
    }

    @Test
    void prefersItsOwnClusterWhenOneAddressIsForeign() {
        FakeManager foreign = new FakeManager(OTHER, 1, loops);
        open.add(foreign);
        foreign.maps.publish(FakeManager.map(OTHER, 1, foreign));
        FakeManager own = manager(2);
        publish(1, own);

        agent(CLUSTER, foreign, own).start();

        Await.until("reports", () -> !own.heartbeats.isEmpty());
        assertThat(refusals).isEmpty();
    }

    /**
     * Guards against: one address that another cluster uses again stops all servers as soon as their own manager is
     * away.
     */
    @Test
    void continuesWhenAForeignProcessTakesOverAManagersAddress() {
        FakeManager own = manager(1);
        FakeManager foreign = new FakeManager(OTHER, 2, loops);
        open.add(foreign);
        foreign.maps.publish(FakeManager.map(OTHER, 1, foreign));
        foreign.refuse(ErrorCode.WRONG_CLUSTER);
        own.maps.publish(FakeManager.map(CLUSTER, 1, own, foreign));
        agent(CLUSTER, own).start();
        Await.until("reports", () -> !own.heartbeats.isEmpty());

        own.close();
        Await.until("the stranger is asked", () -> !foreign.registrations.isEmpty());
        int before = own.heartbeats.size();
        own.restart();

        Await.until("reports again", () -> own.heartbeats.size() > before);
        assertThat(refusals).isEmpty();
    }

    @Test
    void stopsOnAPermanentRejectionAndRetriesATemporaryOne() {
        FakeManager manager = manager(1);
        publish(1, manager);
        manager.refuse(ErrorCode.MANAGER_BEHIND);
        agent(CLUSTER, manager).start();
        Await.until("it keeps asking", () -> manager.registrations.size() >= 3);
        assertThat(refusals).isEmpty();

        manager.refuse(ErrorCode.LABEL_IN_USE);

        Await.until("refused", () -> !refusals.isEmpty());
        assertThat(refusals.get(0).code()).isEqualTo(ErrorCode.LABEL_IN_USE);
    }

    @Test
    void aManagerThatHasNotReplayedItsLogIsNoReasonToAdviseABootstrap() {
        FakeManager manager = manager(1);
        publish(1, manager);
        manager.refuse(ErrorCode.NOT_BOOTSTRAPPED);
        agent(CLUSTER, manager).start();

        Await.until("the reason", () -> waitsFor.contains("(it knows no leader)"));
        assertThat(waitsFor).contains("waits for a manager leader").doesNotContain("bootstrap");

        manager.refuse(null);
        Await.until("no reason", () -> waitsFor.isEmpty());
    }

    @Test
    void registersAgainWhenTheManagerDoesNotKnowIt() {
        FakeManager manager = manager(1);
        publish(1, manager);
        agent(CLUSTER, manager).start();
        Await.until("reports", () -> !manager.heartbeats.isEmpty());
        int before = manager.registrations.size();

        manager.refuse(ErrorCode.SERVER_NOT_FOUND);
        Await.until("registers", () -> manager.registrations.size() > before);
        manager.refuse(null);

        int reports = manager.heartbeats.size();
        Await.until("reports again", () -> manager.heartbeats.size() > reports);
    }

    @Test
    void aSingleNodeKeepsCallingItsOwnManager() {
        FakeManager manager = manager(1);
        ManagerRecord own =
                new ManagerRecord(manager.record().id(), "m1", "127.0.0.1:7", manager.address(), "127.0.0.1:1");
        manager.refuse(ErrorCode.UNAVAILABLE);
        agent(CLUSTER).start();
        maps.publish(new ShardMap(CLUSTER, 1, 3, List.of(), List.of(), List.of(own), FeatureLevel.LOWEST));

        Await.until("calls at the longest backoff", () -> manager.registrations.size() > 12);
        manager.refuse(null);

        Await.until("reports", () -> !manager.heartbeats.isEmpty());
    }

    @Test
    void goesOnAfterAFailureOfItsOwnHost() {
        FakeManager manager = manager(1);
        publish(1, manager);
        host.fails = true;
        agent(CLUSTER, manager).start();
        Await.until("registered", () -> !joined.isEmpty());

        host.fails = false;

        Await.until("reports", () -> !manager.heartbeats.isEmpty());
    }

    @Test
    void announcesAGracefulShutdown() {
        FakeManager manager = manager(1);
        publish(1, manager);
        ManagerAgent agent = agent(CLUSTER, manager);
        agent.start();
        Await.until("reports", () -> !manager.heartbeats.isEmpty());

        agent.announceStop(5_000);

        assertThat(manager.heartbeats).anyMatch(heartbeat -> heartbeat.getStopping());
    }

    @Test
    void announcesAShutdownToAManagerThatHasJustBecomeLeader() {
        FakeManager first = manager(1);
        FakeManager second = manager(2);
        second.follow(first);
        publish(1, first, second);
        ManagerAgent agent = agent(CLUSTER, first);
        agent.start();
        Await.until("reports", () -> !first.heartbeats.isEmpty());

        first.follow(null);
        second.lead();
        agent.announceStop(5_000);

        assertThat(second.heartbeats).anyMatch(heartbeat -> heartbeat.getStopping());
    }

    @Test
    void answersStatusThroughAManagerAndAloneIfThereIsNone() {
        FakeManager manager = manager(1);
        publish(2, manager);
        ManagerAgent agent = agent(CLUSTER, manager);
        agent.start();
        Await.until("reports", () -> !manager.heartbeats.isEmpty());
        Await.until("map", () -> maps.current().isPresent());
        ChannelCache channels = new ChannelCache(loops, 4);
        open.add(channels);
        ServerClusterService service = new ServerClusterService(
                maps,
                () -> ProcessIdentity.newBuilder()
                        .setClusterId(IdMessages.toBytes(CLUSTER))
                        .build(),
                loops.next(),
                agent,
                channels);
        open.add(service);

        assertThat(status(service).getComplete()).isTrue();
        manager.close();
        ClusterStatus alone = status(service);

        assertThat(alone.getComplete()).isFalse();
        assertThat(alone.getRingEpoch()).isEqualTo(2);
        assertThat(alone.getManagersCount()).isEqualTo(1);
    }
}

package io.ringkv.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.ServerAddresses;
import io.ringkv.manager.state.command.PlaceShards;
import io.ringkv.manager.state.command.RecoverShard;
import io.ringkv.manager.state.command.SettleLeaders;
import io.ringkv.manager.state.command.operation.StartOperation;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.manager.state.command.server.RegisterServer;
import io.ringkv.rpc.FollowerReport;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.Vitals;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ClusterControllerTest extends LeadingManager {
    @Test
    void marksAServerActiveAtItsFirstHeartbeat() {
        lead(Clusters.bootstrapRecord(3, 4, 3));
        register(1);
        tick(1);
        assertThat(log.state().stateOf(id(1))).isEqualTo(ServerState.JOINING);

        server(1).beat();

        assertThat(log.state().stateOf(id(1))).isEqualTo(ServerState.ACTIVE);
    }

    @Test
    void aTransferWaitsUntilItsTargetHasStartedAlthoughItsReplicaIsCurrent() {
        lead(Clusters.bootstrapRecord(3, 1, 3));
        join(1, 2, 3);
        beatAll(3);
        var unused = log.propose(new LoggedCommand(1, 1, SELF, 4, 0, new SettleLeaders(List.of(new ShardId(1)))));
        server(1).leads(1, 5);
        servers.values().forEach(server -> server.is(1, 9));
        server(1)
                .replicas
                .replaceAll((shard, report) -> report.toBuilder()
                        .addAllVoters(List.of(1L, 2L, 3L))
                        .setConfigurationCommitted(true)
                        .setConfigurationTerm(1)
                        .setConfigurationIndex(1)
                        .addFollowers(FollowerReport.newBuilder().setServerId(2).setMatchIndex(9))
                        .addFollowers(FollowerReport.newBuilder().setServerId(3).setMatchIndex(9))
                        .build());
        server(2).vitals = Vitals.newBuilder().setStarting(true).build();
        beatAll(2);
        propose(new StartOperation(new OperationOrder(
                OperationKind.TRANSFER_LEADER, new ShardId(1), null, id(2), "a test", Requester.OPERATOR)));
        tick(1);
        assertThat(server(1).beat()).isEmpty();

        server(2).vitals = Vitals.getDefaultInstance();
        beatAll(1);
        tick(1);
        assertThat(onlyTransfer(server(1).beat()).getTransferLeader().getTarget())
                .isEqualTo(2);
    }

    @Test
    void placesOnceWhenEnoughServersAreHeardAndNotBefore() {
        lead(Clusters.bootstrapRecord(3, 4, 3));
        join(1, 2);
        tick(3);
        assertThat(log.state().isPlaced()).isFalse();
        assertThat(controller.notices()).singleElement().asString().contains("2 of 3");

        join(3);
        beatAll(10);

        assertThat(commands(PlaceShards.class)).hasSize(1);
        assertThat(log.state().isPlaced()).isTrue();
        assertThat(controller.notices()).isEmpty();
    }

    @Test
    void doesNotCountAServerThatFellSilentOrIsAboutToStop() {
        lead(Clusters.bootstrapRecord(3, 4, 3));
        join(1, 2);
        tick(7);
        server(2).beat();
        join(3);
        assertThat(log.state().isPlaced()).as("server 1 is silent").isFalse();

        server(1).stopping = true;
        server(1).beat();
        assertThat(log.state().isPlaced()).as("server 1 stops").isFalse();

        server(1).stopping = false;
        server(1).beat();
        assertThat(log.state().isPlaced()).isTrue();
    }

    @Test
    void neverPlacesWhenAServerHoldsDataAlready() {
        lead(Clusters.bootstrapRecord(2, 4, 2));
        join(1);
        register(2);
        server(2).replicas.put(9, ReplicaReport.newBuilder().setShard(9).build());
        server(2).beat();
        beatAll(5);

        assertThat(log.state().isPlaced()).isFalse();
        assertThat(controller.notices()).singleElement().asString().contains("holds 1 replicas");
    }

    @Test
    void waitsWithTheInitialPlacementUntilTheReplicasFitIntoMemory() {
        lead(Clusters.bootstrapRecord(2, 6, 1));
        server(2).allowsReplicas(2);
        join(1, 2);
        beatAll(3);
        assertThat(log.state().isPlaced()).isFalse();
        assertThat(controller.notices())
                .singleElement()
                .asString()
                .contains("would hold 3 replicas, but its memory budget allows 2");

        join(3);
        beatAll(3);

        assertThat(log.state().shardsOn(id(2))).hasSize(2);
    }

    @Test
    void waitsWhileTwoServersClaimOneAddress() {
        lead(Clusters.bootstrapRecord(2, 4, 2));
        join(1);
        ServerAddresses same = Clusters.addresses(1);
        propose(new RegisterServer(id(2), "", same, "", "1", FeatureLevel.HIGHEST));
        server(2).beat();
        assertThat(log.state().isPlaced()).isFalse();
        assertThat(controller.notices()).singleElement().asString().contains("both report the address");

        join(3);
        for (int i = 0; i < 8; i++) {
            server(2).beat();
            server(3).beat();
            tick(1);
        }

        assertThat(log.state().isPlaced()).as("server 1 is silent by now").isTrue();
        assertThat(log.state().shards().values())
                .allSatisfy(shard -> assertThat(shard.record().voters()).doesNotContain(id(1)));
    }

    @Test
    void repeatsCreationsUntilTheyAreReportedAFewAtATime() {
        lead(Clusters.bootstrapRecord(3, 6, 3));
        join(1, 2, 3);

        List<Instruction> first = server(1).beatWithoutObeying();
        List<Instruction> again = server(1).beatWithoutObeying();
        assertThat(first).hasSize(4).isEqualTo(again).allMatch(Instruction::hasCreate);
        assertThat(first.get(0).getCreate().getVotersList()).hasSize(3);
        assertThat(first.get(0).getCreate().getLineage().size()).isEqualTo(16);

        server(1).beat();
        assertThat(server(1).beat()).hasSize(2).allMatch(Instruction::hasCreate);
        assertThat(server(1).beat()).noneMatch(Instruction::hasCreate);
        assertThat(server(1).replicas).hasSize(6);
    }

    @Test
    void movesLeadershipToWherePlacementWantsItAndThenLeavesItAlone() {
        lead(Clusters.bootstrapRecord(3, 3, 3));
        join(1, 2, 3);
        beatAll(3);
        ManagedShard shard = shard(1);
        int wanted = number(shard.firstLeader());
        int other = wanted % 3 + 1;
        server(other).leads(1, 5);

        Instruction transfer = onlyTransfer(server(other).beat());
        assertThat(transfer.getShard()).isEqualTo(1);
        assertThat(transfer.getTransferLeader().getTarget()).isEqualTo(wanted);
        assertThat(server(other).beat()).as("not again at once").isEmpty();

        server(other).follows(1);
        server(wanted).leads(1, 6);
        server(wanted).beat();
        assertThat(shard(1).settled()).isTrue();
        assertThat(maps.leader(new ShardId(1)).orElseThrow().server()).isEqualTo(id(wanted));

        server(wanted).follows(1);
        server(other).leads(1, 7);
        server(wanted).beat();
        assertThat(server(other).beat()).as("elections are free from now on").isEmpty();
    }

    @Test
    void givesUpMovingALeaderAfterSomeTries() {
        lead(Clusters.bootstrapRecord(3, 3, 3));
        join(1, 2, 3);
        beatAll(3);
        int other = number(shard(1).firstLeader()) % 3 + 1;
        server(other).leads(1, 5);

        int transfers = 0;
        for (int i = 0; i < 40 && !shard(1).settled(); i++) {
            transfers += (int) server(other).beat().stream()
                    .filter(Instruction::hasTransferLeader)
                    .count();
            beatAll(1);
            tick(1);
        }

        assertThat(transfers).isEqualTo(3);
        assertThat(shard(1).settled()).isTrue();
    }

    @Test
    void declaresDownAndActiveAgain() {
        lead(Clusters.bootstrapRecord(3, 3, 3));
        join(1, 2, 3);
        for (int i = 0; i < 20; i++) {
            server(2).beat();
            server(3).beat();
            tick(1);
        }
        assertThat(log.state().stateOf(id(1))).isEqualTo(ServerState.DOWN);

        server(1).beat();

        assertThat(log.state().stateOf(id(1))).isEqualTo(ServerState.ACTIVE);
        assertThat(commands(MarkServer.class)).hasSize(5);
    }

    @Test
    void proposesAgainWhatWasLost() {
        lead(Clusters.bootstrapRecord(1, 1, 1));
        register(1);
        log.loseProposals(true);
        server(1).beat();
        assertThat(log.state().stateOf(id(1))).isEqualTo(ServerState.JOINING);

        log.loseProposals(false);
        tick(1);

        assertThat(log.state().stateOf(id(1))).isEqualTo(ServerState.ACTIVE);
    }

    @Test
    void actsNotWhileAServerHasSeenANewerRing() {
        lead(Clusters.bootstrapRecord(1, 1, 1));
        register(1);
        server(1).ringEpochSeen = 100;

        assertThat(server(1).beat()).isEmpty();
        tick(30);

        assertThat(controller.isActing()).isFalse();
        assertThat(log.state().stateOf(id(1))).isEqualTo(ServerState.JOINING);
        assertThat(controller.notices().get(0)).contains("ring epoch 100");
    }

    @Test
    void doesNotCallItsLogOutOfDateWhileItKeepsCatchingUp() {
        lead(Clusters.bootstrapRecord(30, 1, 1));
        register(1);
        for (int number = 2; number < 20; number++) {
            server(1).ringEpochSeen = log.state().ringEpoch() + 2;
            server(1).beat();
            register(number);
            tick(1);
            assertThat(controller.isActing()).isFalse();
            assertThat(controller.isLastinglyBehind()).isFalse();
        }

        tick(7);
        assertThat(controller.isLastinglyBehind()).isTrue();
    }

    @Test
    void ignoresLateHeartbeatsAndNoticesTwins() {
        lead(Clusters.bootstrapRecord(3, 3, 3));
        register(1);
        HeartbeatRequest first = server(1).heartbeat(10, 1);

        assertThat(controller.heartbeat(id(1), first)).isEqualTo(HeartbeatCache.Reception.NEWEST);
        assertThat(controller.heartbeat(id(1), first)).isEqualTo(HeartbeatCache.Reception.LATE);
        assertThat(controller.heartbeat(id(1), server(1).heartbeat(11, 1))).isEqualTo(HeartbeatCache.Reception.NEWEST);
        assertThat(controller.heartbeat(id(1), server(1).heartbeat(1, 2)))
                .as("restarted")
                .isEqualTo(HeartbeatCache.Reception.NEWEST);
        assertThat(controller.heartbeat(id(1), server(1).heartbeat(12, 1))).isEqualTo(HeartbeatCache.Reception.TWIN);
    }

    @Test
    void startsANewTermWithNothingButTheLog() {
        lead(Clusters.bootstrapRecord(3, 3, 3));
        join(1, 2, 3);
        beatAll(3);

        leadAgain(9);

        assertThat(controller.heartbeats().latest(id(1))).isNull();
        tick(19);
        assertThat(log.state().stateOf(id(1))).isEqualTo(ServerState.ACTIVE);
        assertThat(server(1).beat()).as("nothing is created twice").isEmpty();
    }

    /**
     * The log holds one entry for it; each leader derives the remaining steps again until the server reports the
     * result.
     */
    @Test
    void continuesARecoveryUnderAnyLeader() {
        lead(Clusters.bootstrapRecord(3, 1, 3));
        join(1, 2, 3);
        beatAll(3);
        GroupId former = shard(1).record().group();
        RecoverShard recovery =
                new RecoverShard(new ShardId(1), id(3), former, new GroupId(new UUID(7, 7)), "for a test");
        Applied accepted = log.propose(new LoggedCommand(1, 1, SELF, 4, 0, recovery))
                .toCompletableFuture()
                .join();
        assertThat(accepted.refusal()).isNull();
        controller.stateChanged(log.state());

        List<Instruction> told = server(3).beatWithoutObeying();
        assertThat(told).singleElement().matches(Instruction::hasRecover);
        assertThat(controller.notices())
                .singleElement()
                .asString()
                .startsWith("Shard 1 is being recovered with data loss")
                .endsWith("from its old one.");

        leadAgain(9);
        assertThat(controller.notices())
                .singleElement()
                .asString()
                .endsWith("but that server is not sending heartbeats.");
        assertThat(server(3).beatWithoutObeying()).isEqualTo(told);
        assertThat(server(1).beatWithoutObeying()).noneMatch(Instruction::hasRecover);

        server(3).recovers(told.get(0), LedgerState.LEDGER_STATE_PREPARED);
        assertThat(server(3).beatWithoutObeying())
                .as("it was interrupted: once more")
                .isEqualTo(told);
        server(3).recovers(told.get(0), LedgerState.LEDGER_STATE_MEMBER);
        assertThat(server(3).beatWithoutObeying()).noneMatch(Instruction::hasRecover);
        assertThat(controller.notices()).noneMatch(notice -> notice.contains("is being recovered"));
    }
}

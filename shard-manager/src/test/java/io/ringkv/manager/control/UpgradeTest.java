package io.ringkv.manager.control;

import static io.ringkv.common.FeatureLevel.HIGHEST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.admin.AdminHandler;
import io.ringkv.manager.control.upgrade.LevelGuard;
import io.ringkv.manager.control.upgrade.ManagerReports;
import io.ringkv.manager.proto.LevelRaisedEvent;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterEvent;
import io.ringkv.manager.state.ClusterInvariants;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.RaiseLevel;
import io.ringkv.manager.state.command.membership.RegisterStandby;
import io.ringkv.manager.state.command.membership.StartManagerChange;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.manager.state.command.server.RemoveServer;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.DigestAt;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.UpgradeCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The leading manager raises the feature level only when every member can read it, and then finishes the upgrade. */
class UpgradeTest extends LeadingManager {
    private static final int PREVIOUS = HIGHEST - 1;

    @Test
    void aNewClusterIsPlacedAtTheHighestLevelOnceAllManagersHaveReported() {
        lead(Clusters.bootstrapRecord(3, 2, 3));
        managersSupport(HIGHEST, 1, 2);
        joinWithLevel(HIGHEST, 1, 2, 3);
        pass(3);
        assertThat(log.state().isPlaced()).isFalse();

        managersSupport(HIGHEST, 3);
        pass(1);

        assertThat(log.state().level()).isEqualTo(HIGHEST);
        assertThat(log.state().shardMap().activeLevel()).isEqualTo(HIGHEST);
        assertThat(log.state().shards().values())
                .extracting(ManagedShard::level)
                .containsExactly(HIGHEST, HIGHEST);
    }

    @Test
    void aNewClusterWithAnOlderManagerIsPlacedAtOnceAtItsLevel() {
        lead(Clusters.bootstrapRecord(3, 2, 3));
        managersSupport(HIGHEST, 1, 2);
        managersSupport(PREVIOUS, 3);
        joinWithLevel(HIGHEST, 1, 2, 3);

        assertPlacedAtPreviousLevel();
    }

    @Test
    void aNewClusterWithAnOlderServerIsPlacedAtItsLevel() {
        placeWithAnOlderServer();

        assertThat(log.state().activeLevel()).isEqualTo(PREVIOUS);
        assertThatThrownBy(this::upgrade).hasMessageContainingAll("SAFETY_REFUSED", "s3");
    }

    @Test
    void anUnpublishedSplitKeepsTheLevelFromBecomingActive() {
        placeWithAnOlderServer();
        joinWithLevel(HIGHEST, 3);
        assertThat(upgrade().getChanged()).isTrue();
        reaches(1, 1);
        reaches(1, 2);

        server(1)
                .replicas
                .computeIfPresent(
                        1, (key, report) -> report.toBuilder().setRangeEpoch(2).build());
        pass(2);
        assertThat(log.state().activeLevel()).isEqualTo(PREVIOUS);

        // This replica shows that the level was raised before the split.
        reaches(2, 1);
        pass(2);
        assertThat(log.state().activeLevel()).isEqualTo(HIGHEST);
    }

    private void placeWithAnOlderServer() {
        lead(Clusters.bootstrapRecord(3, 2, 3));
        managersSupport(HIGHEST, 1, 2, 3);
        joinWithLevel(HIGHEST, 1, 2);
        joinWithLevel(PREVIOUS, 3);
        pass(3);
    }

    @Test
    void aSilentManagerDelaysThePlacementOnlyBrieflyAndLeavesALevelThatIsServed() {
        lead(Clusters.bootstrapRecord(3, 2, 3));
        managersSupport(HIGHEST, 1, 2);
        joinWithLevel(HIGHEST, 1, 2, 3);
        pass(21);

        assertPlacedAtPreviousLevel();
    }

    @Test
    void aPlacedClusterStaysAtItsLevelUntilAnOperatorAsks() {
        restartedWithNewRelease();
        pass(30);

        assertPlacedAtPreviousLevel();
        assertThat(status().getNoticesList()).anyMatch(notice -> notice.contains("ringkv cluster upgrade"));
    }

    @Test
    void refusesWhileAnOlderServerIsDownUntilItIsRemoved() {
        restartedWithNewRelease();
        register(4, PREVIOUS);
        decide(new MarkServer(id(4), ServerState.JOINING, ServerState.ACTIVE));
        decide(new MarkServer(id(4), ServerState.ACTIVE, ServerState.DOWN));

        assertRefused("s4 (DOWN)");

        decide(new RemoveServer(id(4), true));
        assertThat(upgrade().getChanged()).isTrue();
    }

    /** Sabotage: a rule that overlooks a server that is DOWN. The invariant that the simulations check must notice. */
    @Test
    void theInvariantCatchesALevelThatWasRaisedWithAnOlderServerDown() {
        restartedWithNewRelease();
        register(4, PREVIOUS);
        decide(new MarkServer(id(4), ServerState.JOINING, ServerState.ACTIVE));
        decide(new MarkServer(id(4), ServerState.ACTIVE, ServerState.DOWN));
        ClusterState before = log.state();
        ManagerEvent event = ManagerEvent.newBuilder()
                .setLevelRaised(LevelRaisedEvent.newBuilder().setLevel(HIGHEST))
                .build();
        Applied sabotaged = new Applied(ClusterEvent.of(event).foldInto(before), List.of(event), null);

        assertThatThrownBy(() -> ClusterInvariants.check("sabotage", before, sabotaged))
                .hasMessageContaining("can read the cluster's level");
    }

    @Test
    void refusesWhenAProcessHasGoneBackToTheOlderRelease() {
        restartedWithNewRelease();
        register(2, PREVIOUS);
        managersSupport(PREVIOUS, 3);

        assertRefused("s2 (ACTIVE); managers that run an older release or have not reported to the leader: m3");
    }

    @Test
    void aNewLeaderNeedsTheReportsOfAllManagersAndStandbysAgain() {
        restartedWithNewRelease();
        propose(new RegisterStandby(new ManagerId(4), "", Clusters.managerAddresses(4)));
        managersSupport(HIGHEST, 4);
        leadAgain(5);
        managersSupport(HIGHEST, 1, 2);

        assertRefused("m3, m4");
    }

    @Test
    void refusesDuringAChangeOfManagers() {
        restartedWithNewRelease();
        decide(new StartManagerChange(new ManagerId(3), false, true, "for a test"));

        assertRefused("a change of the manager group is in progress");
    }

    @Test
    void applyChecksAgainWhatChangedAfterTheLeaderDecided() {
        restartedWithNewRelease();
        RaiseLevel decided = controller.upgrade().command(log.state());
        propose(new RegisterStandby(new ManagerId(4), "", Clusters.managerAddresses(4)));

        assertThat(decide(decided).refusal()).isNotNull();
        assertThat(log.state().level()).isEqualTo(PREVIOUS);
    }

    @Test
    void logsNothingWhenAnEntryInFlightRulesTheUpgradeOut() {
        restartedWithNewRelease();
        log.allApplied = new CompletableFuture<>();
        CompletableFuture<ChangeReply> reply = beginUpgrade(0);
        assertThat(reply).isNotDone();

        register(2, PREVIOUS);
        log.allApplied.complete(null);

        assertThatThrownBy(reply::join).hasMessageContainingAll("SAFETY_REFUSED", "s2 (ACTIVE)");
        assertPlacedAtPreviousLevel();
    }

    @Test
    void logsNothingForAnOutdatedRingEpochOrTerm() {
        restartedWithNewRelease();
        assertThatThrownBy(beginUpgrade(1)::join).hasMessageContaining("PLAN_STALE");
        log.leadIn(controller.term() + 1, SELF);
        assertThatThrownBy(beginUpgrade(0)::join).hasMessageContaining("MANAGER_UNAVAILABLE");

        assertPlacedAtPreviousLevel();
    }

    @Test
    void finishesAfterTheLeadersOfAShardAndOfTheManagersFail() {
        restartedWithNewRelease();
        server(1).leads(1, 1);
        server(2).leads(2, 1);
        assertThat(shardsToRaise(1)).isEmpty();
        assertThat(upgrade().getChanged()).isTrue();
        assertThat(shardsToRaise(1)).containsExactly(1);
        assertThat(shardsToRaise(3)).isEmpty();

        reaches(1, 1);
        assertThat(shardsToRaise(1)).isEmpty();
        servers.remove(2);
        leadAgain(5);
        pass(2);
        assertThat(log.state().shardMap().activeLevel()).isEqualTo(PREVIOUS);
        assertThat(status().getNoticesList())
                .contains("The upgrade to feature level " + HIGHEST + " is waiting for the leaders of shards 2.");

        server(3).leads(2, 2);
        assertThat(shardsToRaise(3)).containsExactly(2);
        long ringEpoch = log.state().ringEpoch();
        reaches(3, 2);
        pass(1);

        assertThat(log.state().shardMap().activeLevel()).isEqualTo(HIGHEST);
        assertThat(log.state().ringEpoch()).isEqualTo(ringEpoch + 1);
        assertThat(upgrade().getChanged()).isFalse();
        assertThat(commands(RaiseLevel.class)).extracting(RaiseLevel::level).containsExactly(PREVIOUS, HIGHEST);
    }

    @Test
    void anOlderServerCannotRegisterAfterwards() {
        restartedWithNewRelease();
        assertThat(upgrade().getChanged()).isTrue();

        for (int number : new int[] {1, 9}) {
            assertThat(Clusters.register(number).decide(log.state()).refusal())
                    .isNotNull()
                    .matches(refusal -> refusal.code() == ErrorCode.SAFETY_REFUSED);
        }
    }

    @Test
    void comparesTheDigestsOfManagersOnlyAtTheSameEntry() {
        ManagerReports reports = new ManagerReports();
        ManagerId other = new ManagerId(2);

        reports.compare(other, DigestAt.getDefaultInstance(), digest(0, "a"));
        reports.compare(other, digest(6, "b"), digest(7, "a"));
        assertThat(describe(reports).getComparedIndex()).isZero();

        reports.compare(other, digest(7, "b"), digest(7, "a"));
        reports.compare(other, digest(7, "b"), digest(8, "b"));
        assertThat(describe(reports).getDivergedIndex()).isEqualTo(7);

        reports.compare(other, digest(9, "c"), digest(9, "c"));
        assertThat(describe(reports).getDivergedIndex()).isZero();
        assertThat(describe(reports).getComparedIndex()).isEqualTo(9);
    }

    private static DigestAt digest(long index, String digest) {
        return DigestAt.newBuilder()
                .setIndex(index)
                .setDigest(ByteString.copyFromUtf8(digest))
                .build();
    }

    private static ManagerStatus.Builder describe(ManagerReports reports) {
        ManagerStatus.Builder status = ManagerStatus.newBuilder();
        status.getManagerBuilder().setManagerId(2);
        reports.describe(status);
        return status;
    }

    /** A cluster that was placed by the previous release, after all of its processes were restarted. */
    private void restartedWithNewRelease() {
        lead(Clusters.bootstrapRecord(3, 2, 3));
        managersSupport(PREVIOUS, 1, 2, 3);
        joinWithLevel(PREVIOUS, 1, 2, 3);
        beatAll(2);
        servers.values()
                .forEach(server -> server.replicas.replaceAll(
                        (shard, report) -> report.toBuilder().setLevel(PREVIOUS).build()));
        managersSupport(HIGHEST, 1, 2, 3);
        joinWithLevel(HIGHEST, 1, 2, 3);
    }

    private void joinWithLevel(int level, int... numbers) {
        for (int number : numbers) {
            register(number, level);
            server(number).beat();
        }
    }

    private void pass(int ticks) {
        for (int i = 0; i < ticks; i++) {
            beatAll(1);
            tick(1);
        }
    }

    private void reaches(int server, int shard) {
        server(server)
                .replicas
                .computeIfPresent(
                        shard,
                        (key, report) -> report.toBuilder().setLevel(HIGHEST).build());
    }

    private List<Integer> shardsToRaise(int server) {
        return server(server).beat().stream()
                .filter(instruction -> instruction.getSetLevel().getLevel() == HIGHEST)
                .map(Instruction::getShard)
                .toList();
    }

    private Applied decide(ClusterCommand command) {
        long term = command.isLeadersDecision() ? controller.term() : 0;
        Applied applied = log.propose(new LoggedCommand(1, 1, SELF, term, 0, command))
                .toCompletableFuture()
                .join();
        controller.stateChanged(log.state());
        return applied;
    }

    private CompletableFuture<ChangeReply> beginUpgrade(long expectedRingEpoch) {
        AdminHandler handler = new AdminHandler(
                log,
                (command, term, epoch) ->
                        LevelGuard.propose(log, new LoggedCommand(1, 1, SELF, term, epoch, command), Runnable::run));
        ChangeRequest request = ChangeRequest.newBuilder()
                .setUpgradeCluster(UpgradeCluster.getDefaultInstance())
                .setExpectedRingEpoch(expectedRingEpoch)
                .build();
        return handler.change(request, controller).toCompletableFuture();
    }

    private ChangeReply upgrade() {
        ChangeReply reply = beginUpgrade(0).join();
        controller.stateChanged(log.state());
        return reply;
    }

    private void assertRefused(String reason) {
        assertThatThrownBy(this::upgrade).hasMessageContainingAll("SAFETY_REFUSED", reason);
        assertThat(controller.upgrade().plan(log.state()).getRefusalsList())
                .singleElement()
                .asString()
                .contains(reason);
        assertPlacedAtPreviousLevel();
    }

    private void assertPlacedAtPreviousLevel() {
        assertThat(log.state().shards().values())
                .extracting(ManagedShard::level)
                .containsExactly(PREVIOUS, PREVIOUS);
        assertThat(commands(RaiseLevel.class))
                .as("entries that an older manager cannot read")
                .noneMatch(raise -> raise.level() > PREVIOUS);
    }
}

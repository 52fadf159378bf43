package io.ringkv.manager.control;

import static io.ringkv.common.FeatureLevel.HIGHEST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.admin.AdminHandler;
import io.ringkv.manager.control.leader.HeartbeatHandler;
import io.ringkv.manager.control.migration.MigrationSteps;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.command.ActivateLevel;
import io.ringkv.manager.state.command.RaiseLevel;
import io.ringkv.manager.state.command.membership.StartManagerChange;
import io.ringkv.manager.state.command.server.RegisterServer;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.Instruction;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leading manager raises a cluster of the first release by itself. Both shards are on the servers 1 to 3. */
class MigrationTest extends LeadingManager {
    private static final int LEVEL = Migration.LEVEL;

    @BeforeEach
    void startOnOldData() {
        BootstrapRecord record = Clusters.bootstrapRecord(3, 2, 3);
        lead(record);
        for (int number = 1; number <= 3; number++) {
            register(number, 1);
            server(number).beat();
        }
        decide(Clusters.place(record.settings()));
        beatAll(2);
        servers.values().forEach(server -> reaches(server.number, 1, 1, 2));
        server(1).leads(1, 1);
        server(1).leads(2, 1);
        assertThat(log.state().isPlaced()).isTrue();
    }

    @Test
    void proposesNothingUntilAMajorityOfTheManagersMigrates() {
        List.of(1, 2, 3).forEach(this::register);
        managersSupport(HIGHEST, 1);
        managersSupport(LEVEL, 2, 3);
        int entries = log.entries.size();
        tick(3);

        assertThat(log.entries).hasSize(entries);
        assertThat(status().getNoticesList()).anyMatch(notice -> notice.contains("a majority of the managers"));

        managersSupport(HIGHEST, 2);
        tick(1);

        assertThat(log.state().level()).isEqualTo(LEVEL);
    }

    @Test
    void finishesWithoutAServerAndAManagerAndStopsAtTheLevelOfThePreviousRelease() {
        List.of(1, 2).forEach(this::register);
        int entries = log.entries.size();
        managersSupport(HIGHEST, 1, 2);
        tick(2);
        assertThat(shardsToRaise()).containsExactly(1, 2);

        reaches(1, LEVEL, 1, 2);
        server(1).beat();
        tick(2);

        assertThat(log.state().activeLevel()).isEqualTo(LEVEL);
        assertThat(log.entries.subList(entries, log.entries.size()))
                .<Class<?>>extracting(entry -> entry.command().getClass())
                .contains(RegisterServer.class, RaiseLevel.class, ActivateLevel.class);
        assertThat(commands(RaiseLevel.class)).extracting(RaiseLevel::level).containsExactly(LEVEL);
    }

    @Test
    void raisesAShardOnlyOnceItsOwnMajorityHasTheNewRelease() {
        register(1);
        managersSupport(HIGHEST, 1, 2);
        tick(3);

        assertThat(log.state().level()).isEqualTo(LEVEL);
        assertThat(shardsToRaise()).isEmpty();

        register(3);

        assertThat(shardsToRaise()).containsExactly(1, 2);
    }

    @Test
    void theNextLeaderContinuesAfterAServerWasMarked() {
        List.of(1, 2).forEach(this::register);
        decide(Objects.requireNonNull(MigrationSteps.next(log.state(), manager -> HIGHEST)));
        assertThat(log.state().level()).isEqualTo(1);

        leadAgain(5);
        managersSupport(HIGHEST, 2, 3);
        tick(1);

        assertThat(log.state().level()).isEqualTo(LEVEL);
        assertThat(log.state().requireServer(id(3)).version()).isEqualTo("1.0 (needs the new release)");
    }

    @Test
    void aServerThatMissedTheRaiseMustRegisterAgainWithTheNewRelease() {
        List.of(1, 2).forEach(this::register);
        assertThat(refusalOfHeartbeat(3)).isZero();
        managersSupport(HIGHEST, 1, 2);
        tick(2);

        assertThat(refusalOfHeartbeat(2)).isZero();
        assertThat(refusalOfHeartbeat(3)).isEqualTo(ErrorCode.SERVER_NOT_FOUND.number());
        assertThat(String.valueOf(Clusters.register(3).decide(log.state()).refusal()))
                .contains("SAFETY_REFUSED", "supports only level 1");

        register(3);

        assertThat(refusalOfHeartbeat(3)).isZero();
    }

    @Test
    void waitsForAChangeOfTheManagerGroupWithoutLoggingRefusedEntries() {
        List.of(1, 2, 3).forEach(this::register);
        decide(new StartManagerChange(new ManagerId(3), false, true, "for a test"));
        managersSupport(HIGHEST, 1, 2);
        tick(3);

        assertThat(commands(RaiseLevel.class)).isEmpty();
        assertThat(status().getNoticesList()).anyMatch(notice -> notice.contains("change of the manager group to end"));
    }

    @Test
    void refusesChangesOfUsersUntilAllShardsAreMigrated() {
        AdminHandler admin = new AdminHandler(
                log, (command, term, epoch) -> log.propose(new LoggedCommand(1, 1, SELF, term, epoch, command)));
        ChangeRequest request = ChangeRequest.newBuilder()
                .setChangeAccess(AccessChange.getDefaultInstance())
                .build();

        assertThatThrownBy(admin.change(request, controller).toCompletableFuture()::join)
                .hasMessageContainingAll("UNAVAILABLE", "is being migrated");
    }

    private int refusalOfHeartbeat(int number) {
        Server server = server(number);
        return new HeartbeatHandler(
                        log,
                        (command, term) -> log.propose(new LoggedCommand(1, 1, SELF, term, 0, command)),
                        manager -> true)
                .heartbeat(
                        server.heartbeat(++server.sequence, 1).toBuilder()
                                .setClusterId(IdMessages.toBytes(
                                        log.state().requireBootstrapRecord().cluster()))
                                .build(),
                        controller,
                        null)
                .getRefusal()
                .getCode();
    }

    private void decide(ClusterCommand command) {
        long term = command.isLeadersDecision() ? controller.term() : 0;
        assertThat(log.propose(new LoggedCommand(1, 1, SELF, term, 0, command))
                        .toCompletableFuture()
                        .join()
                        .refusal())
                .isNull();
        controller.stateChanged(log.state());
    }

    private void reaches(int server, int level, int... shards) {
        for (int shard : shards) {
            server(server)
                    .replicas
                    .computeIfPresent(
                            shard,
                            (key, report) -> report.toBuilder().setLevel(level).build());
        }
    }

    private List<Integer> shardsToRaise() {
        return server(1).beat().stream()
                .filter(instruction -> instruction.getSetLevel().getLevel() == LEVEL)
                .map(Instruction::getShard)
                .toList();
    }
}

package io.ringkv.manager.control.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.ControlSettings;
import io.ringkv.manager.control.MemoryLog;
import io.ringkv.manager.control.OperationSettings;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationStep;
import io.ringkv.manager.operation.VoterConfiguration;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.command.CreateCluster;
import io.ringkv.manager.state.command.OrderDeletion;
import io.ringkv.manager.state.command.RecoverShard;
import io.ringkv.manager.state.command.operation.AdvanceOperation;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.RecoveryQuestion;
import io.ringkv.rpc.ReplicaReport;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One shard on four servers, of which the last two are lost permanently. */
class RecoveryTest {
    private static final ManagerId SELF = new ManagerId(1);
    private static final long TERM = 4;

    private MemoryLog log = new MemoryLog();
    private long sequence;
    private long groups;

    @SuppressWarnings("NullAway.Init") // set before each test
    private ClusterController controller;

    @BeforeEach
    void loseTwoOfFour() {
        log.leadIn(TERM, SELF);
        found(4, 4);
        for (int number = 3; number <= 4; number++) {
            propose(new MarkServer(Clusters.server(number), ServerState.ACTIVE, ServerState.DOWN), TERM);
        }
        lead();
    }

    private void found(int servers, int factor) {
        propose(new CreateCluster(Clusters.bootstrapRecord(servers, 1, factor)), 0);
        for (int number = 1; number <= servers; number++) {
            propose(Clusters.register(number), 0);
            propose(new MarkServer(Clusters.server(number), ServerState.JOINING, ServerState.ACTIVE), TERM);
        }
        propose(Clusters.place(Clusters.bootstrapRecord(servers, 1, factor).settings()), TERM);
    }

    /** Begins to lead, by what is written down. */
    private void lead() {
        controller = new ClusterController(
                TERM,
                ControlSettings.of(new LivenessLimits(500, 3_000, 10_000), OperationSettings.DEFAULTS),
                log.state(),
                (command, decidedInTerm) -> log.propose(new LoggedCommand(1, 1, SELF, decidedInTerm, 0, command)),
                Runnable::run,
                new ShardMapPublisher(),
                () -> new GroupId(new UUID(1, ++groups)));
    }

    @Test
    void thePlanNamesTheKeyspacesThatLoseWrites() {
        reports(1, "RUNNING", 20);
        reports(
                2,
                report("RUNNING", 10, LedgerState.LEDGER_STATE_MEMBER, group())
                        .addKeyspaces(KeyspaceRecord.newBuilder().setName("pods")));

        assertThat(recovery()
                        .plan(RecoveryQuestion.getDefaultInstance())
                        .getRecovery()
                        .getShards(0)
                        .getLossesList())
                .anyMatch(loss -> loss.contains("keyspaces") && loss.contains("pods"));
    }

    @Test
    void continuesFromTheLatestQuarantinedFilesOnlyIfNoReplicaIsLeft() {
        reports(1, lostAt(30));
        reports(2, "RUNNING", 10);
        assertThat(recovery().command(1, true, "").survivor()).isEqualTo(Clusters.server(2));

        reports(2, lostAt(20));
        assertThat(recovery().command(1, true, "").survivor()).isEqualTo(Clusters.server(1));
        assertThat(recovery().command(1, true, "").loss()).contains("quarantined files", "at entry 30");

        reports(1, lostAt(0));
        reports(2, lostAt(0));
        assertThatThrownBy(() -> recovery().command(1, true, ""))
                .hasMessageContainingAll("a readable replica", "ringkv debug dump --data");
    }

    private ReplicaReport.Builder lostAt(long index) {
        return report("ABSENT", 0, LedgerState.LEDGER_STATE_LOST, group())
                .setQuarantinedLogTerm(1)
                .setQuarantinedLogIndex(index);
    }

    /** Guards against: the better half of what is left is being restarted, and is deleted when it is back. */
    @Test
    void waitsForASurvivorThatCannotBeAskedYet() {
        reports(1, "RUNNING", 10);
        assertThatThrownBy(() -> recovery().command(1, true, ""))
                .isInstanceOf(RingKvException.class)
                .hasMessageContaining("More recent data may be left on s2");
        reports(2, "OPENING", 0);
        assertThatThrownBy(() -> recovery().command(1, true, ""))
                .isInstanceOf(RingKvException.class)
                .hasMessageContaining("To continue without it: ringkv recover apply 1 --from s1");

        RecoverShard wanted = recovery().command(1, true, "s1");
        assertThat(wanted.survivor()).isEqualTo(Clusters.server(1));

        reports(2, "RUNNING", 20);
        RecoverShard best = recovery().command(1, true, "");
        assertThat(best.survivor()).isEqualTo(Clusters.server(2));
    }

    /**
     * Guards against deleting a replica that acknowledged the latest writes as a voter before the manager recorded it
     * as one.
     */
    @Test
    void goesOnFromTheTargetOfAnAdditionIfItHasMore() {
        addOneAt5();

        assertThatThrownBy(() -> recovery().command(1, true, ""))
                .isInstanceOf(RingKvException.class)
                .hasMessageContaining("More recent data may be left on s5");
        reports(5, "STARTING", 20);
        RecoverShard best = recovery().command(1, true, "");

        assertThat(best.survivor()).isEqualTo(Clusters.server(5));
        propose(best, TERM);
    }

    /** Guards against: it has nothing and says so, and the shard waits for it indefinitely. */
    @Test
    void doesNotWaitForAServerThatHasDeletedItsReplica() {
        addOneAt5();
        reports(5, "ABSENT", 0, LedgerState.LEDGER_STATE_REMOVED);

        assertThat(recovery().command(1, true, "").survivor()).isNotEqualTo(Clusters.server(5));
    }

    /** Guards against: the chosen survivor has no disk space to continue, and the operator cannot choose another. */
    @Test
    void restartsFromAnotherSurvivorWhileTheFirstIsNotDone() {
        reports(1, "RUNNING", 10);
        reports(2, "RUNNING", 9);
        GroupId former = group();
        propose(recovery().command(1, true, ""), TERM);
        reports(1, "ABSENT", 0, LedgerState.LEDGER_STATE_PREPARED);
        reports(2, "RUNNING", 9, LedgerState.LEDGER_STATE_MEMBER, former);

        RecoverShard again = recovery().command(1, true, "s2");

        assertThat(again.survivor()).isEqualTo(Clusters.server(2));
        propose(again, TERM);
        assertThatThrownBy(() -> recovery().command(1, true, "")).isInstanceOf(RingKvException.class);
    }

    /**
     * Guards against: a manager that has just taken over takes a shard that serves for one that is still being
     * recovered.
     */
    @Test
    void doesNotRestartWhileTheFirstSurvivorIsUnresponsive() {
        reports(1, "RUNNING", 10);
        reports(2, "RUNNING", 9);
        GroupId former = group();
        propose(recovery().command(1, true, ""), TERM);
        lead();
        reports(2, "RUNNING", 9, LedgerState.LEDGER_STATE_MEMBER, former);

        assertThatThrownBy(() -> recovery().command(1, true, "s2"))
                .isInstanceOf(RingKvException.class)
                .hasMessageContaining("The shard is not known to have lost its majority");
    }

    /**
     * Guards against: a replaced replica has almost all data, but cannot be chosen although its replacements are lost.
     */
    @Test
    void goesOnFromAReplicaThatWasToBeDeleted() {
        propose(Clusters.register(5), 0);
        propose(new MarkServer(Clusters.server(5), ServerState.JOINING, ServerState.ACTIVE), TERM);
        propose(
                new OrderDeletion(
                        new ShardId(1),
                        Clusters.server(5),
                        new VoterConfiguration(
                                List.of(Clusters.server(1), Clusters.server(2), Clusters.server(3), Clusters.server(4)),
                                1,
                                30),
                        1,
                        false),
                TERM);
        lead();
        reports(1, "RUNNING", 10);
        reports(2, "RUNNING", 10);
        assertThatThrownBy(() -> recovery().command(1, true, ""))
                .isInstanceOf(RingKvException.class)
                .hasMessageContaining("More recent data may be left on s5");
        // It was told that the others go on without it, and rests.
        reports(5, "WAITING", 0);
        assertThatThrownBy(() -> recovery().command(1, true, ""))
                .isInstanceOf(RingKvException.class)
                .hasMessageContaining("More recent data may be left on s5");
        reports(5, "RUNNING", 20);

        RecoverShard best = recovery().command(1, true, "");

        assertThat(best.survivor()).isEqualTo(Clusters.server(5));
        propose(best, TERM);
        assertThat(log.state().operations().deletion(new ShardId(1), Clusters.server(5)))
                .isNull();
    }

    /**
     * Guards against: the running voter change needs the lost server, while the replicated state still shows a
     * majority.
     */
    @Test
    void recoversAShardWhoseNewVoterDiedBeforeItWasPublished() {
        log = new MemoryLog();
        log.leadIn(TERM, SELF);
        found(2, 1);
        int only = (int) voters().get(0).value();
        int other = 3 - only;
        propose(Clusters.start(OperationKind.ADD_REPLICA, 1, 0, other), TERM);
        while (operation().step() != OperationStep.ADD) {
            propose(new AdvanceOperation(operation().number(), operation().changes(), null), TERM);
        }
        propose(new MarkServer(Clusters.server(other), ServerState.ACTIVE, ServerState.DOWN), TERM);
        lead();
        reports(only, withVoters(only));
        assertThatThrownBy(() -> recovery().command(1, true, ""))
                .as("it may lead on its own")
                .isInstanceOf(RingKvException.class)
                .hasMessageContaining("The shard is not known to have lost its majority");
        reports(only, withVoters(only, other).setLeaderReady(true));
        assertThatThrownBy(() -> recovery().command(1, true, "")).as("it leads").isInstanceOf(RingKvException.class);

        reports(only, withVoters(only, other));
        RecoverShard best = recovery().command(1, true, "");

        assertThat(best.survivor()).isEqualTo(Clusters.server(only));
        propose(best, TERM);
    }

    /** An addition is in progress that may have made it a voter. */
    private void addOneAt5() {
        propose(Clusters.register(5), 0);
        propose(new MarkServer(Clusters.server(5), ServerState.JOINING, ServerState.ACTIVE), TERM);
        propose(Clusters.start(OperationKind.ADD_REPLICA, 1, 0, 5), TERM);
        lead();
        Operation adding = operation();
        while (adding.step() != OperationStep.ADD) {
            propose(new AdvanceOperation(adding.number(), adding.changes(), null), TERM);
            adding = operation();
        }
        reports(1, "RUNNING", 10);
        reports(2, "RUNNING", 10);
    }

    private Operation operation() {
        return Objects.requireNonNull(log.state().operations().of(new ShardId(1)));
    }

    private Recovery recovery() {
        return new Recovery(log.state(), controller);
    }

    private void reports(int number, String lifeCycle, long lastLogIndex) {
        reports(number, lifeCycle, lastLogIndex, LedgerState.LEDGER_STATE_MEMBER);
    }

    private GroupId group() {
        return record().group();
    }

    private List<ServerId> voters() {
        return record().voters();
    }

    private ShardRecord record() {
        return Objects.requireNonNull(log.state().shards().get(new ShardId(1))).record();
    }

    private void reports(int number, String lifeCycle, long lastLogIndex, LedgerState ledger) {
        reports(number, lifeCycle, lastLogIndex, ledger, group());
    }

    private void reports(int number, String lifeCycle, long lastLogIndex, LedgerState ledger, GroupId group) {
        reports(number, report(lifeCycle, lastLogIndex, ledger, group));
    }

    private ReplicaReport.Builder withVoters(long... voters) {
        ReplicaReport.Builder report = report("RUNNING", 10, LedgerState.LEDGER_STATE_MEMBER, group());
        Arrays.stream(voters).forEach(report::addVoters);
        return report;
    }

    private static ReplicaReport.Builder report(
            String lifeCycle, long lastLogIndex, LedgerState ledger, GroupId group) {
        return ReplicaReport.newBuilder()
                .setShard(1)
                .setGroupId(IdMessages.toBytes(group))
                .setLedgerState(ledger)
                .setLifeCycle(lifeCycle)
                .setLastLogTerm(1)
                .setLastLogIndex(lastLogIndex);
    }

    private void reports(int number, ReplicaReport.Builder report) {
        HeartbeatRequest heartbeat = HeartbeatRequest.newBuilder()
                .setServerId(number)
                .setBootId(1)
                .setSequence(++sequence)
                .addReplicas(report)
                .build();
        HeartbeatCache.Reception unused = controller.heartbeat(Clusters.server(number), heartbeat);
    }

    private void propose(ClusterCommand command, long decidedInTerm) {
        assertThat(log.propose(new LoggedCommand(1, 1, SELF, decidedInTerm, 0, command))
                        .toCompletableFuture()
                        .join()
                        .refusal())
                .isNull();
    }
}

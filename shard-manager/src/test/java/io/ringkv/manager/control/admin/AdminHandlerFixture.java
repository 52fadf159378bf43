package io.ringkv.manager.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.ControlSettings;
import io.ringkv.manager.control.MemoryLog;
import io.ringkv.manager.control.OperationSettings;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.command.CreateCluster;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterPlan;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ConfirmDown;
import io.ringkv.rpc.DrainServer;
import io.ringkv.rpc.ExplainQuestion;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Operations;
import io.ringkv.rpc.OperationsQuestion;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.RingAtQuestion;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.SetReplicationFactor;
import io.ringkv.rpc.ShardMap;
import io.ringkv.rpc.support.FailureStatus;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;

/**
 * The {@link AdminHandler} of a leading manager with four active servers, with helpers to query it and to advance time.
 */
abstract class AdminHandlerFixture {
    static final ManagerId SELF = new ManagerId(1);
    static final long TERM = 4;
    static final long TICK = 500;

    final MemoryLog log = new MemoryLog();
    final AdminHandler handler = new AdminHandler(
            log,
            (command, decidedInTerm, expectedRingEpoch) ->
                    log.propose(new LoggedCommand(1, 1, SELF, decidedInTerm, expectedRingEpoch, command)));
    final ControlSettings settings =
            ControlSettings.of(new LivenessLimits(TICK, 3_000, 10_000, 60_000), OperationSettings.DEFAULTS);
    long sequence;

    @SuppressWarnings("NullAway.Init") // set by lead()
    ClusterController controller;

    @BeforeEach
    void lead() {
        log.leadIn(TERM, SELF);
        propose(new CreateCluster(Clusters.bootstrapRecord(4, 4, 3)), 0);
        for (int number = 1; number <= 4; number++) {
            propose(Clusters.register(number), 0);
            propose(new MarkServer(Clusters.server(number), ServerState.JOINING, ServerState.ACTIVE), TERM);
        }
        propose(Clusters.place(Clusters.bootstrapRecord(4, 4, 3).settings()), TERM);
        leadAgain();
    }

    void leadAgain() {
        controller = new ClusterController(
                TERM,
                settings,
                log.state(),
                (command, decidedInTerm) -> log.propose(new LoggedCommand(1, 1, SELF, decidedInTerm, 0, command)),
                Runnable::run,
                new ShardMapPublisher(),
                () -> new GroupId(new UUID(1, 1)));
    }

    ClusterPlan plan(PlanQuestion.Builder question) {
        return ask(Question.newBuilder().setPlan(question)).getPlan();
    }

    Operations operations(long number) {
        return ask(Question.newBuilder()
                        .setOperations(OperationsQuestion.newBuilder().setNumber(number)))
                .getOperations();
    }

    List<String> explain(ExplainQuestion.Builder question) {
        return ask(Question.newBuilder().setExplain(question)).getExplain().getFactsList().stream()
                .map(fact -> fact.getName() + ": " + fact.getText())
                .toList();
    }

    ShardMap ringAt(long epoch) {
        return ask(Question.newBuilder().setRingAt(RingAtQuestion.newBuilder().setRingEpoch(epoch)))
                .getRingAt();
    }

    Answer ask(Question.Builder question) {
        return handler.ask(question.build(), controller)
                .toCompletableFuture()
                .join()
                .get();
    }

    static ChangeRequest.Builder drain(String server, boolean on) {
        return ChangeRequest.newBuilder()
                .setDrainServer(DrainServer.newBuilder().setServer(server).setOn(on));
    }

    static ChangeRequest.Builder confirm(String server) {
        return ChangeRequest.newBuilder()
                .setConfirmDown(ConfirmDown.newBuilder().setServer(server));
    }

    static ChangeRequest.Builder factor(int factor) {
        return ChangeRequest.newBuilder()
                .setSetReplicationFactor(SetReplicationFactor.newBuilder().setReplicationFactor(factor));
    }

    void propose(ClusterCommand command, long decidedInTerm) {
        var unused = log.propose(new LoggedCommand(1, 1, SELF, decidedInTerm, 0, command));
    }

    ChangeReply change(ChangeRequest.Builder request) {
        ChangeReply reply = handler.change(request.build(), controller)
                .toCompletableFuture()
                .join();
        controller.stateChanged(log.state());
        return reply;
    }

    RingKvException assertRefused(ChangeRequest.Builder request, ErrorCode code) {
        RingKvException failure = failure(handler.change(request.build(), controller));
        assertThat(failure.code()).isEqualTo(code);
        return failure;
    }

    static RingKvException failure(CompletionStage<ChangeReply> answer) {
        @Nullable
        Throwable failure =
                answer.handle((reply, thrown) -> thrown).toCompletableFuture().join();
        assertThat(failure).as("refusal").isNotNull();
        return FailureStatus.toException(Objects.requireNonNull(failure));
    }

    void tick(int times, int... heard) {
        for (int i = 0; i < times; i++) {
            sequence++;
            for (int number : heard) {
                HeartbeatCache.Reception unused = controller.heartbeat(
                        Clusters.server(number),
                        HeartbeatRequest.newBuilder()
                                .setServerId(number)
                                .setBootId(1)
                                .setSequence(sequence)
                                .build());
            }
            controller.tick(TICK);
            controller.stateChanged(log.state());
        }
    }

    @Nullable
    ServerState stateOf(int number) {
        return log.state().stateOf(Clusters.server(number));
    }

    ServerStatus status(int number) {
        ClusterStatus status =
                new StatusReport(log.state(), log.leadership(), SELF, log.silentMillis(), controller).make();
        return status.getServersList().stream()
                .filter(server -> new ServerId(server.getServer().getServerId()).equals(Clusters.server(number)))
                .findFirst()
                .orElseThrow();
    }
}

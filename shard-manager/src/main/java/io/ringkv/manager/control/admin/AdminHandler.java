package io.ringkv.manager.control.admin;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.ClusterIdCheck;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.control.ProposalOutcome;
import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.liveness.Liveness;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.placement.OperationLimits;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.SetLeaderZones;
import io.ringkv.manager.state.command.SetReplicationFactor;
import io.ringkv.manager.state.command.operation.CancelOperation;
import io.ringkv.manager.state.command.operation.PauseOperations;
import io.ringkv.manager.state.command.server.DrainServer;
import io.ringkv.manager.state.command.server.MaintainServer;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.manager.state.command.server.RemoveServer;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterPlan;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.PastTraffic;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.SuspicionReport;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Handles operators' requests: turns them into log commands, refuses those that are unsafe according to heartbeats, and
 * adds notices. The commands themselves check what the replicated state forbids. Confined to the control thread.
 */
public final class AdminHandler {

    /** Introduces the request's cluster id in error messages. */
    private static final String CLAIM = "the request is for cluster";

    private final ClusterLog log;
    private final OperatorProposer proposer;

    /** See {@link MajorityRule}. Thread-safe, because the log's thread completes the proposals. */
    private final Collection<ServerId> enteringMaintenance = new ConcurrentLinkedQueue<>();

    public AdminHandler(ClusterLog log, OperatorProposer proposer) {
        this.log = log;
        this.proposer = proposer;
    }

    /** Proposes commands that may be valid at one ring epoch only. */
    @FunctionalInterface
    public interface OperatorProposer {

        /**
         * Proposes a command.
         *
         * @param decidedInTerm term in which the leader decided, 0 for a command that is no leader's decision
         * @param expectedRingEpoch 0 for any
         */
        CompletionStage<Applied> propose(ClusterCommand command, long decidedInTerm, long expectedRingEpoch);
    }

    /**
     * Changes the cluster.
     *
     * @param controller null if this manager does not lead
     */
    public CompletionStage<ChangeReply> change(ChangeRequest request, @Nullable ClusterController controller) {
        return change(request, controller, (state, leading) -> command(request, state, leading));
    }

    /** The same with another way to find the command, which may be null if there is nothing to do. */
    public CompletionStage<ChangeReply> change(
            ChangeRequest request,
            @Nullable ClusterController controller,
            BiFunction<ClusterState, ClusterController, @Nullable ClusterCommand> commands) {
        try {
            ClusterState state = log.state();
            ClusterIdCheck.check(state, IdMessages.optionalClusterId(request.getClusterId()), CLAIM);
            ClusterController leading = requireLeading(controller);
            if (request.hasChangeAccess() && state.isPlaced() && Migration.isPending(state.activeLevel())) {
                throw Migration.notFinished("The cluster");
            }
            ClusterCommand command = commands.apply(state, leading);
            if (command == null) {
                return CompletableFuture.completedFuture(SplitRequests.describe(
                        ChangeReply.newBuilder().setRingEpoch(state.ringEpoch()), request, state));
            }
            List<String> warnings = majorityRule(leading).check(request);
            NodeChecks nodes = NodeChecks.of(state, log);
            nodes.check(command);
            long term = command.isLeadersDecision() ? leading.term() : 0;
            CompletionStage<Applied> proposal = proposer.propose(command, term, request.getExpectedRingEpoch());
            if (command instanceof MaintainServer maintain && maintain.millis() > 0) {
                enteringMaintenance.add(maintain.server());
                proposal = proposal.whenComplete((applied, failure) -> enteringMaintenance.remove(maintain.server()));
            }
            return proposal.handle((applied, failure) -> reply(request, command, applied, failure).toBuilder()
                    .addAllNotices(warnings)
                    .addAllNotices(nodes.notices(command))
                    .build());
        } catch (RingKvException e) {
            return CompletableFuture.failedFuture(e);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(
                    new RingKvException(ErrorCode.INVALID_ARGUMENT, "The change is not valid", e));
        }
    }

    /**
     * Answers a query.
     *
     * @param controller null if this manager does not lead
     * @return a supplier that computes the answer; it may be slow and does not need the control thread
     */
    public CompletionStage<Supplier<Answer>> ask(Question question, @Nullable ClusterController controller) {
        try {
            ClusterState state = log.state();
            ClusterIdCheck.check(state, IdMessages.optionalClusterId(question.getClusterId()), CLAIM);
            ClusterController leading = requireLeading(controller);
            return CompletableFuture.completedFuture(
                    switch (question.getQuestionCase()) {
                        case RING_HISTORY -> () -> StateQueries.history(state, question.getRingHistory());
                        case RING_AT ->
                            () -> StateQueries.ringAt(
                                    state, question.getRingAt().getRingEpoch());
                        case OPERATIONS -> {
                            List<OperationStatus> running = OperationStatuses.running(state, leading);
                            yield () -> StateQueries.operations(
                                    state, running, question.getOperations().getNumber());
                        }
                        case PLAN -> plan(question.getPlan(), state, leading);
                        case EXPLAIN -> {
                            ExplainQueries explaining = new ExplainQueries(
                                    state,
                                    leading.placementView(),
                                    healthyOf(state, leading),
                                    leading.operationController().waits(),
                                    hotSpot(question.getExplain().getShard(), state, leading));
                            NodeChecks nodes = NodeChecks.of(state, log);
                            yield () -> nodes.addTo(explaining.answer(question.getExplain()), question.getExplain());
                        }
                        case SUSPICION -> {
                            SuspicionReport report = leading.suspicions().report();
                            yield () -> StateQueries.suspicion(state, report, question.getSuspicion());
                        }
                        case RECOVERY -> {
                            Answer plan = new Recovery(state, leading).plan(question.getRecovery());
                            yield () -> plan;
                        }
                        case PAST_TRAFFIC -> {
                            PastTraffic past = leading.heartbeats().pastTraffic();
                            yield () -> Answer.newBuilder().setPastTraffic(past).build();
                        }
                        case ACCESS -> () -> StateQueries.access(state, question.getAccess());
                        case QUESTION_NOT_SET ->
                            throw new RingKvException(
                                    ErrorCode.OPERATION_UNSUPPORTED,
                                    "This manager does not support the requested query");
                    });
        } catch (RingKvException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private Supplier<Answer> plan(PlanQuestion question, ClusterState state, ClusterController leading) {
        ClusterPlan plan;
        if (question.hasUpgradeCluster()) {
            plan = leading.upgrade().plan(state);
        } else if (question.hasStartSplit()) {
            plan = new SplitRequests(state, leading).plan(question.getStartSplit());
        } else if (question.hasSetAutoSplit()) {
            plan = new SplitRequests(state, leading).plan(question.getSetAutoSplit());
        } else {
            PlacementView view = leading.placementView();
            OperationLimits limits = leading.operationLimits();
            NodeChecks nodes = NodeChecks.of(state, log);
            UnaryOperator<ClusterPlan> verdict = majorityRule(leading).verdictOn(question);
            return () -> {
                Answer answer = PlanQueries.plan(state, view, limits, question);
                return nodes.addTo(
                        answer.toBuilder()
                                .setPlan(verdict.apply(answer.getPlan()))
                                .build(),
                        question);
            };
        }
        return Answer.newBuilder().setPlan(plan)::build;
    }

    /** Reads the state last, so that a maintenance that is applied meanwhile is in one of the two. */
    private MajorityRule majorityRule(ClusterController leading) {
        List<ServerId> entering = List.copyOf(enteringMaintenance);
        return new MajorityRule(log.state(), leading, entering);
    }

    private static String hotSpot(int number, ClusterState state, ClusterController leading) {
        ManagedShard shard = number < 1 ? null : state.shards().get(new ShardId(number));
        return shard == null ? "" : leading.splits().hotSpot(shard, true);
    }

    /** For each shard, the servers whose replica is healthy. */
    private static Map<ShardId, Set<ServerId>> healthyOf(ClusterState state, ClusterController controller) {
        Map<ShardId, Set<ServerId>> well = new TreeMap<>();
        for (ManagedShard shard : state.shards().values()) {
            Set<ServerId> servers = new TreeSet<>();
            for (ServerId voter : shard.record().voters()) {
                if (controller.isHealthy(voter, shard)) {
                    servers.add(voter);
                }
            }
            well.put(shard.record().id(), servers);
        }
        return well;
    }

    private static ClusterController requireLeading(@Nullable ClusterController controller) {
        if (controller == null) {
            throw new RingKvException(ErrorCode.NOT_MANAGER_LEADER, "This manager is not the leader");
        }
        if (!controller.isActing()) {
            throw new RingKvException(ErrorCode.MANAGER_BEHIND, String.join(" ", controller.notices()));
        }
        return controller;
    }

    /** What is to be logged; null if there is nothing to do. */
    private static @Nullable ClusterCommand command(
            ChangeRequest request, ClusterState state, ClusterController controller) {
        return switch (request.getChangeCase()) {
            case DRAIN_SERVER ->
                new DrainServer(
                        ServerNames.find(state, request.getDrainServer().getServer()),
                        request.getDrainServer().getOn());
            case MAINTAIN_SERVER ->
                new MaintainServer(
                        ServerNames.find(state, request.getMaintainServer().getServer()),
                        request.getMaintainServer().getMillis());
            case REMOVE_SERVER ->
                new RemoveServer(
                        ServerNames.find(state, request.getRemoveServer().getServer()),
                        request.getRemoveServer().getForce());
            case CONFIRM_DOWN ->
                confirmDown(
                        state, ServerNames.find(state, request.getConfirmDown().getServer()), controller);
            case SET_REPLICATION_FACTOR ->
                new SetReplicationFactor(request.getSetReplicationFactor().getReplicationFactor());
            case PAUSE_OPERATIONS ->
                new PauseOperations(request.getPauseOperations().getPaused());
            case START_SPLIT -> new SplitRequests(state, controller).command(request.getStartSplit());
            case SET_AUTO_SPLIT -> new SplitRequests(state, controller).command(request.getSetAutoSplit());
            case SET_LEADER_ZONES ->
                new SetLeaderZones(request.getSetLeaderZones().getZonesList());
            case UPGRADE_CLUSTER -> controller.upgrade().command(state);
            case CANCEL_OPERATION -> cancel(state, request.getCancelOperation().getNumber());
            case RECOVER_SHARD ->
                new Recovery(state, controller)
                        .command(
                                request.getRecoverShard().getShard(),
                                request.getRecoverShard().getAcceptLoss(),
                                request.getRecoverShard().getSurvivor());
            // MembershipAdminHandler handles changes of managers, and AccessDistribution those of access.
            case ADD_MANAGER, REMOVE_MANAGER, CHANGE_ACCESS, CHANGE_NOT_SET ->
                throw new RingKvException(
                        ErrorCode.OPERATION_UNSUPPORTED, "This manager does not support the requested change");
        };
    }

    /** A finished operation needs no undoing, however it ended. */
    private static @Nullable CancelOperation cancel(ClusterState state, long number) {
        Operation operation = state.operations().find(number);
        if (operation == null) {
            throw StateQueries.noOperation(number);
        }
        return operation.status().isOver() ? null : new CancelOperation(number);
    }

    private static @Nullable MarkServer confirmDown(ClusterState state, ServerId server, ClusterController controller) {
        RegisteredServer known = state.servers().get(server);
        if (known == null || !known.isPresent()) {
            throw new RingKvException(ErrorCode.SERVER_NOT_FOUND, "Server " + state.labelOf(server) + " was removed");
        }
        ServerState present = known.record().state();
        if (present != ServerState.DOWN && controller.judge(server) != Liveness.HELD) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("Server " + known.record().label() + " is not waiting for confirmation that it is down")
                    .advice("No action is needed: a server that misses heartbeats for long enough is declared DOWN"
                            + " automatically.")
                    .build();
        }
        controller.detector().expectRestart(server, false);
        return present == ServerState.DOWN ? null : new MarkServer(server, present, ServerState.DOWN);
    }

    private static ChangeReply reply(
            ChangeRequest request, ClusterCommand command, @Nullable Applied applied, @Nullable Throwable failure) {
        Applied change = ProposalOutcome.requireChange(applied, failure);
        ChangeReply.Builder reply = ChangeReply.newBuilder()
                .setChanged(!change.events().isEmpty())
                .setRingEpoch(change.state().ringEpoch());
        return SplitRequests.describe(reply.addAllNotices(ChangeNotices.of(command, change)), request, change.state());
    }
}

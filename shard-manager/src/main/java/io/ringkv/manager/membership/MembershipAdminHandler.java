package io.ringkv.manager.membership;

import static com.google.common.base.Preconditions.checkState;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.ClusterIdCheck;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.control.ProposalOutcome;
import io.ringkv.manager.membership.roster.GroupObservation;
import io.ringkv.manager.membership.roster.ManagerChange;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.membership.roster.RosterRules;
import io.ringkv.manager.node.NodePolicy;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Refusal;
import io.ringkv.manager.state.command.membership.ForgetStandby;
import io.ringkv.manager.state.command.membership.RegisterStandby;
import io.ringkv.manager.state.command.membership.StartManagerChange;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterPlan;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.PlannedStep;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles operators' requests to add or remove managers, and plans for them. Confined to the control thread. */
final class MembershipAdminHandler {
    private static final String ADDITION = "ADD_MANAGER";
    private static final String REMOVAL = "REMOVE_MANAGER";
    private static final String WANTED = "requested by an operator";

    private final RosterRules rules;
    private final ClusterLog log;
    private final MemberGroup group;
    private final MemberCalls calls;
    private final RosterProposer proposer;
    private final Executor thread;

    MembershipAdminHandler(
            RosterRules rules,
            ClusterLog log,
            MemberGroup group,
            MemberCalls calls,
            RosterProposer proposer,
            Executor thread) {
        this.rules = rules;
        this.log = log;
        this.group = group;
        this.calls = calls;
        this.proposer = proposer;
        this.thread = thread;
    }

    /** Changes the members. */
    CompletionStage<ChangeReply> change(ChangeRequest request, MembershipController controller) {
        checkCluster(IdMessages.optionalClusterId(request.getClusterId()));
        return request.hasAddManager()
                ? candidate(request.getAddManager().getManager())
                        .thenComposeAsync(found -> add(found, request.getExpectedRingEpoch(), controller), thread)
                : remove(request.getRemoveManager().getManager(), request.getExpectedRingEpoch(), controller);
    }

    private void checkCluster(@Nullable ClusterId claimed) {
        ClusterState state = log.state();
        if (!state.exists()) {
            throw ClusterIdCheck.noState();
        }
        ClusterId own = state.requireBootstrapRecord().cluster();
        if (claimed != null && !claimed.equals(own)) {
            throw new RingKvException(
                    ErrorCode.WRONG_CLUSTER,
                    "This manager belongs to cluster " + own + "; the request is for cluster " + claimed);
        }
    }

    /**
     * The manager that is to be added.
     *
     * @param known its record in the roster; null if it has none
     * @param answer what it says of itself; null if it does not answer
     */
    private record Candidate(
            @Nullable ManagerRecord known, @Nullable ProcessIdentity answer) {

        boolean isHeard() {
            return answer != null
                    && (known == null
                            || answer.getManager().getManagerId() == known.id().value());
        }
    }

    private CompletionStage<Candidate> candidate(String name) {
        ManagerRecord known = find(log.state().managers(), name);
        if (known == null && !name.contains(":")) {
            throw notFound(name);
        }
        HostPort address = HostPort.parse(known == null ? name : known.clientAddress());
        return calls.identify(address)
                // A port that speaks another protocol counts as a process that is not a manager.
                .exceptionallyCompose(
                        failure -> known == null && FailureStatus.isOtherProtocol(FailureStatus.toException(failure))
                                ? CompletableFuture.completedFuture(ProcessIdentity.getDefaultInstance())
                                : CompletableFuture.failedFuture(failure))
                .handle((answer, failure) ->
                        new Candidate(known != null ? known : byId(answer), failure == null ? answer : null));
    }

    /** The member or standby that answered at an address other than the one in the roster. */
    private @Nullable ManagerRecord byId(@Nullable ProcessIdentity answer) {
        return answer == null || !answer.hasManager()
                ? null
                : log.state()
                        .managers()
                        .manager(new ManagerId(answer.getManager().getManagerId()));
    }

    /** The member or standby of this label, id or address. */
    private @Nullable ManagerRecord find(ManagerRoster roster, String name) {
        return Stream.concat(roster.members().stream(), roster.standbys().stream())
                .filter(record -> record.label().equals(name)
                        || NodePolicy.nameOf(log.state(), record).equals(name)
                        || record.id().toString().equals(name)
                        || record.clientAddress().equals(name))
                .findFirst()
                .orElse(null);
    }

    private static RingKvException notFound(String name) {
        return new RingKvException(ErrorCode.MANAGER_NOT_FOUND, "There is no manager " + name);
    }

    private CompletionStage<ChangeReply> add(
            Candidate candidate, long expectedRingEpoch, MembershipController controller) {
        ManagerRecord known = candidate.known();
        ManagerRoster roster = log.state().managers();
        if (known != null && roster.member(known.id()) != null) {
            return unchanged().thenApply(reply -> naming(known, reply));
        }
        if (candidate.answer() != null && candidate.answer().hasManager()) {
            checkLevel(candidate.answer().getLevelHighest(), log.state());
        }
        if (known == null) {
            return register(requireFree(candidate.answer()))
                    .thenComposeAsync(
                            registered ->
                                    add(new Candidate(registered, candidate.answer()), expectedRingEpoch, controller),
                            thread);
        }
        GroupObservation seen = requireObservation();
        refuse(rules.againstAdding(roster, seen, known, candidate.isHeard()));
        if (controller.staffing(log.state(), seen).leaving().contains(known.id())) {
            refuse(List.of("The node of manager " + known.label() + " is drained or removed"));
        }
        controller.heard(known.id());
        List<String> warnings = rules.warnings(roster, seen, known.id(), true);
        return logged(new StartManagerChange(known.id(), true, true, WANTED), controller, expectedRingEpoch, warnings)
                .thenApply(reply -> naming(known, reply));
    }

    private static ChangeReply naming(ManagerRecord manager, ChangeReply reply) {
        return reply.toBuilder().setManager(manager.id().toString()).build();
    }

    /** Requires a manager that is in no roster and belongs to no cluster. */
    private static ProcessIdentity requireFree(@Nullable ProcessIdentity answer) {
        if (answer == null) {
            throw new RingKvException(ErrorCode.UNAVAILABLE, "No process answers at the address of the new manager");
        }
        if (!answer.hasManager()) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "The process at that address is not a manager");
        }
        if (!answer.getClusterId().isEmpty()) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("The manager at " + answer.getManager().getClientAddress() + " belongs to cluster "
                            + IdMessages.clusterId(answer.getClusterId()) + " and is not a standby of this cluster")
                    .advice("Start a new manager with an empty data directory.")
                    .build();
        }
        return answer;
    }

    private CompletionStage<ManagerRecord> register(ProcessIdentity answer) {
        ManagerId id = IdMessages.managerId(answer.getManager().getManagerId());
        return proposer.propose(RegisterStandby.of(answer.getManager()), 0, 0).handle((applied, failure) -> {
            ManagerRecord record = ProposalOutcome.requireChange(applied, failure)
                    .state()
                    .managers()
                    .manager(id);
            checkState(record != null, "manager %s was registered but is not in the roster", id);
            return record;
        });
    }

    private CompletionStage<ChangeReply> remove(String name, long expectedRingEpoch, MembershipController controller) {
        ManagerRoster roster = log.state().managers();
        ManagerRecord known = find(roster, name);
        if (known == null) {
            if (roster.dismissed().stream().anyMatch(id -> id.toString().equals(name))) {
                return unchanged();
            }
            throw notFound(name);
        }
        if (roster.member(known.id()) == null) {
            return logged(new ForgetStandby(known.id()), controller, expectedRingEpoch, List.of());
        }
        ManagerChange present = roster.change();
        boolean isUnderWay =
                present != null && !present.addition() && present.manager().id().equals(known.id());
        if (isUnderWay) {
            return unchanged();
        }
        GroupObservation seen = requireObservation();
        refuse(rules.againstRemoving(roster, seen, known));
        List<String> warnings = rules.warnings(roster, seen, known.id(), false);
        return logged(new StartManagerChange(known.id(), false, true, WANTED), controller, expectedRingEpoch, warnings);
    }

    private GroupObservation requireObservation() {
        GroupObservation seen = group.observation();
        if (seen == null || !seen.leadsReady()) {
            throw new RingKvException(ErrorCode.NOT_MANAGER_LEADER, "This manager is not the leader");
        }
        return seen;
    }

    private static void refuse(List<String> refusals) {
        if (!refusals.isEmpty()) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence(String.join(". ", refusals))
                    .advice("See ringkv manager list.")
                    .build();
        }
    }

    private CompletionStage<ChangeReply> unchanged() {
        return CompletableFuture.completedFuture(
                ChangeReply.newBuilder().setRingEpoch(log.state().ringEpoch()).build());
    }

    private CompletionStage<ChangeReply> logged(
            ClusterCommand command, MembershipController controller, long expectedRingEpoch, List<String> notices) {
        return proposer.propose(command, command.isLeadersDecision() ? controller.term() : 0, expectedRingEpoch)
                .handle((applied, failure) -> {
                    Applied change = ProposalOutcome.requireChange(applied, failure);
                    return ChangeReply.newBuilder()
                            .setChanged(!change.events().isEmpty())
                            .setRingEpoch(change.state().ringEpoch())
                            .addAllNotices(notices)
                            .build();
                });
    }

    /** Plans a membership change. */
    CompletionStage<ClusterPlan> plan(PlanQuestion question, MembershipController controller) {
        ManagerRoster roster = log.state().managers();
        if (question.hasRemoveManager()) {
            String name = question.getRemoveManager().getManager();
            ManagerRecord known = find(roster, name);
            if (known == null) {
                throw notFound(name);
            }
            return CompletableFuture.completedFuture(planRemoval(roster, known));
        }
        return candidate(question.getAddManager().getManager())
                .thenApplyAsync(candidate -> planAddition(candidate, controller), thread);
    }

    private ClusterPlan planRemoval(ManagerRoster roster, ManagerRecord known) {
        ClusterPlan.Builder plan =
                ClusterPlan.newBuilder().setRingEpoch(log.state().ringEpoch());
        if (roster.member(known.id()) == null) {
            return plan.addEffects("Manager " + known.label() + " will no longer be a standby.")
                    .build();
        }
        GroupObservation seen = requireObservation();
        plan.addAllRefusals(rules.againstRemoving(roster, seen, known))
                .addAllWarnings(rules.warnings(roster, seen, known.id(), false));
        return planned(plan, REMOVAL, known, rules.effect(roster, seen, known.id(), false));
    }

    private ClusterPlan planAddition(Candidate candidate, MembershipController controller) {
        ManagerRoster roster = log.state().managers();
        ClusterPlan.Builder plan =
                ClusterPlan.newBuilder().setRingEpoch(log.state().ringEpoch());
        ManagerRecord known = candidate.known();
        ManagerRecord meant = known == null ? free(requireFree(candidate.answer())) : known;
        if (roster.member(meant.id()) != null) {
            return plan.addEffects("Manager " + meant.label() + " is already a member.")
                    .build();
        }
        GroupObservation seen = requireObservation();
        boolean isHeard = candidate.isHeard() || controller.isHeard(meant.id());
        plan.addAllRefusals(rules.againstAdding(roster, seen, meant, isHeard))
                .addAllWarnings(rules.warnings(roster, seen, meant.id(), true));
        return planned(plan, ADDITION, meant, rules.effect(roster, seen, meant.id(), true));
    }

    private static ManagerRecord free(ProcessIdentity answer) {
        String label = answer.getManager().getLabel();
        return new ManagerRecord(
                IdMessages.managerId(answer.getManager().getManagerId()),
                label.isEmpty() ? "(new)" : label,
                answer.getManager().getClientAddress(),
                answer.getManager().getPeerAddress(),
                answer.getManager().getRaftAddress());
    }

    private static ClusterPlan planned(ClusterPlan.Builder plan, String kind, ManagerRecord manager, String effect) {
        if (plan.getRefusalsCount() == 0) {
            boolean isAddition = kind.equals(ADDITION);
            plan.setStepsTotal(1)
                    .addEffects(effect)
                    .addSteps(PlannedStep.newBuilder()
                            .setKind(kind)
                            .setSource(isAddition ? "" : manager.label())
                            .setTarget(isAddition ? manager.label() : "")
                            .setRule("operator")
                            .setReason(WANTED)
                            .setGain(effect));
        }
        return plan.build();
    }

    /** Keeps a manager of an older release from becoming a member: it could not read the log. */
    static void checkLevel(int reported, ClusterState state) {
        int levelHighest = FeatureLevel.fromField(reported);
        if (levelHighest < state.level()) {
            throw Refusal.olderRelease("manager", levelHighest, state.level()).toException();
        }
    }
}

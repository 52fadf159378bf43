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
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles operators' requests to add or remove managers, and plans for them.
 *
 * <p>{@link #change} and {@link #plan} block, and each request has a virtual thread for that. The manager's state is
 * confined to the control thread, so they read it only in steps that they pass to that thread. A step never waits, and
 * it proposes a change together with the checks that allow it.
 */
final class MembershipAdminHandler {
    /** Runs steps on the control thread. */
    interface ControlThread {
        /** Waits for the step's result, and fails if this manager does not lead. */
        <T> T call(Function<MembershipController, T> step);
    }

    private static final String ADDITION = "ADD_MANAGER";
    private static final String REMOVAL = "REMOVE_MANAGER";
    private static final String WANTED = "requested by an operator";

    private final RosterRules rules;
    private final ClusterLog log;
    private final MemberGroup group;
    private final MemberCalls calls;
    private final RosterProposer proposer;
    private final ControlThread control;

    MembershipAdminHandler(
            RosterRules rules,
            ClusterLog log,
            MemberGroup group,
            MemberCalls calls,
            RosterProposer proposer,
            ControlThread control) {
        this.rules = rules;
        this.log = log;
        this.group = group;
        this.calls = calls;
        this.proposer = proposer;
        this.control = control;
    }

    /** Changes the members, and returns once the change is logged. */
    ChangeReply change(ChangeRequest request) {
        long epoch = request.getExpectedRingEpoch();
        if (!request.hasAddManager()) {
            return control.call(controller -> {
                        checkCluster(request);
                        return remove(request.getRemoveManager().getManager(), epoch, controller);
                    })
                    .await();
        }
        String name = request.getAddManager().getManager();
        ManagerRecord listed = control.call(_ -> {
                    checkCluster(request);
                    return lookUp(name);
                })
                .orElse(null);
        Candidate candidate = identify(name, listed);
        ManagerRecord manager = candidate.known() != null ? candidate.known() : register(candidate);
        ChangeReply reply = control.call(controller -> add(manager, candidate, epoch, controller))
                .await();
        return reply.toBuilder().setManager(manager.id().toString()).build();
    }

    /** The reply to a request that a step has accepted. */
    private interface PendingReply {
        /** Blocks until the outcome of the step's proposal is known, if it has made one. */
        ChangeReply await();
    }

    private void checkCluster(ChangeRequest request) {
        ClusterId claimed = IdMessages.optionalClusterId(request.getClusterId());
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

    /** Returns nothing for an address that is not in the roster, and fails for any other unknown name. */
    private Optional<ManagerRecord> lookUp(String name) {
        ManagerRecord known = find(log.state().managers(), name);
        if (known == null && !name.contains(":")) {
            throw notFound(name);
        }
        return Optional.ofNullable(known);
    }

    /** Asks the process who it is. Blocks. */
    private Candidate identify(String name, @Nullable ManagerRecord listed) {
        HostPort address = HostPort.parse(listed == null ? name : listed.clientAddress());
        ProcessIdentity answer;
        try {
            answer = calls.identify(address).join();
        } catch (CompletionException e) {
            // A port that speaks another protocol counts as a process that is not a manager.
            boolean isOtherProcess = listed == null && FailureStatus.isOtherProtocol(FailureStatus.toException(e));
            return new Candidate(listed, isOtherProcess ? ProcessIdentity.getDefaultInstance() : null);
        }
        return listed != null ? new Candidate(listed, answer) : control.call(_ -> new Candidate(byId(answer), answer));
    }

    /** The member or standby that answered at an address other than the one in the roster. */
    private @Nullable ManagerRecord byId(ProcessIdentity answer) {
        return !answer.hasManager()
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

    private PendingReply add(
            ManagerRecord manager, Candidate candidate, long expectedRingEpoch, MembershipController controller) {
        ManagerRoster roster = log.state().managers();
        if (roster.member(manager.id()) != null) {
            return unchanged();
        }
        if (candidate.answer() != null && candidate.answer().hasManager()) {
            checkLevel(candidate.answer().getLevelHighest(), log.state());
        }
        GroupObservation seen = requireObservation();
        refuse(rules.againstAdding(roster, seen, manager, candidate.isHeard()));
        if (controller.staffing(log.state(), seen).leaving().contains(manager.id())) {
            refuse(List.of("The node of manager " + manager.label() + " is drained or removed"));
        }
        controller.heard(manager.id());
        List<String> warnings = rules.warnings(roster, seen, manager.id(), true);
        return logged(
                new StartManagerChange(manager.id(), true, true, WANTED), controller, expectedRingEpoch, warnings);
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

    /** Makes a manager that is in no roster a standby. Blocks. */
    private ManagerRecord register(Candidate candidate) {
        ProcessIdentity answer = requireFree(candidate.answer());
        ManagerId id = IdMessages.managerId(answer.getManager().getManagerId());
        Applied applied = await(control.call(_ -> {
            checkLevel(answer.getLevelHighest(), log.state());
            return proposer.propose(RegisterStandby.of(answer.getManager()), 0, 0);
        }));
        ManagerRecord record = applied.state().managers().manager(id);
        checkState(record != null, "manager %s was registered but is not in the roster", id);
        return record;
    }

    private static Applied await(CompletionStage<Applied> proposal) {
        return proposal.handle(ProposalOutcome::requireChange)
                .toCompletableFuture()
                .join();
    }

    private PendingReply remove(String name, long expectedRingEpoch, MembershipController controller) {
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

    private PendingReply unchanged() {
        ChangeReply reply =
                ChangeReply.newBuilder().setRingEpoch(log.state().ringEpoch()).build();
        return () -> reply;
    }

    private PendingReply logged(
            ClusterCommand command, MembershipController controller, long expectedRingEpoch, List<String> notices) {
        CompletionStage<Applied> proposal =
                proposer.propose(command, command.isLeadersDecision() ? controller.term() : 0, expectedRingEpoch);
        return () -> {
            Applied change = await(proposal);
            return ChangeReply.newBuilder()
                    .setChanged(!change.events().isEmpty())
                    .setRingEpoch(change.state().ringEpoch())
                    .addAllNotices(notices)
                    .build();
        };
    }

    /** Plans a membership change. */
    ClusterPlan plan(PlanQuestion question) {
        if (question.hasRemoveManager()) {
            return control.call(_ -> planRemoval(question.getRemoveManager().getManager()));
        }
        String name = question.getAddManager().getManager();
        Candidate candidate = identify(name, control.call(_ -> lookUp(name)).orElse(null));
        return control.call(controller -> planAddition(candidate, controller));
    }

    private ClusterPlan planRemoval(String name) {
        ManagerRoster roster = log.state().managers();
        ManagerRecord known = find(roster, name);
        if (known == null) {
            throw notFound(name);
        }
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

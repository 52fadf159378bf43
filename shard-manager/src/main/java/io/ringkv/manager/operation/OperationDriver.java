package io.ringkv.manager.operation;

import io.ringkv.common.id.ServerId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Chooses an operation's next action from the replicated state and the servers' reports. Pure and stateless, so a
 * manager that takes over chooses the same action.
 *
 * <p>In order of priority: advance past a finished step; undo an operation that cannot succeed or has timed out;
 * otherwise issue the step's instruction, if the shard is fit for it. Instructions are idempotent, so the driver does
 * not track what was sent. The fence of an undo never times out, because it is what invalidates all earlier
 * instructions.
 *
 * <p>{@link VoterFitness} defines when a shard is fit.
 */
public final class OperationDriver {

    private final Operation operation;
    private final CommittedShardState committed;
    private final ShardObservation seen;
    private final long elapsedMillis;
    private final DriverLimits limits;
    private final VoterFitness fitness;

    private OperationDriver(
            Operation operation,
            CommittedShardState committed,
            ShardObservation seen,
            long elapsedMillis,
            DriverLimits limits) {
        this.operation = operation;
        this.committed = committed;
        this.seen = seen;
        this.elapsedMillis = elapsedMillis;
        this.limits = limits;
        this.fitness = new VoterFitness(committed, seen, limits);
    }

    /**
     * The next action.
     *
     * @param seen the shard; at the step CREATE_CHILD, its child
     * @param elapsedMillis since the operation came to its present step, as far as this manager has seen
     * @param isPaused operations are to wait before their next change
     */
    public static OperationAction next(
            Operation operation,
            CommittedShardState committed,
            ShardObservation seen,
            long elapsedMillis,
            boolean isPaused,
            DriverLimits limits) {
        if (isPaused && operation.isHeldByPause()) {
            return new OperationAction.Wait("operations to be resumed");
        }
        return new OperationDriver(operation, committed, seen, elapsedMillis, limits).next();
    }

    private OperationAction next() {
        OperationAction act = switch (operation.step()) {
            case TRANSFER, TRANSFER_AWAY -> transfer();
            case FENCE_ADD -> fence(fitness::flawOfAddition);
            case FENCE_REMOVE -> fence(this::flawOfRemoval);
            case UNDO_FENCE -> fence(leader -> null);
            case PREPARE -> prepare();
            case ADD -> add();
            case REMOVE -> remove();
            case CLEAN -> clean();
            case UNDO_SETTLE -> settle();
            case FENCE_SPLIT -> fence(fitness::flawOfSplit);
            case SPLIT -> split();
            case CREATE_CHILD ->
                seen.leader() == null
                        ? new OperationAction.Wait("a leader of the new shard")
                        : new OperationAction.Advance(null);
        };
        boolean isWaiting = act instanceof OperationAction.Wait || act instanceof OperationAction.Instruct;
        if (isWaiting && operation.isReversing() && elapsedMillis >= limits.stepMillis()) {
            return undo(UndoGoal.FAIL, tooLong(limits.stepMillis(), act));
        }
        if (!isWaiting
                || operation.status() != OperationStatus.RUNNING
                || operation.step() == OperationStep.CLEAN
                || operation.step() == OperationStep.CREATE_CHILD) {
            return act;
        }
        String hopeless = hopeless();
        if (hopeless != null) {
            return undo(UndoGoal.FAIL, hopeless);
        }
        if (elapsedMillis < backoffMillis()) {
            return new OperationAction.Wait("the next attempt");
        }
        if ((operation.step() == OperationStep.ADD || operation.step() == OperationStep.SPLIT)
                && seen.leader() == null) {
            // Only a leader reports the size that sets the copy's timeout; do not discard a partial copy because of an
            // election.
            return act;
        }
        long most = switch (operation.step()) {
            case ADD -> limits.addMillis(dataBytes());
            case SPLIT -> limits.copyMillis(dataBytes()) + limits.stepMillis();
            default -> limits.stepMillis();
        };
        return elapsedMillis < most ? act : undo(UndoGoal.RETRY, tooLong(most, act));
    }

    private long dataBytes() {
        LeaderObservation leader = seen.leader();
        return leader == null ? 0 : leader.dataBytes();
    }

    private String tooLong(long most, OperationAction act) {
        LeaderObservation leader = seen.leader();
        String failure = leader == null || leader.failure().isEmpty() ? "" : "; last failure: " + leader.failure();
        return operation.step() + " took more than " + most + " ms waiting for " + act.waitsFor() + failure;
    }

    private long backoffMillis() {
        boolean isBetweenChanges = operation.isHeldByPause();
        return isBetweenChanges && operation.attempt() > 1
                ? limits.backoffMillis() << Math.min(operation.attempt() - 2, 10)
                : 0;
    }

    /** Why going on makes no sense; null if it may. */
    private @Nullable String hopeless() {
        OperationOrder order = operation.order();
        if (order.split() != null
                && (seen.isContested() || committed.voters().stream().anyMatch(fitness::isDead))) {
            return "The shard needs repair before it can be split.";
        }
        if (seen.isGone(order.target())) {
            return "Server " + seen.name(order.target()) + ", the target, is down or was removed.";
        }
        if (isTargetALostVoter()) {
            // It cannot serve again, and waiting would block the operation that removes it.
            return "The replica at " + seen.name(order.target()) + ", the target, was lost.";
        }
        if (order.kind() == OperationKind.TRANSFER_LEADER
                && order.requester() == Requester.POLICY
                && !fitness.isAnswering(order.requireTarget())) {
            // If it is restarting, waiting would make it leader before it has the time to lead.
            return "The replica at " + seen.name(order.target()) + ", the target, does not answer its leader.";
        }
        ServerId source = order.source();
        boolean isAdding = switch (operation.step()) {
            case TRANSFER, FENCE_ADD, PREPARE, ADD -> true;
            case TRANSFER_AWAY,
                    FENCE_REMOVE,
                    REMOVE,
                    CLEAN,
                    UNDO_FENCE,
                    UNDO_SETTLE,
                    FENCE_SPLIT,
                    SPLIT,
                    CREATE_CHILD -> false;
        };
        if (isAdding && order.kind().changesVoters() && seen.isContested()) {
            return "The replicas of the shard differ: a new copy could give a diverged replica the majority.";
        }
        if (order.kind() == OperationKind.MOVE_REPLICA && isAdding && seen.isGone(source)) {
            return "Server " + seen.name(source)
                    + ", the source, is down or was removed; its replica will be replaced instead.";
        }
        boolean addsBeforeItRemoves =
                order.kind() == OperationKind.MOVE_REPLICA || order.kind() == OperationKind.ADD_REPLICA;
        if (addsBeforeItRemoves && isAdding && !isStaged(order.target()) && fitness.deadForbidAddition()) {
            // Waiting would block the repair, because a shard has one operation at a time.
            return "Some voters are down, and no voter can be added until they have been replaced.";
        }
        if (order.kind() == OperationKind.REPLACE_REPLICA
                && (operation.step() == OperationStep.FENCE_REMOVE || operation.step() == OperationStep.PREPARE)
                && source != null
                && committed.voters().contains(source)
                && isBack(source)) {
            return "Server " + seen.name(source) + ", the source, is back with its replica.";
        }
        return null;
    }

    private boolean isTargetALostVoter() {
        OperationOrder order = operation.order();
        return (order.kind() == OperationKind.MOVE_REPLICA || order.kind() == OperationKind.TRANSFER_LEADER)
                && committed.voters().contains(order.requireTarget())
                && fitness.isDead(order.requireTarget());
    }

    private boolean isStaged(@Nullable ServerId target) {
        LeaderObservation leader = seen.leader();
        return leader != null && target != null && target.equals(leader.staged());
    }

    private boolean isBack(ServerId source) {
        ReplicaObservation observation = seen.replicas().get(source);
        // A server that reaches only the managers is of no use to its shard.
        return observation != null
                && fitness.isAnswering(source)
                && observation.isHeard()
                && !observation.isGone()
                && observation.ledgerState() == ReportedLedgerState.MEMBER
                && observation.isOpen()
                && observation.failure().isEmpty();
    }

    private OperationAction transfer() {
        LeaderObservation leader = seen.leader();
        if (leader == null) {
            return noLeader();
        }
        boolean isDone = operation.order().kind() == OperationKind.TRANSFER_LEADER
                ? leader.server().equals(operation.order().target())
                : !leader.server().equals(operation.leaving())
                        && !(operation.step() == OperationStep.TRANSFER && hasFasterSuccessor(leader));
        return isDone ? new OperationAction.Advance(null) : transferLeadership(leader);
    }

    /**
     * Whether a move has a slow leader and a voter that could lead better. The planner cannot help then, because a
     * shard has one operation at a time, and the copy of a large shard takes minutes.
     */
    private boolean hasFasterSuccessor(LeaderObservation leader) {
        return operation.order().kind() == OperationKind.MOVE_REPLICA
                && seen.isSlowToLead(leader.server())
                && !successors(leader, false).stream().allMatch(seen::isSlowToLead);
    }

    /** Rotates through the remaining voters, because the first one may be unable to win the election. */
    private OperationAction transferLeadership(LeaderObservation leader) {
        if (!leader.isSettled() || leader.staged() != null) {
            return new OperationAction.Wait("the current voter change to finish");
        }
        // Under sustained overload no follower is ever fully caught up, but a server must still be drained.
        boolean mustGo = operation.order().kind().changesVoters() && elapsedMillis >= limits.stepMillis() / 2;
        List<ServerId> candidates = successors(leader, mustGo);
        if (candidates.isEmpty()) {
            return new OperationAction.Wait("a voter that can take over leadership from " + seen.name(leader.server()));
        }
        int turn = (int) (elapsedMillis / limits.transferMillis() % candidates.size());
        ServerId candidate = candidates.get(turn);
        return new OperationAction.Instruct(
                leader.server(),
                committed.reservedEpoch(),
                new ReplicaInstruction.TransferLeader(candidate),
                seen.name(candidate) + " to become leader");
    }

    /** The voters that can take over, best first, and without the slow ones if there are others. */
    private List<ServerId> successors(LeaderObservation leader, boolean mustGo) {
        List<ServerId> candidates = new ArrayList<>();
        for (ServerId voter : leader.configuration().voters()) {
            boolean isWanted = operation.order().kind() == OperationKind.TRANSFER_LEADER
                    ? voter.equals(operation.order().target())
                    : !voter.equals(operation.leaving());
            if (isWanted
                    && !voter.equals(leader.server())
                    && fitness.flawOf(leader, voter) == null
                    && (mustGo || seen.isFitToLead(voter))) {
                candidates.add(voter);
            }
        }
        if (!candidates.stream().allMatch(seen::isSlowToLead)) {
            candidates.removeIf(seen::isSlowToLead);
        }
        candidates.sort(Comparator.comparingInt(seen::rankAsLeader));
        return candidates;
    }

    /** What a shard lacks to be fit for a change, as human-readable text; null if nothing. */
    private interface Fitness {
        @Nullable
        String flaw(LeaderObservation leader);
    }

    private OperationAction fence(Fitness forWhat) {
        LeaderObservation leader = seen.leader();
        if (leader == null) {
            return noLeader();
        }
        if (leader.isFencedFor(operation)) {
            return new OperationAction.Advance(null);
        }
        if (leader.isFencedPast(operation)) {
            return overtaken(leader.fenceEpoch());
        }
        String unfit = forWhat.flaw(leader);
        return unfit != null
                ? new OperationAction.Wait(unfit)
                : new OperationAction.Instruct(
                        leader.server(),
                        operation.epoch(),
                        new ReplicaInstruction.Fence(),
                        "the fence of replica epoch " + operation.epoch());
    }

    private OperationAction split() {
        LeaderObservation leader = seen.leader();
        if (leader == null) {
            return noLeader();
        }
        if (leader.isFencedPast(operation)) {
            return overtaken(leader.fenceEpoch());
        }
        // A late copy only lengthens the pause. A server that cannot write one could not create the child either.
        for (ServerId voter : committed.voters()) {
            ReplicaObservation replica = seen.replicas().get(voter);
            if (replica != null
                    && replica.copiedEpoch() == operation.epoch()
                    && !replica.copyFailure().isEmpty()) {
                return undo(
                        UndoGoal.FAIL,
                        "Server " + seen.name(voter) + " could not copy the lower half: " + replica.copyFailure());
            }
            if (replica != null
                    && replica.copiedEpoch() != operation.epoch()
                    && elapsedMillis < limits.copyMillis(dataBytes())) {
                return new OperationAction.Wait(seen.name(voter) + " to copy the lower half");
            }
        }
        String unfit = fitness.flawOfSplit(leader);
        return unfit != null
                ? new OperationAction.Wait(unfit)
                : new OperationAction.Instruct(
                        leader.server(),
                        operation.epoch(),
                        new ReplicaInstruction.BeginSplit(
                                Objects.requireNonNull(operation.order().split())),
                        "the shard to log the split");
    }

    private OperationAction prepare() {
        ServerId target = operation.order().requireTarget();
        ReplicaObservation observation = seen.replicas().get(target);
        if (observation != null
                && observation.isHeard()
                && observation.isOpen()
                && observation.ledgerState() == ReportedLedgerState.PREPARED) {
            return new OperationAction.Advance(null);
        }
        if (observation == null || !observation.isHeard()) {
            return new OperationAction.Wait("server " + seen.name(target) + " to send a heartbeat");
        }
        if (observation.ledgerEpoch() > operation.epoch()) {
            return overtaken(observation.ledgerEpoch());
        }
        LeaderObservation leader = seen.leader();
        if (leader == null) {
            return noLeader();
        }
        // The floor must lie above every term in which a leader counted a former replica of the target as a voter:
        // only a leader that does not count it knows such a term.
        if (!leader.isSettled() || !fitness.isAsPublished(leader)) {
            return new OperationAction.Wait("the voters to match the shard map");
        }
        return new OperationAction.Instruct(
                target,
                operation.epoch(),
                new ReplicaInstruction.Prepare(
                        leader.term(), leader.configuration().index()),
                "an empty replica at " + seen.name(target));
    }

    private OperationAction add() {
        ServerId target = operation.order().requireTarget();
        LeaderObservation leader = seen.leader();
        if (leader == null) {
            return noLeader();
        }
        if (leader.isSettled() && isShown(leader)) {
            return new OperationAction.Advance(leader.configuration());
        }
        if (leader.isFencedPast(operation)) {
            return overtaken(leader.fenceEpoch());
        }
        ReplicaObservation observation = seen.replicas().get(target);
        if (observation != null && observation.hasNoneAnyMore()) {
            // The copy can never finish, and the timeout of a large one is hours.
            return undo(UndoGoal.RETRY, "The replica at " + seen.name(target) + " was lost before it became a voter.");
        }
        if (operation.attempt() < Operation.MAX_ATTEMPTS && hasFasterSuccessor(leader)) {
            // Ratis transfers no leadership during a change of voters. The next attempt begins with the transfer.
            return undo(UndoGoal.RETRY, "Server " + seen.name(leader.server()) + ", the leader, delays all writes.");
        }
        if (target.equals(leader.staged())) {
            return new OperationAction.Wait(seen.name(target) + " to catch up");
        }
        String unfit = fitness.flawOfAddition(leader);
        if (unfit != null) {
            return new OperationAction.Wait(unfit);
        }
        if (observation == null || !observation.canBeAdded()) {
            return new OperationAction.Wait("the replica at " + seen.name(target) + " to be open");
        }
        return new OperationAction.Instruct(
                leader.server(),
                operation.epoch(),
                new ReplicaInstruction.AddVoter(target, committed.voters()),
                seen.name(target) + " to become a voter");
    }

    private OperationAction remove() {
        ServerId leaving = operation.leaving();
        LeaderObservation leader = seen.leader();
        if (leader == null || leaving == null) {
            return noLeader();
        }
        if (leader.isSettled() && isShown(leader)) {
            return new OperationAction.Advance(leader.configuration());
        }
        if (leader.isFencedPast(operation)) {
            return overtaken(leader.fenceEpoch());
        }
        if (leader.server().equals(leaving)) {
            return transferLeadership(leader);
        }
        String unfit = flawOfRemoval(leader);
        return unfit != null
                ? new OperationAction.Wait(unfit)
                : new OperationAction.Instruct(
                        leader.server(),
                        operation.epoch(),
                        new ReplicaInstruction.RemoveVoter(leaving, committed.voters()),
                        seen.name(leaving) + " to be removed as a voter");
    }

    private @Nullable String flawOfRemoval(LeaderObservation leader) {
        if (seen.isContested()) {
            return "the replicas to agree";
        }
        OperationOrder order = operation.order();
        ServerId staying = operation.status() == OperationStatus.RUNNING ? order.target() : order.source();
        return fitness.flawOfRemoval(
                leader, operation.leaving(), order.kind() == OperationKind.MOVE_REPLICA ? staying : null);
    }

    private OperationAction clean() {
        ServerId leaving = operation.leaving();
        boolean isOver = leaving == null || !committed.pendingDeletions().contains(leaving);
        return isOver || seen.isGone(leaving) || elapsedMillis >= limits.cleanMillis()
                ? new OperationAction.Advance(null)
                : new OperationAction.Wait("server " + seen.name(leaving) + " to delete its replica");
    }

    private OperationAction settle() {
        LeaderObservation leader = seen.leader();
        if (leader == null) {
            return noLeader();
        }
        if (leader.isFencedPast(operation)) {
            return overtaken(leader.fenceEpoch());
        }
        if (!leader.isFencedFor(operation)) {
            return new OperationAction.Wait("a leader that has applied the fence");
        }
        if (leader.isStagedSilent(limits) && elapsedMillis < limits.stepMillis()) {
            // Ending the staging costs the shard its leader, and Ratis ends it by itself if the target does not answer.
            return new OperationAction.Wait(
                    "Raft to abort adding " + seen.name(leader.staged()) + ", which does not answer");
        }
        if (leader.staged() != null) {
            return new OperationAction.Instruct(
                    leader.server(),
                    operation.epoch(),
                    new ReplicaInstruction.EndStaging(),
                    "the staged change to end");
        }
        if (!leader.isSettled() || !leader.knowsItsFollowers()) {
            return new OperationAction.Wait("the configuration to be committed");
        }
        return isShown(leader)
                ? new OperationAction.Advance(leader.configuration())
                : new OperationAction.Wait("a set of voters that this operation could have produced, not "
                        + leader.configuration().voters());
    }

    /** Whether the leader's configuration is one by which the present step is over. */
    private boolean isShown(LeaderObservation leader) {
        return StepTransitions.advance(operation, committed, leader.configuration()) != null;
    }

    private static OperationAction noLeader() {
        return new OperationAction.Wait("a leader of the shard");
    }

    private OperationAction overtaken(long epochSeen) {
        UndoGoal present = operation.undoGoal();
        UndoGoal goal = present == null ? UndoGoal.RETRY : present;
        return new OperationAction.Undo(
                goal,
                "Replica epoch " + epochSeen + " has already been used; the operation had epoch " + operation.epoch()
                        + ".",
                epochSeen);
    }

    private OperationAction undo(UndoGoal goal, String cause) {
        LeaderObservation leader = seen.leader();
        return new OperationAction.Undo(goal, cause, leader == null ? 0 : leader.fenceEpoch());
    }
}

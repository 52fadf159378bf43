package io.ringkv.manager.control.admin;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.health.ShardObserver;
import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.control.reconcile.Instructions;
import io.ringkv.manager.control.split.Handovers;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.RecoverShard;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.RecoverableReplica;
import io.ringkv.rpc.RecoveryPlan;
import io.ringkv.rpc.RecoveryQuestion;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ShardRecovery;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Plans the recovery of shards that have permanently lost their majority, and describes the data loss. Uses the
 * replicated state and the heartbeats of one instant; one instance answers one request. Confined to the control thread.
 *
 * <p>The best survivor is the one whose log ends last, by term and then index: it holds every committed entry that any
 * survivor holds. Among equals, one whose store is damaged beyond repair comes last, because recovering from it may
 * lose keys. The quarantined files of a LOST replica count only if the shard has no other replica.
 */
final class Recovery {
    private static final Comparator<Candidate> BY_LOG = Comparator.comparingLong(
                    (Candidate candidate) -> candidate.report().getLastLogTerm())
            .thenComparingLong(candidate -> candidate.report().getLastLogIndex())
            .thenComparing(candidate -> !candidate.report().getStoreDamaged())
            .thenComparingLong(candidate -> candidate.report().getAppliedIndex())
            .thenComparing(Candidate::server, Comparator.reverseOrder());

    private static final String SESSIONS_END =
            "All sessions end: clients will never learn the outcome of writes that are still in doubt.";

    private final ClusterState state;
    private final ClusterController controller;

    Recovery(ClusterState state, ClusterController controller) {
        this.state = state;
        this.controller = controller;
    }

    /** A replica from which a shard could be recovered. */
    private record Candidate(ServerId server, GroupId group, ReplicaReport report) {
        boolean isLost() {
            return report.getLedgerState() == LedgerState.LEDGER_STATE_LOST;
        }
    }

    /** The recovery plan for one shard, or for all shards that have lost their majority. */
    Answer plan(RecoveryQuestion question) {
        RecoveryPlan.Builder plan = RecoveryPlan.newBuilder();
        if (question.getShard() != 0) {
            plan.addShards(plan(StateQueries.shard(state, question.getShard())));
        } else {
            state.shards().values().stream().filter(this::isLost).forEach(shard -> plan.addShards(plan(shard)));
        }
        return Answer.newBuilder().setRecovery(plan).build();
    }

    private ShardRecovery plan(ManagedShard shard) {
        ShardRecovery.Builder plan = ShardRecovery.newBuilder()
                .setShard(shard.record().id().value())
                .setIncarnation(shard.record().incarnation());
        List<Candidate> candidates = candidates(shard);
        Set<ServerId> concerned = new TreeSet<>(state.possibleHolders(shard));
        candidates.forEach(candidate -> concerned.add(candidate.server()));
        concerned.forEach(server -> plan.addReplicas(replica(shard, server, candidates)));
        Candidate best = best(candidates);
        String refusal = refusal(shard, best, awaited(shard, candidates), false);
        if (refusal.isEmpty() && best != null) {
            plan.setSurvivor(label(best.server())).addAllLosses(losses(shard, best));
        }
        return plan.setRefusal(refusal).build();
    }

    private RecoverableReplica replica(ManagedShard shard, ServerId server, List<Candidate> candidates) {
        Candidate usable = candidates.stream()
                .filter(candidate -> candidate.server().equals(server))
                .findFirst()
                .orElse(null);
        ReplicaReport report =
                usable != null ? usable.report() : controller.heartbeats().replica(server, shard);
        RecoverableReplica.Builder replica = RecoverableReplica.newBuilder()
                .setServer(label(server))
                .setState(String.valueOf(state.stateOf(server)))
                .setUsable(usable != null);
        if (usable == null || usable.report().getStoreDamaged() || usable.isLost()) {
            replica.setTrouble(problemOf(server, report));
        }
        if (report != null) {
            replica.setLastLogTerm(report.getLastLogTerm())
                    .setLastLogIndex(report.getLastLogIndex())
                    .setAppliedIndex(report.getAppliedIndex())
                    .setKeys(report.getKeys());
        }
        return replica.build();
    }

    private String problemOf(ServerId server, @Nullable ReplicaReport report) {
        if (!controller.detector().isHeard(server)) {
            return "its server is not sending heartbeats";
        }
        if (report == null) {
            return "its server has no replica of the shard";
        }
        return report.getFailure().isEmpty()
                ? "it is " + report.getLifeCycle()
                : "it is " + report.getLifeCycle() + ": " + report.getFailure();
    }

    /**
     * Replicas with a readable log on responsive servers: those of the current incarnation, or else of the previous
     * one, or else the parent's, or else lost ones. Includes replicas that are pending deletion.
     */
    private List<Candidate> candidates(ManagedShard shard) {
        List<Candidate> candidates =
                candidates(state.possibleHolders(shard), shard.record().group());
        GroupId former = shard.formerGroup();
        if (!candidates.isEmpty()) {
            return candidates;
        }
        if (former != null && awaited(shard, candidates).isEmpty()) {
            candidates = candidates(controller.heartbeats().servers(), former);
        }
        candidates = candidates.isEmpty() ? handovers(shard) : candidates;
        return candidates.isEmpty()
                ? quarantined(state.possibleHolders(shard), shard.record().group())
                : candidates;
    }

    /** The lost replicas of which some state can be read. The end of that state stands for the end of their logs. */
    private List<Candidate> quarantined(Set<ServerId> servers, GroupId group) {
        List<Candidate> candidates = new ArrayList<>();
        for (ServerId server : new TreeSet<>(servers)) {
            ReplicaReport report = controller.heartbeats().replica(server, group);
            if (report != null && controller.detector().isHeard(server) && report.getQuarantinedLogIndex() > 0) {
                candidates.add(new Candidate(
                        server,
                        group,
                        report.toBuilder()
                                .setLastLogTerm(report.getQuarantinedLogTerm())
                                .setLastLogIndex(report.getQuarantinedLogIndex())
                                .build()));
            }
        }
        return candidates;
    }

    /** The replicas of the parent from which a split's child can still be made. */
    private List<Candidate> handovers(ManagedShard shard) {
        ManagedShard parent = state.parentOf(shard);
        return parent == null
                ? List.of()
                : candidates(
                                Set.copyOf(parent.record().voters()),
                                parent.record().group())
                        .stream()
                        .filter(candidate -> Handovers.hasHandover(candidate.report(), parent))
                        .toList();
    }

    /** Whether a first voter of a split's child has the handover, or may still get it from the parent's log. */
    private boolean canCreate(ServerId voter, ManagedShard child) {
        ManagedShard parent = state.parentOf(child);
        ReplicaReport report = parent == null ? null : controller.heartbeats().replica(voter, parent);
        return parent != null
                && report != null
                && report.getLedgerState() == LedgerState.LEDGER_STATE_MEMBER
                && Handovers.acceptsHandover(child, report)
                && (Handovers.hasHandover(report, parent)
                        || report.getRangeEpoch() < parent.record().rangeEpoch());
    }

    /** Servers that may have a replica, perhaps the best one, but cannot be queried now because they are restarting. */
    private List<ServerId> awaited(ManagedShard shard, List<Candidate> candidates) {
        return state.possibleHolders(shard).stream()
                .filter(voter -> !isGone(voter, shard))
                .filter(voter -> !controller.detector().isHeard(voter)
                        || isBeingOpened(controller.heartbeats().replica(voter, shard)))
                .filter(voter -> candidates.stream()
                        .noneMatch(candidate -> candidate.server().equals(voter)))
                .toList();
    }

    /** An open replica without entries is not awaited: it was about to be rebuilt from the others. */
    private static boolean isBeingOpened(@Nullable ReplicaReport report) {
        return report != null && !ShardObserver.isOpen(report) && !report.getStoreDamaged();
    }

    private List<Candidate> candidates(Set<ServerId> servers, GroupId group) {
        List<Candidate> candidates = new ArrayList<>();
        for (ServerId server : new TreeSet<>(servers)) {
            ReplicaReport report = controller.heartbeats().replica(server, group);
            if (report != null && controller.detector().isHeard(server) && isUsable(report)) {
                candidates.add(new Candidate(server, group, report));
            }
        }
        return candidates;
    }

    private static boolean isUsable(ReplicaReport report) {
        LedgerState ledger = report.getLedgerState();
        boolean isThere = ledger == LedgerState.LEDGER_STATE_MEMBER || ledger == LedgerState.LEDGER_STATE_PREPARED;
        // A split's child begins with a snapshot and an empty log.
        return isThere
                && (report.getLastLogIndex() > 0
                        || (report.getRangeEpoch() > ManagedShard.FIRST_EPOCH && report.getAppliedIndex() > 0));
    }

    private static @Nullable Candidate best(List<Candidate> candidates) {
        return candidates.stream().max(BY_LOG).orElse(null);
    }

    /**
     * Whether so many voters are known to be permanently lost that no majority is left. For a shard without a leader
     * this also checks the voters that the replicas report, which a running change may have altered.
     */
    private boolean isLost(ManagedShard shard) {
        return hasNoMajority(shard.record().voters(), shard)
                || (!controller.isLed(shard) && hasNoMajority(votersByReplicas(shard), shard));
    }

    /** Voters of the newest configuration that a replica reports, committed or not. */
    private List<ServerId> votersByReplicas(ManagedShard shard) {
        return state.possibleVoters(shard).stream()
                .filter(controller.detector()::isHeard)
                .map(voter -> controller.heartbeats().replica(voter, shard))
                .filter(report -> report != null && report.getVotersCount() > 0)
                .max(Comparator.comparingLong(ReplicaReport::getConfigurationTerm)
                        .thenComparingLong(ReplicaReport::getConfigurationIndex))
                .map(report -> report.getVotersList().stream()
                        .map(IdMessages::serverId)
                        .toList())
                .orElse(shard.record().voters());
    }

    private boolean hasNoMajority(Collection<ServerId> voters, ManagedShard shard) {
        long left = voters.stream().filter(voter -> !isGone(voter, shard)).count();
        return 2 * left <= voters.size();
    }

    private boolean isGone(ServerId voter, ManagedShard shard) {
        ServerState known = state.stateOf(voter);
        if (known == null || known == ServerState.DOWN || known == ServerState.REMOVED) {
            return true;
        }
        if (!controller.detector().isHeard(voter)) {
            return false;
        }
        ReplicaReport report = controller.heartbeats().replica(voter, shard);
        GroupId former = shard.formerGroup();
        if (former == null
                && shard.record().rangeEpoch() > ManagedShard.FIRST_EPOCH
                && ShardObserver.isUncreated(report)) {
            return !canCreate(voter, shard);
        }
        boolean isBeingMade = former != null && controller.heartbeats().replica(voter, former) != null;
        return report == null
                ? !isBeingMade
                : report.getStoreDamaged()
                        || report.getLedgerState() == LedgerState.LEDGER_STATE_LOST
                        || report.getLedgerState() == LedgerState.LEDGER_STATE_REMOVED;
    }

    private String refusal(ManagedShard shard, @Nullable Candidate best, List<ServerId> awaited, boolean isRedirected) {
        if (!isRedirected && !isLost(shard)) {
            return "The shard is not known to have lost its majority. If an unresponsive server is"
                    + " permanently down, run ringkv server confirm-down ID, or wait until it is declared DOWN.";
        }
        ManagedShard parent = state.parentOf(shard);
        if (best == null && parent != null && isLost(parent)) {
            return "The shard was split off shard " + parent.record().id()
                    + ", which may still hold its data. Recover that shard first.";
        }
        if (best == null) {
            return "No responsive server has a readable replica of the shard. Bring back a server that has one, or"
                    + " restore a backup. To save the keys that a lost or damaged replica still has, stop its node and run"
                    + " ringkv debug dump --data DIRECTORY FILE; then import the file into a new cluster.";
        }
        return awaited.isEmpty()
                ? ""
                : "More recent data may be left on "
                        + awaited.stream().map(this::label).collect(Collectors.joining(", "))
                        + ", which cannot be queried now. Wait until it responds or is declared DOWN. To"
                        + " continue without it: ringkv recover apply "
                        + shard.record().id() + " --from " + label(best.server()) + ".";
    }

    @SuppressWarnings("MixedMutabilityReturnType")
    private List<String> losses(ManagedShard shard, Candidate best) {
        String gone = shard.record().voters().stream()
                .filter(voter -> !voter.equals(best.server()))
                .map(this::label)
                .collect(Collectors.joining(", "));
        ReplicaReport report = best.report();
        if (report.getShard() != shard.record().id().value()) {
            return List.of(
                    "The shard starts again from the data that shard " + report.getShard() + " on "
                            + label(best.server())
                            + " has kept since the split: all writes that this copy lacks are lost.",
                    SESSIONS_END);
        }
        List<String> losses = new ArrayList<>();
        String end = "at entry " + report.getLastLogIndex() + " of term " + report.getLastLogTerm();
        losses.add(
                best.isLost()
                        ? "The shard continues from the quarantined files of the lost replica on "
                                + label(best.server())
                                + ", which end " + end + ": all later writes are lost. The replica was lost because "
                                + report.getFailure() + "."
                        : "The shard continues from " + label(best.server()) + ", whose log ends " + end
                                + ": later writes that only other replicas acknowledged (" + gone + ") are lost.");
        for (ServerId voter : state.possibleHolders(shard)) {
            ReplicaReport last = controller.heartbeats().replica(voter, shard);
            if (last != null && last.getCommitIndex() > report.getLastLogIndex()) {
                losses.add(label(voter) + " last reported entries up to " + last.getCommitIndex()
                        + " as committed: at least " + (last.getCommitIndex() - report.getLastLogIndex())
                        + " entries are lost.");
            }
        }
        if (report.getStoreDamaged()) {
            losses.add("The keys in the damaged ranges of " + label(best.server())
                    + " are lost, or get the values that another replica has. Writes that depended on them may be lost too: "
                    + report.getFailure());
        }
        Set<String> keyspaces = state.possibleHolders(shard).stream()
                .map(holder -> controller.heartbeats().replica(holder, shard))
                .filter(Objects::nonNull)
                .flatMap(last -> last.getKeyspacesList().stream())
                .map(KeyspaceRecord::getName)
                .collect(Collectors.toCollection(TreeSet::new));
        if (!keyspaces.isEmpty()) {
            losses.add("These keyspaces lose those writes too, their leases end, and their watchers must list again: "
                    + String.join(", ", keyspaces)
                    + (report.getUnlistedKeyspaces() > 0 ? " and all others of the shard." : "."));
        }
        losses.add(SESSIONS_END);
        losses.add("Replicas of the previous incarnation are deleted wherever they are found. If one of"
                + " the lost servers can be brought back with its data, do that instead.");
        return losses;
    }

    /**
     * The command that recovers a shard. Until the first replica of a recovery has been created, the recovery may be
     * restarted from another survivor, because the chosen one may be unable to continue.
     *
     * @param accepted whether the operator accepts the loss
     * @param wanted label or id of the server to recover from, empty for the best
     * @throws RingKvException SAFETY_REFUSED, with what would help
     */
    RecoverShard command(int number, boolean accepted, String wanted) {
        ManagedShard shard = StateQueries.shard(state, number);
        GroupId former = !wanted.isEmpty() && isUnfinished(shard) ? shard.formerGroup() : null;
        List<Candidate> candidates = former == null
                ? candidates(shard)
                : Stream.concat(
                                candidates(controller.heartbeats().servers(), former).stream(),
                                quarantined(controller.heartbeats().servers(), former).stream())
                        .toList();
        List<ServerId> awaited = wanted.isEmpty() ? awaited(shard, candidates) : List.of();
        if (!wanted.isEmpty()) {
            ServerId only = ServerNames.find(state, wanted);
            candidates = candidates.stream()
                    .filter(candidate -> candidate.server().equals(only))
                    .toList();
        }
        Candidate best = best(candidates);
        String refusal = refusal(shard, best, awaited, former != null);
        if (!refusal.isEmpty() || best == null) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("Shard " + number + " cannot be recovered with data loss now")
                    .advice(refusal)
                    .build();
        }
        String loss = losses(shard, best).get(0);
        if (!accepted) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("Data may be lost. " + loss)
                    .advice("See ringkv recover plan. To accept the loss, pass --accept-loss.")
                    .build();
        }
        String kept =
                loss.length() <= RecoverShard.MAX_LOSS_LENGTH ? loss : loss.substring(0, RecoverShard.MAX_LOSS_LENGTH);
        return new RecoverShard(shard.record().id(), best.server(), best.group(), controller.newGroup(), kept);
    }

    /**
     * Whether the chosen survivor reports that it has not completed the recovery. If it is unresponsive, it may have
     * been serving for a long time.
     */
    private boolean isUnfinished(ManagedShard shard) {
        return Instructions.isBeingRecovered(shard, controller.heartbeats())
                && controller.detector().isHeard(shard.record().voters().get(0));
    }

    private String label(ServerId server) {
        return state.labelOf(server);
    }
}

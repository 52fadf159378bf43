package io.ringkv.manager.control.reconcile;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.ControlSettings;
import io.ringkv.manager.control.InFlightProposals;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.health.ShardObserver;
import io.ringkv.manager.liveness.LivenessDetector;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.Operations;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.Planner;
import io.ringkv.manager.placement.ReplicaFaults;
import io.ringkv.manager.placement.ShardChange;
import io.ringkv.manager.placement.repair.Finding;
import io.ringkv.manager.placement.repair.FindingKind;
import io.ringkv.manager.placement.repair.PlacementChecker;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.StartOperation;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Starts operations by the manager's own rules: mends what is wrong, empties servers that are to go, evens out. Looks every
 * now and then, and starts as much as the limits admit.
 *
 * <p>Careful at the entrance: a manager that has just come to lead waits until every server that should report has done so,
 * or was silent long enough to be suspected; nothing is evened out while servers come and go; a shard on which an operation
 * has failed is left alone for a while, as is one whose first leader is still being moved, that nobody is seen to lead, or of
 * whose replicas nobody knows which are right.
 *
 * <p>Soft state of one leadership. Belongs to the control thread.
 */
public final class PlacementScheduler {

    private static final int NOTICES_MOST = 5;

    /** Longer than any election takes. */
    private static final long LEADERLESS_MILLIS = 60_000;

    private final Map<ShardId, Long> leaderlessSinceMillis = new TreeMap<>();
    private final HeartbeatCache fleet;
    private final ShardObserver sightings;
    private final LivenessDetector detector;
    private final ControlSettings settings;
    private final InFlightProposals proposals;
    private final Function<ManagedShard, ReplicaFaults> faults;
    private final RetryBackoff holds;
    private final Set<Long> endedSeen = new TreeSet<>();

    /** Subjects of the proposals to start something. */
    private final Set<String> starting = new TreeSet<>();

    private ClusterState state;

    /** What was wrong when it was last looked at. */
    private List<Finding> findings = List.of();

    private Map<ServerId, Long> presence = Map.of();
    private long presenceSinceMillis;
    private long lookedMillis;
    private int failuresSeen;

    /** @param faults what is wrong with single replicas of a shard */
    public PlacementScheduler(
            HeartbeatCache fleet,
            ShardObserver sightings,
            LivenessDetector detector,
            ControlSettings settings,
            ClusterState state,
            InFlightProposals proposals,
            Function<ManagedShard, ReplicaFaults> faults) {
        this.fleet = fleet;
        this.sightings = sightings;
        this.detector = detector;
        this.settings = settings;
        this.proposals = proposals;
        this.faults = faults;
        this.holds = new RetryBackoff(settings.operations().retryAfterMillis());
        this.state = state;
        state.operations().finished().forEach(operation -> endedSeen.add(operation.number()));
    }

    /** The log went on. */
    public void update(ClusterState newer, long nowMillis) {
        state = newer;
        Set<Long> ended = new TreeSet<>();
        for (Operation operation : newer.operations().finished()) {
            ended.add(operation.number());
            if (!endedSeen.contains(operation.number())) {
                holds.ended(operation, nowMillis);
            }
        }
        endedSeen.clear();
        endedSeen.addAll(ended);
        holds.goOn(newer.operations().running().values());
    }

    /** What cannot be mended without help: sentences for people, not all of very many. */
    public List<String> notices() {
        return findings.stream()
                .filter(finding -> finding.needsPlace()
                        || finding.kind() == FindingKind.UNDER_MAJORITY
                        || finding.kind() == FindingKind.DISK_FULL)
                .limit(NOTICES_MOST)
                .map(Finding::sentence)
                .toList();
    }

    /** Time went on. */
    public void tick(long nowMillis) {
        notePresence(nowMillis);
        if (!state.isPlaced()
                || nowMillis - lookedMillis < settings.operations().lookMillis()
                || !hasHeardEnough(nowMillis)) {
            return;
        }
        lookedMillis = nowMillis;
        holds.tick(nowMillis);
        holds.releaseIf(this::isDamaged);
        noteLeaders(nowMillis);
        Map<ShardId, ServerId> lost = lostVoters();
        PlacementView view = PlacementViews.of(
                state,
                fleet,
                detector,
                faults,
                this::isAvoided,
                shard -> isOnHold(shard, nowMillis) || lost.containsKey(shard) || isLeaderless(shard, nowMillis));
        findings = PlacementChecker.check(view);
        if (isAnythingStarting()
                || state.operations().paused()
                || state.operations().running().size() >= Operations.MAX_RUNNING) {
            return;
        }
        boolean isCalm =
                nowMillis - presenceSinceMillis >= settings.operations().calmMillis();
        boolean isRepair = findings.stream().anyMatch(finding -> finding.remedy() != null);
        if (isRepair || isCalm) {
            List<ShardChange> wanted = Planner.propose(view, findings).stream()
                    .filter(proposal -> canStart(proposal, nowMillis))
                    .toList();
            settings.operations().limits().admit(wanted, view).forEach(this::start);
        }
        startRemovalOf(lost, nowMillis);
    }

    /**
     * Whether something may start that is not in the books yet, so that more would be started than the limits allow: what is
     * proposed, and what failed since the last look and may have been logged all the same.
     */
    private boolean isAnythingStarting() {
        boolean hasFailed = proposals.failures() != failuresSeen;
        failuresSeen = proposals.failures();
        starting.removeIf(subject -> !proposals.isUnderWay(subject));
        return hasFailed || !starting.isEmpty();
    }

    /** When servers last came, went, or started anew: what is uneven then may be even again in a moment. */
    private void notePresence(long nowMillis) {
        Map<ServerId, Long> present = new TreeMap<>();
        for (RegisteredServer server : state.servers().values()) {
            HeartbeatRequest latest = fleet.latest(server.record().id());
            if (latest != null && detector.isHeard(server.record().id())) {
                present.put(server.record().id(), latest.getBootId());
            }
        }
        if (!present.equals(presence)) {
            presence = present;
            presenceSinceMillis = nowMillis;
        }
    }

    private boolean hasHeardEnough(long nowMillis) {
        return nowMillis >= settings.liveness().suspectMillis()
                || state.servers().values().stream()
                        .filter(server -> server.record().state() != ServerState.DOWN && server.isPresent())
                        .allMatch(server -> fleet.latest(server.record().id()) != null);
    }

    /** Whether copies to this server fail again and again, as of the last look. */
    public boolean isAvoided(ServerId server) {
        return holds.isAvoided(server, lookedMillis);
    }

    private void noteLeaders(long nowMillis) {
        leaderlessSinceMillis.keySet().retainAll(state.shards().keySet());
        state.shards().forEach((id, shard) -> {
            if (sightings.leader(shard) == null) {
                leaderlessSinceMillis.putIfAbsent(id, nowMillis);
            } else {
                leaderlessSinceMillis.remove(id);
            }
        });
    }

    /** No repair can begin there, and nothing else is to wait for it. */
    private boolean isLeaderless(ShardId shard, long nowMillis) {
        Long since = leaderlessSinceMillis.get(shard);
        return since != null && nowMillis - since >= LEADERLESS_MILLIS;
    }

    /** Whether a replica is missing, has failed for long, or has no room. */
    private boolean isDamaged(ShardId id) {
        ManagedShard shard = state.shards().get(id);
        return shard != null
                && (shard.record().voters().size() < state.replicationFactor()
                        || !faults.apply(shard).failed().isEmpty()
                        || shard.record().voters().stream()
                                .anyMatch(voter -> isGoneOrFull(voter) || hasLost(voter, shard)));
    }

    private boolean isGoneOrFull(ServerId server) {
        HeartbeatRequest latest = fleet.latest(server);
        ServerState logged = state.stateOf(server);
        return logged == ServerState.DOWN || logged == ServerState.REMOVED || (latest != null && latest.getReadOnly());
    }

    private boolean isOnHold(ShardId shard, long nowMillis) {
        ManagedShard known = state.shards().get(shard);
        return known == null
                || !known.settled()
                || holds.isHeld(shard, nowMillis)
                || faults.apply(known).isContested();
    }

    /** Whether there is a leader to carry it out, and the target is free of what it had before. */
    private boolean canStart(ShardChange proposal, long nowMillis) {
        ManagedShard shard = state.shards().get(proposal.shard());
        ServerId target = proposal.target();
        return shard != null
                && sightings.leader(shard) != null
                && !holds.isHeld(proposal.shard(), proposal.kind(), nowMillis)
                && (target == null || isFree(target, shard));
    }

    /** What it has of a former incarnation could not be deleted any more once it is a voter. */
    private boolean isFree(ServerId target, ManagedShard shard) {
        GroupId former = shard.formerGroup();
        ReplicaReport left = former == null ? null : fleet.replica(target, former);
        return state.operations().cleaning(shard.record().id(), target) == null
                && (left == null || left.getLedgerState() == LedgerState.LEDGER_STATE_REMOVED);
    }

    private void start(ShardChange proposal) {
        String reason = proposal.rule().text() + ": " + proposal.reason() + " " + proposal.gain();
        start(proposal.shard(), proposal.kind(), proposal.source(), proposal.target(), reason.strip());
    }

    private void start(
            ShardId shard, OperationKind kind, @Nullable ServerId source, @Nullable ServerId target, String reason) {
        String fitting = reason.length() <= OperationOrder.MAX_REASON_LENGTH
                ? reason
                : reason.substring(0, OperationOrder.MAX_REASON_LENGTH);
        String subject = "start on " + shard;
        starting.add(subject);
        proposals.propose(
                subject,
                new StartOperation(new OperationOrder(kind, shard, source, target, fitting, Requester.POLICY)));
    }

    /**
     * A server that lives but has lost the files of a replica does not show as dead. The replica must leave the shard before
     * it may be made anew; that leaves the shard no worse off, as a voter without memory is of no use to it.
     */
    private void startRemovalOf(Map<ShardId, ServerId> lost, long nowMillis) {
        lost.forEach((shard, voter) -> {
            ManagedShard known = state.shards().get(shard);
            if (known != null
                    && state.operations().of(shard) == null
                    && !isOnHold(shard, nowMillis)
                    && sightings.leader(known) != null) {
                start(
                        shard,
                        OperationKind.REMOVE_REPLICA,
                        voter,
                        null,
                        "renew-lost: the server has lost the files of its replica, which is to be made anew");
            }
        });
    }

    /** Of each shard that has such, the first voter that has lost its files, if the others can do without it. */
    private Map<ShardId, ServerId> lostVoters() {
        Map<ShardId, ServerId> lostVoters = new TreeMap<>();
        for (ManagedShard shard : state.shards().values()) {
            List<ServerId> voters = shard.record().voters();
            List<ServerId> lost =
                    voters.stream().filter(voter -> hasLost(voter, shard)).toList();
            int complete = voters.size() - lost.size();
            if (!lost.isEmpty() && 2 * complete > voters.size() - 1 && voters.size() > 2) {
                lostVoters.put(shard.record().id(), lost.get(0));
            }
        }
        return lostVoters;
    }

    private boolean hasLost(ServerId voter, ManagedShard shard) {
        ReplicaReport report = fleet.replica(voter, shard);
        RegisteredServer server = state.servers().get(voter);
        return report != null
                && report.getLedgerState() == LedgerState.LEDGER_STATE_LOST
                && detector.isHeard(voter)
                && (server == null || server.maintenance() == null);
    }
}

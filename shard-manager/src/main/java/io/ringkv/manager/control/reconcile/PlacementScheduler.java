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
import io.ringkv.manager.placement.ReplicaFaults;
import io.ringkv.manager.placement.ShardChange;
import io.ringkv.manager.placement.plan.Planner;
import io.ringkv.manager.placement.repair.Finding;
import io.ringkv.manager.placement.repair.FindingKind;
import io.ringkv.manager.placement.repair.PlacementChecker;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.operation.StartOperation;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts operations that repair shards, drain servers and rebalance the cluster. It checks periodically and starts as
 * many as the limits allow.
 *
 * <p>It is cautious about starting. A new leader waits until every expected server has reported or has become suspect.
 * Rebalancing waits while servers join, leave and restart. A shard is skipped for a while after an operation on it has
 * failed, and as long as its initial leader is being moved, it has no known leader, or its replicas differ and the
 * correct one is unknown.
 *
 * <p>Soft state of one leader term. Confined to the control thread.
 */
public final class PlacementScheduler {

    private static final int NOTICES_MOST = 5;

    /** Longer than any election takes. */
    private static final long LEADERLESS_MILLIS = 60_000;

    /** A restart lasts from the announcement of the shutdown until the new process has caught up. */
    private record Presence(long bootId, boolean isStarting, boolean isStopping) {}

    private final Map<ShardId, Long> leaderlessSinceMillis = new TreeMap<>();
    private final HeartbeatCache heartbeats;
    private final ShardObserver observer;
    private final LivenessDetector detector;
    private final ControlSettings settings;
    private final InFlightProposals proposals;
    private final Function<ManagedShard, ReplicaFaults> faults;
    private final ToLongFunction<ShardId> rates;
    private final RetryBackoff holds;
    private final Set<Long> endedSeen = new TreeSet<>();

    /** Subjects of the proposals to start something. */
    private final Set<String> starting = new TreeSet<>();

    private ClusterState state;

    /** The findings of the last check. */
    private List<Finding> findings = List.of();

    private Map<ServerId, Presence> presence = Map.of();
    private long presenceSinceMillis;
    private long lookedMillis;
    private int failuresSeen;

    /**
     * @param faults what is wrong with single replicas of a shard
     * @param rates the requests per second of a shard
     */
    public PlacementScheduler(
            HeartbeatCache heartbeats,
            ShardObserver observer,
            LivenessDetector detector,
            ControlSettings settings,
            ClusterState state,
            InFlightProposals proposals,
            Function<ManagedShard, ReplicaFaults> faults,
            ToLongFunction<ShardId> rates) {
        this.rates = rates;
        this.heartbeats = heartbeats;
        this.observer = observer;
        this.detector = detector;
        this.settings = settings;
        this.proposals = proposals;
        this.faults = faults;
        this.holds = new RetryBackoff(settings.operations().retryAfterMillis());
        this.state = state;
        state.operations().finished().forEach(operation -> endedSeen.add(operation.number()));
    }

    /** Follows a change of the replicated state. */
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

    /** A bounded number of human-readable notices about problems that need an operator. */
    public List<String> notices() {
        Stream<String> problems = findings.stream()
                .filter(finding -> finding.needsPlace()
                        || finding.kind() == FindingKind.UNDER_MAJORITY
                        || finding.kind() == FindingKind.DISK_FULL)
                .map(Finding::sentence);
        Stream<String> restarts = state.servers().keySet().stream()
                .filter(this::awaitsRestart)
                .map(state::labelOf)
                .map(label -> "Server " + label + " shut down gracefully, so it keeps its replicas until restart-grace"
                        + " is over. If it will not return, run ringkv server confirm-down " + label + ".");
        return Stream.concat(problems, restarts).limit(NOTICES_MOST).toList();
    }

    /** Advances time. */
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
        PlacementView view = keepingRestartingServers(PlacementViews.of(
                state,
                heartbeats,
                detector,
                faults,
                this::isAvoided,
                shard -> isOnHold(shard, nowMillis) || lost.containsKey(shard) || isLeaderless(shard, nowMillis)));
        findings = PlacementChecker.check(view);
        if (isAnythingStarting()
                || state.operations().paused()
                || state.operations().running().size() >= Operations.MAX_RUNNING) {
            return;
        }

        boolean isRepair = findings.stream().anyMatch(finding -> finding.remedy() != null);
        if (isRepair || mayRebalance(nowMillis)) {
            List<ShardChange> wanted = Planner.propose(PlacementViews.withRequests(view, rates), findings).stream()
                    .filter(proposal -> canStart(proposal, nowMillis))
                    .toList();
            settings.operations().limits().admit(wanted, view).forEach(this::start);
        }
        startRemovalOf(lost, nowMillis);
    }

    /** The planner neither replaces the replicas of a SUSPECT server nor gives it new ones. */
    private PlacementView keepingRestartingServers(PlacementView view) {
        return view.withServers(view.servers().stream()
                .map(server -> awaitsRestart(server.server()) ? server.withState(ServerState.SUSPECT) : server)
                .toList());
    }

    /** A rebuild would discard intact replicas that need only the log since the shutdown. */
    private boolean awaitsRestart(ServerId id) {
        return state.stateOf(id) == ServerState.DOWN && isRestarting(id);
    }

    /** An operator's drain or maintenance takes precedence. */
    private boolean isRestarting(ServerId id) {
        RegisteredServer server = state.requireServer(id);
        return detector.isRestarting(id) && !server.draining() && server.maintenance() == null;
    }

    /**
     * Whether an operation may be starting that is not in the replicated state yet, so that starting more could exceed
     * the limits: a proposal is in flight, or one has failed since the last check and may still have been appended.
     */
    private boolean isAnythingStarting() {
        boolean hasFailed = proposals.failures() != failuresSeen;
        failuresSeen = proposals.failures();
        starting.removeIf(subject -> !proposals.isUnderWay(subject));
        return hasFailed || !starting.isEmpty();
    }

    /** Notes when a server last joined, left or restarted: an imbalance at such a time may disappear by itself. */
    private void notePresence(long nowMillis) {
        Map<ServerId, Presence> present = new TreeMap<>();
        for (RegisteredServer server : state.servers().values()) {
            HeartbeatRequest latest = heartbeats.latest(server.record().id());
            if (latest != null && detector.isHeard(server.record().id())) {
                present.put(
                        server.record().id(),
                        new Presence(latest.getBootId(), latest.getVitals().getStarting(), latest.getStopping()));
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
                        .allMatch(server -> heartbeats.latest(server.record().id()) != null);
    }

    /** Whether no server has joined, left or restarted for a while. */
    public boolean isCalm(long nowMillis) {
        return nowMillis - presenceSinceMillis >= settings.operations().calmMillis();
    }

    /**
     * In a rolling restart, each move would put load on the server that has just started, and the next stop would undo
     * it.
     */
    private boolean mayRebalance(long nowMillis) {
        return isCalm(nowMillis) && state.servers().keySet().stream().noneMatch(this::isRestarting);
    }

    /** Whether copies to this server fail repeatedly, as of the last look. */
    public boolean isAvoided(ServerId server) {
        return holds.isAvoided(server, lookedMillis);
    }

    private void noteLeaders(long nowMillis) {
        leaderlessSinceMillis.keySet().retainAll(state.shards().keySet());
        state.shards().forEach((id, shard) -> {
            if (observer.leader(shard) == null) {
                leaderlessSinceMillis.putIfAbsent(id, nowMillis);
            } else {
                leaderlessSinceMillis.remove(id);
            }
        });
    }

    /** No repair can start on such a shard, and other work must not wait for it. */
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
        HeartbeatRequest latest = heartbeats.latest(server);
        ServerState logged = state.stateOf(server);
        return logged == ServerState.DOWN || logged == ServerState.REMOVED || (latest != null && latest.getReadOnly());
    }

    /** Whether the manager starts no operation on the shard for now. */
    public boolean isOnHold(ShardId shard, long nowMillis) {
        ManagedShard known = state.shards().get(shard);
        return known == null
                || !known.settled()
                || holds.isHeld(shard, nowMillis)
                || faults.apply(known).isContested()
                || isNeededByChild(known);
    }

    /** A recovered manager group has no operation that keeps the replicas in place until the child is made of them. */
    private boolean isNeededByChild(ManagedShard parent) {
        HeartbeatCache.Leader leader = heartbeats.leaderOf(parent);
        ManagedShard child = leader != null && leader.report().hasSplit() ? state.childOf(parent) : null;
        return child != null
                && observer.leader(child) == null
                && parent.record().voters().containsAll(child.record().voters())
                && child.record().voters().stream()
                        .anyMatch(voter -> ShardObserver.isUncreated(heartbeats.replica(voter, child)));
    }

    /** Whether the shard has a leader to carry out the change, and the target has deleted its old replica. */
    private boolean canStart(ShardChange proposal, long nowMillis) {
        ManagedShard shard = state.shards().get(proposal.shard());
        ServerId target = proposal.target();
        return shard != null
                && observer.leader(shard) != null
                && !holds.isHeld(proposal.shard(), proposal.kind(), nowMillis)
                && (target == null || isFree(target, shard))
                && (target == null
                        || proposal.kind() != OperationKind.TRANSFER_LEADER
                        || heartbeats.hasStarted(target));
    }

    /** A replica of a previous incarnation could no longer be deleted once the server is a voter. */
    private boolean isFree(ServerId target, ManagedShard shard) {
        GroupId former = shard.formerGroup();
        ReplicaReport left = former == null ? null : heartbeats.replica(target, former);
        return state.operations().deletion(shard.record().id(), target) == null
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
     * Removes voters that have lost their files; their servers are alive and so are never declared DOWN. Such a replica
     * must leave the shard before it can be rebuilt. The shard is no worse off, because a voter without its log is
     * useless to it.
     */
    private void startRemovalOf(Map<ShardId, ServerId> lost, long nowMillis) {
        lost.forEach((shard, voter) -> {
            ManagedShard known = state.shards().get(shard);
            if (known != null
                    && state.operations().of(shard) == null
                    && !isOnHold(shard, nowMillis)
                    && observer.leader(known) != null) {
                start(
                        shard,
                        OperationKind.REMOVE_REPLICA,
                        voter,
                        null,
                        "renew-lost: the server has lost the files of its replica, which will be rebuilt");
            }
        });
    }

    /** For each shard, the first voter that has lost its files, provided that the other voters can do without it. */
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
        ReplicaReport report = heartbeats.replica(voter, shard);
        RegisteredServer server = state.servers().get(voter);
        return ((report != null && report.getLedgerState() == LedgerState.LEDGER_STATE_LOST)
                        || observer.lacksCopy(voter, shard))
                && detector.isHeard(voter)
                && (server == null || server.maintenance() == null);
    }
}

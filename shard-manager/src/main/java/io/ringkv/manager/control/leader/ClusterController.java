package io.ringkv.manager.control.leader;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.ControlSettings;
import io.ringkv.manager.control.InFlightProposals;
import io.ringkv.manager.control.Proposer;
import io.ringkv.manager.control.health.CatchUpTracker;
import io.ringkv.manager.control.health.FailedReplicas;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.health.LeaderHandicaps;
import io.ringkv.manager.control.health.MaintenanceClock;
import io.ringkv.manager.control.health.ServerMoves;
import io.ringkv.manager.control.health.ServerStateController;
import io.ringkv.manager.control.health.ShardObserver;
import io.ringkv.manager.control.health.SuspicionTracker;
import io.ringkv.manager.control.reconcile.ConsistencyChecker;
import io.ringkv.manager.control.reconcile.FirstLeaders;
import io.ringkv.manager.control.reconcile.Instructions;
import io.ringkv.manager.control.reconcile.OperationController;
import io.ringkv.manager.control.reconcile.PlacementScheduler;
import io.ringkv.manager.control.reconcile.PlacementStep;
import io.ringkv.manager.control.reconcile.PlacementViews;
import io.ringkv.manager.control.reconcile.ReplicaDeletionController;
import io.ringkv.manager.control.split.Handovers;
import io.ringkv.manager.control.split.SplitScheduler;
import io.ringkv.manager.control.upgrade.UpgradeController;
import io.ringkv.manager.liveness.Liveness;
import io.ringkv.manager.liveness.LivenessDetector;
import io.ringkv.manager.node.NodePolicy;
import io.ringkv.manager.placement.OperationLimits;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ReplicaFaults;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.SettleLeaders;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the leading manager's control loops for one term: caches heartbeats, detects failed servers, proposes the
 * resulting commands, and computes each server's instructions. All of its state is soft and is discarded when the term
 * ends.
 *
 * <p>It acts only while no server has seen a ring epoch above its own. Otherwise its log is not the cluster's latest,
 * and its decisions could destroy what a later log has created.
 *
 * <p>Confined to the control thread.
 */
public final class ClusterController {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterController.class);

    private final long term;
    private final ControlSettings settings;
    private final InFlightProposals proposals;
    private final ShardMapPublisher maps;
    private final Supplier<GroupId> groups;

    private final HeartbeatCache heartbeats = new HeartbeatCache();
    private final ServerMoves moves = new ServerMoves();
    private final ShardObserver observer;
    private final ServerStateController watch;
    private final LivenessDetector detector;
    private final FirstLeaders firstLeaders;
    private final CatchUpTracker catchUp;
    private final OperationController operationController;
    private final ReplicaDeletionController deletionController;
    private final ConsistencyChecker consistencyChecker;
    private final FailedReplicas failedReplicas;
    private final LeaderHandicaps handicaps;
    private final PlacementScheduler scheduler;
    private final UpgradeController upgrade;
    private final Handovers handovers;
    private final SplitScheduler splits;
    private ClusterState state;

    /** Indexes of the state that every heartbeat needs, rebuilt once per state change. */
    private Map<ServerId, List<ManagedShard>> shardsOf = Map.of();

    private List<ManagedShard> unsettled = List.of();
    private String placementWaitsFor = "";
    private long behindSinceMillis = -1;
    /** What servers had seen at that time. */
    private long awaitedRingEpoch;

    private long nowMillis;
    private long heardMillis;

    /**
     * Begins a leadership.
     *
     * @param thread the control thread
     * @param maps is told who leads which shard
     * @param groups gives a new random group id with each call
     */
    public ClusterController(
            long term,
            ControlSettings settings,
            ClusterState state,
            Proposer proposer,
            Executor thread,
            ShardMapPublisher maps,
            Supplier<GroupId> groups) {
        this.term = term;
        this.settings = settings;
        this.state = state;
        this.maps = maps;
        this.groups = groups;
        this.proposals = new InFlightProposals(term, proposer, thread, this::stateChanged);
        this.watch = new ServerStateController(heartbeats, settings.liveness(), state, proposals);
        this.detector = watch.detector();
        this.upgrade = new UpgradeController(heartbeats, proposals);
        this.firstLeaders = new FirstLeaders(settings);
        this.catchUp = new CatchUpTracker(settings.liveness().suspectMillis());
        this.observer = new ShardObserver(
                heartbeats,
                detector::isHeard,
                (voter, shard) -> heartbeats.hasStarted(voter) && isHealthy(voter, shard));
        this.consistencyChecker = new ConsistencyChecker(heartbeats, state, this::isHealthy);
        this.operationController =
                new OperationController(observer, this::faultsOf, settings.operations(), state, proposals);
        this.deletionController = new ReplicaDeletionController(heartbeats, observer, state, proposals);
        this.failedReplicas = new FailedReplicas(
                heartbeats, detector::isHeard, settings.liveness().downMillis());
        this.handicaps = new LeaderHandicaps(heartbeats, detector::isHeard);
        this.splits = new SplitScheduler(heartbeats, this::isHealthy, proposals, groups);
        this.scheduler = new PlacementScheduler(
                heartbeats, observer, detector, settings, state, proposals, this::faultsOf, splits::lastingRateOf);
        this.handovers = new Handovers(heartbeats, this::isHealthy, proposals);
        sortOut();
    }

    public long term() {
        return term;
    }

    /** The ring epoch of the state on which it decides. */
    public long ringEpoch() {
        return state.ringEpoch();
    }

    public HeartbeatCache heartbeats() {
        return heartbeats;
    }

    public LivenessDetector detector() {
        return detector;
    }

    public UpgradeController upgrade() {
        return upgrade;
    }

    public SplitScheduler splits() {
        return splits;
    }

    public LeaderHandicaps handicaps() {
        return handicaps;
    }

    public CatchUpTracker catchUp() {
        return catchUp;
    }

    /** The planner's input at this instant. */
    public PlacementView placementView() {
        return PlacementViews.withRequests(
                PlacementViews.of(state, heartbeats, detector, this::faultsOf, scheduler::isAvoided, shard -> false),
                splits::lastingRateOf);
    }

    public OperationLimits operationLimits() {
        return settings.operations().limits();
    }

    public OperationController operationController() {
        return operationController;
    }

    public ConsistencyChecker consistencyChecker() {
        return consistencyChecker;
    }

    /** Whether a responsive server leads the shard, including a voter that is just being added. */
    public boolean isLed(ManagedShard shard) {
        return observer.leader(shard, state.possibleVoters(shard)) != null;
    }

    /** A new random group id. */
    public GroupId newGroup() {
        return groups.get();
    }

    public MaintenanceClock maintenanceClock() {
        return watch.maintenanceClock();
    }

    /** Milliseconds since this leadership began, as counted by ticks. */
    public long observedMillis() {
        return nowMillis;
    }

    /** Follows a change of the replicated state. */
    public void stateChanged(ClusterState newer) {
        if (newer.history().total() <= state.history().total()) {
            return;
        }
        state = newer;
        sortOut();
        watch.update(newer);
        operationController.update(newer);
        deletionController.update(newer);
        consistencyChecker.update(newer);
        scheduler.update(newer, nowMillis);
        decide();
    }

    private void sortOut() {
        Map<ServerId, List<ManagedShard>> byServer = new TreeMap<>();
        for (ManagedShard shard : state.shards().values()) {
            for (ServerId voter : shard.record().voters()) {
                byServer.computeIfAbsent(voter, first -> new ArrayList<>()).add(shard);
            }
        }
        shardsOf = byServer;
        catchUp.retain(state.shards().keySet());
        unsettled = state.shards().values().stream()
                .filter(shard -> !shard.settled())
                .toList();
    }

    /** Advances time. */
    public void tick(long elapsedMillis) {
        nowMillis += Math.max(0, elapsedMillis);
        detector.tick(elapsedMillis);
        catchUp.tick(nowMillis);
        failedReplicas.tick(state.shards().values(), nowMillis);
        handicaps.tick(state, nowMillis);
        decide();
    }

    /** Notes a ring epoch that a server has seen. */
    void ringEpochSeen(long ringEpoch) {
        heartbeats.ringEpochSeen(ringEpoch);
    }

    /** Throws unless the process with this boot id may change the server's addresses; see {@link ServerMoves}. */
    public void checkMove(ServerRecord server, long bootId) {
        // That others reach the old address proves nothing, because it may be another name of the new one.
        boolean mayRun =
                detector.judge(server.id()) == Liveness.HEARD || suspicions().probesOthers(server.id());
        moves.check(server, bootId, heartbeats.latest(server.id()), mayRun);
    }

    private boolean mayBeAlive(ServerId server) {
        return detector.judge(server) == Liveness.HEARD || suspicions().isOnlyCutOff(server);
    }

    /** Takes the next safe step, if any, in removing a server whose node has returned without its data. */
    void retire(ServerRecord predecessor) {
        ClusterCommand step =
                mayBeAlive(predecessor.id()) ? null : NodePolicy.retire(state, predecessor, this::isHealthy);
        if (step != null) {
            proposals.propose("retire " + predecessor.id(), step);
        }
    }

    /** Whether it is acting, and servers have had the time to show that its log is out of date. */
    public boolean isActingForCertain() {
        return isActing()
                && (heartbeats.ringEpochSeen() > 0
                        || nowMillis >= settings.liveness().suspectMillis());
    }

    /** Takes in a heartbeat of a registered server. */
    public HeartbeatCache.Reception heartbeat(ServerId server, HeartbeatRequest heartbeat) {
        HeartbeatCache.Reception reception = heartbeats.receive(server, heartbeat);
        if (reception == HeartbeatCache.Reception.NEWEST) {
            detector.heard(server);
            detector.expectRestart(server, heartbeat.getStopping());
            heardMillis = nowMillis;
            lookAtReplicas(server, heartbeat.getBootId());
            decideOn(server, heartbeat);
        }
        return reception;
    }

    /**
     * Whether there are active servers and none has sent a heartbeat for so long that this manager is probably the
     * unreachable one.
     */
    public boolean isIsolated() {
        return nowMillis - heardMillis >= 2 * settings.liveness().downMillis()
                && state.servers().keySet().stream().anyMatch(server -> state.stateOf(server) == ServerState.ACTIVE);
    }

    /**
     * Whether this manager is in a node with a broken link, and another member is in a node without one. The server at
     * the other end of the link can report to that member only, and gets no instructions until it leads.
     */
    public boolean hasBetterConnectedMember(ManagerId self) {
        ManagerRecord own = state.managers().member(self);
        return own != null
                && isOnBrokenLink(own)
                && !state.managers().members().stream().allMatch(this::isOnBrokenLink);
    }

    private boolean isOnBrokenLink(ManagerRecord manager) {
        return state.servers().values().stream()
                .map(RegisteredServer::record)
                .anyMatch(server -> server.clientAddress().equals(manager.clientAddress())
                        && handicaps.isOnBrokenLink(server.id()));
    }

    private void lookAtReplicas(ServerId server, long bootId) {
        for (ManagedShard shard : shardsOf.getOrDefault(server, List.of())) {
            ReplicaReport report = heartbeats.replica(server, shard);
            catchUp.reported(server, bootId, shard, report);
            consistencyChecker.reported(shard);
            if (report != null && report.getLeaderReady()) {
                maps.leaderHeard(shard.record().id(), server, report.getTerm());
            }
        }
    }

    /** The server's current instructions, based on its last heartbeat. */
    @SuppressWarnings("MixedMutabilityReturnType")
    public List<Instruction> instructionsFor(ServerId server) {
        if (!isActing()) {
            return List.of();
        }
        List<ManagedShard> shards = shardsOf.getOrDefault(server, List.of());
        List<Instruction> instructions = new ArrayList<>(
                Instructions.missingReplicas(server, shards, state, heartbeats, settings.instructionsMax()));
        firstLeaders
                .toTransfer(server, shards, heartbeats, detector::isHeard, nowMillis)
                .forEach(shard -> instructions.add(Instructions.handOver(shard)));
        instructions.addAll(upgrade.instructionsFor(server, shards, state, settings.instructionsMax()));
        instructions.addAll(Instructions.recoveries(server, shards, state, heartbeats));
        instructions.addAll(handovers.instructionsFor(server, shards, state));
        instructions.addAll(operationController.instructionsFor(server));
        instructions.addAll(deletionController.instructionsFor(server, settings.instructionsMax()));
        instructions.addAll(consistencyChecker.instructionsFor(server));
        return instructions;
    }

    /** Whether this manager's log is at least as new as what servers have seen. */
    public boolean isActing() {
        return heartbeats.ringEpochSeen() <= state.ringEpoch();
    }

    /** Whether this manager has not been {@linkplain #isActing acting} for longer than a normal lag explains. */
    public boolean isLastinglyBehind() {
        return behindSinceMillis == Long.MAX_VALUE;
    }

    /** Human-readable notices about what is blocked or pending, and why. */
    public List<String> notices() {
        List<String> notices = new ArrayList<>();
        if (!isActing()) {
            notices.add("This manager is taking no action because its log is out of date: servers have seen ring epoch "
                    + heartbeats.ringEpochSeen()
                    + ", but its log ends at " + state.ringEpoch()
                    + ". Bring back the managers that have the newest log.");
        }
        if (!placementWaitsFor.isEmpty()) {
            notices.add(placementWaitsFor);
        }
        state.shards().values().stream()
                .filter(shard -> Instructions.isBeingRecovered(shard, heartbeats))
                .map(this::noticeOfRecovery)
                .forEach(notices::add);
        notices.addAll(upgrade.notices(state));
        notices.addAll(watch.notices());
        notices.addAll(handicaps.notices(state));
        notices.addAll(scheduler.notices());
        notices.addAll(splits.notices());
        notices.addAll(consistencyChecker.notices());
        return notices;
    }

    private String noticeOfRecovery(ManagedShard shard) {
        ServerId survivor = shard.record().voters().get(0);
        return "Shard " + shard.record().id() + " is being recovered with data loss: it will serve again when server "
                + state.labelOf(survivor) + " has created a new replica from its old one"
                + (detector.isHeard(survivor) ? "." : ", but that server is not sending heartbeats.");
    }

    /** Which servers report which others as unreachable, at this instant. */
    public SuspicionTracker suspicions() {
        return watch.suspicions();
    }

    /** Proposes every command that follows from the current state and reports. */
    private void decide() {
        if (!isActing()) {
            noteBehind();
            return;
        }
        behindSinceMillis = -1;
        watch.decide(nowMillis);
        decidePlacement();
        decideSettled();
        upgrade.decide(state);
        ClusterCommand growth = NodePolicy.growth(state);
        if (growth != null) {
            proposals.propose("grow", growth);
        }
        deletionController.tick();
        operationController.tick(nowMillis);
        scheduler.tick(nowMillis);
        splits.tick(state, nowMillis, shard -> scheduler.isCalm(nowMillis) && !scheduler.isOnHold(shard, nowMillis));
    }

    /** Proposes what may follow from a heartbeat of this server. */
    private void decideOn(ServerId id, HeartbeatRequest heartbeat) {
        RegisteredServer server = state.servers().get(id);
        if (isActing() && server != null) {
            watch.decideReturn(server);
            if (!state.isLarge()) {
                decidePlacement();
                decideSettled();
            }
            deletionController.reported(id, heartbeat);
            handovers.reported(id, shardsOf.getOrDefault(id, List.of()));
            operationController.reported(id);
        }
    }

    /** A server may briefly be ahead of this manager through another one, so only a lasting lag is logged. */
    private void noteBehind() {
        if (behindSinceMillis < 0 || state.ringEpoch() >= awaitedRingEpoch) {
            awaitedRingEpoch = heartbeats.ringEpochSeen();
            behindSinceMillis = nowMillis;
        } else if (behindSinceMillis != Long.MAX_VALUE
                && nowMillis - behindSinceMillis >= settings.liveness().suspectMillis()) {
            behindSinceMillis = Long.MAX_VALUE;
            LOG.error("event=manager-behind ringEpoch={} seen={}", state.ringEpoch(), heartbeats.ringEpochSeen());
        }
    }

    private void decideSettled() {
        List<ShardId> settled = firstLeaders.settled(unsettled, heartbeats, nowMillis);
        if (!settled.isEmpty()) {
            proposals.propose("settle", new SettleLeaders(settled));
        }
    }

    private void decidePlacement() {
        if (!state.exists() || state.isPlaced()) {
            placementWaitsFor = "";
            return;
        }
        if (proposals.isUnderWay("place")) {
            return;
        }
        PlacementStep step = PlacementStep.look(state, heartbeats, detector::isHeard, groups);
        if (!step.waitsFor().equals(placementWaitsFor)) {
            placementWaitsFor = step.waitsFor();
            LOG.info("event=first-placement waits=\"{}\"", placementWaitsFor);
        }
        if (step.command() != null
                && !upgrade.raiseBeforePlacement(state, nowMillis)
                && !splits.turnOnBeforePlacement(state)) {
            proposals.propose("place", step.command());
        }
    }

    /** Whether the voter's replica is running and caught up, and its server is responsive and not shutting down. */
    public boolean isHealthy(ServerId voter, ManagedShard shard) {
        HeartbeatRequest latest = heartbeats.latest(voter);
        return latest != null
                && !latest.getStopping()
                && catchUp.isDone(voter, shard)
                && HeartbeatCache.isHealthy(heartbeats.replica(voter, shard))
                && detector.isHeard(voter);
    }

    private ReplicaFaults faultsOf(ManagedShard shard) {
        Set<ServerId> unfitToLead = shard.record().voters().stream()
                .filter(voter -> !isHealthy(voter, shard) || consistencyChecker.isOdd(voter, shard))
                .collect(Collectors.toSet());
        return new ReplicaFaults(
                unfitToLead,
                failedReplicas.of(shard),
                consistencyChecker.isContested(shard),
                handicaps.of(state, shard));
    }

    /** The liveness of a server. */
    public Liveness judge(ServerId server) {
        return detector.judge(server);
    }
}

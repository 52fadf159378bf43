package io.ringkv.manager.control;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.admin.StateQueries;
import io.ringkv.manager.control.health.CatchUpTracker;
import io.ringkv.manager.control.health.FailedReplicas;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.health.MaintenanceClock;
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
import io.ringkv.manager.liveness.Liveness;
import io.ringkv.manager.liveness.LivenessDetector;
import io.ringkv.manager.placement.OperationLimits;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ReplicaFaults;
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
 * What this manager does while it leads, in one term: holds what servers report, judges their silence, proposes what
 * follows, and says what each server is to do. Everything it holds is soft and dies with the term.
 *
 * <p>It acts only while no server has seen a ring epoch above its own: otherwise its log is not the newest of this cluster,
 * and whatever it decided could destroy what a later one has made.
 *
 * <p>Belongs to the control thread.
 */
public final class ClusterController {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterController.class);

    private final long term;
    private final ControlSettings settings;
    private final InFlightProposals proposals;
    private final ShardMapPublisher maps;
    private final Supplier<GroupId> groups;

    private final HeartbeatCache fleet = new HeartbeatCache();
    private final ShardObserver sightings;
    private final ServerStateController watch;
    private final LivenessDetector detector;
    private final FirstLeaders firstLeaders;
    private final CatchUpTracker catchUp;
    private final OperationController operationDesk;
    private final ReplicaDeletionController cleaningDesk;
    private final ConsistencyChecker divergenceDesk;
    private final FailedReplicas failedReplicas;
    private final PlacementScheduler policyDesk;
    private ClusterState state;

    /** Parts of the state that every heartbeat needs, sorted out once per change. */
    private Map<ServerId, List<ManagedShard>> shardsOf = Map.of();

    private List<ManagedShard> unsettled = List.of();
    private String placementWaitsFor = "";
    private long behindSinceMillis = -1;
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
        this.watch = new ServerStateController(fleet, settings.liveness(), state, proposals);
        this.detector = watch.detector();
        this.firstLeaders = new FirstLeaders(settings);
        this.catchUp = new CatchUpTracker(settings.liveness().suspectMillis());
        this.sightings = new ShardObserver(fleet, detector::isHeard, this::isWell);
        this.divergenceDesk = new ConsistencyChecker(fleet, state, this::isWell);
        this.operationDesk = new OperationController(
                sightings, divergenceDesk::isContested, settings.operations(), state, proposals);
        this.cleaningDesk = new ReplicaDeletionController(fleet, sightings, state, proposals);
        this.failedReplicas =
                new FailedReplicas(fleet, detector::isHeard, settings.liveness().downMillis());
        this.policyDesk =
                new PlacementScheduler(fleet, sightings, detector, settings, state, proposals, this::faultsOf);
        sortOut();
    }

    public long term() {
        return term;
    }

    public HeartbeatCache fleet() {
        return fleet;
    }

    public LivenessDetector detector() {
        return detector;
    }

    public CatchUpTracker catchUp() {
        return catchUp;
    }

    /** What the planner looks at, at this instant. */
    public PlacementView placementView() {
        return PlacementViews.of(state, fleet, detector, this::faultsOf, policyDesk::isAvoided, shard -> false);
    }

    public OperationLimits operationLimits() {
        return settings.operations().limits();
    }

    public OperationController operationDesk() {
        return operationDesk;
    }

    public ConsistencyChecker divergenceDesk() {
        return divergenceDesk;
    }

    /** Whether a server that is heard leads the shard, a voter that is just being added included. */
    public boolean isLed(ManagedShard shard) {
        return sightings.leader(shard, state.possibleVoters(shard)) != null;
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

    /** The log went on. */
    public void stateChanged(ClusterState newer) {
        if (newer.history().total() <= state.history().total()) {
            return;
        }
        state = newer;
        sortOut();
        watch.update(newer);
        operationDesk.update(newer);
        cleaningDesk.update(newer);
        divergenceDesk.update(newer);
        policyDesk.update(newer, nowMillis);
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

    /** Time went on. */
    public void tick(long elapsedMillis) {
        nowMillis += Math.max(0, elapsedMillis);
        detector.tick(elapsedMillis);
        catchUp.tick(nowMillis);
        failedReplicas.tick(state.shards().values(), nowMillis);
        decide();
    }

    /** A server says that it has seen this ring epoch. */
    void ringEpochSeen(long ringEpoch) {
        fleet.ringEpochSeen(ringEpoch);
    }

    /** Takes in a heartbeat of a registered server. */
    public HeartbeatCache.Reception heartbeat(ServerId server, HeartbeatRequest heartbeat) {
        HeartbeatCache.Reception reception = fleet.receive(server, heartbeat);
        if (reception == HeartbeatCache.Reception.NEWEST) {
            detector.heard(server);
            heardMillis = nowMillis;
            lookAtReplicas(server, heartbeat.getBootId());
            decideOn(server, heartbeat);
        }
        return reception;
    }

    /** Whether there are servers, and none was heard for so long that more likely this manager is what cannot be reached. */
    boolean hearsNobody() {
        return nowMillis - heardMillis >= 2 * settings.liveness().downMillis()
                && state.servers().keySet().stream().anyMatch(server -> state.stateOf(server) == ServerState.ACTIVE);
    }

    private void lookAtReplicas(ServerId server, long bootId) {
        for (ManagedShard shard : shardsOf.getOrDefault(server, List.of())) {
            ReplicaReport report = fleet.replica(server, shard);
            catchUp.reported(server, bootId, shard, report);
            divergenceDesk.reported(shard);
            if (report != null && report.getLeaderReady()) {
                maps.leaderHeard(shard.record().id(), server, report.getTerm());
            }
        }
    }

    /** What the server is to do now, by its last heartbeat. */
    List<Instruction> instructionsFor(ServerId server) {
        if (!isActing()) {
            return List.of();
        }
        List<ManagedShard> shards = shardsOf.getOrDefault(server, List.of());
        List<Instruction> instructions =
                new ArrayList<>(Instructions.missingReplicas(server, shards, state, fleet, settings.instructionsMax()));
        firstLeaders
                .toHandOver(server, shards, fleet, detector::isHeard, nowMillis)
                .forEach(shard -> instructions.add(Instructions.handOver(shard)));
        instructions.addAll(Instructions.recoveries(server, shards, state, fleet));
        instructions.addAll(operationDesk.instructionsFor(server));
        instructions.addAll(cleaningDesk.instructionsFor(server, settings.instructionsMax()));
        instructions.addAll(divergenceDesk.instructionsFor(server));
        return instructions;
    }

    /** Whether this manager's log is at least as new as what servers have seen. */
    public boolean isActing() {
        return fleet.ringEpochSeen() <= state.ringEpoch();
    }

    /** What is held back or waited for, and why: sentences for people. */
    public List<String> notices() {
        List<String> notices = new ArrayList<>();
        if (!isActing()) {
            notices.add("This manager does nothing: servers have seen ring epoch " + fleet.ringEpochSeen()
                    + " and its log ends at " + state.ringEpoch()
                    + ". Bring back the managers that have the newest log.");
        }
        if (!placementWaitsFor.isEmpty()) {
            notices.add(placementWaitsFor);
        }
        state.shards().values().stream()
                .filter(shard -> Instructions.isBeingRecovered(shard, fleet))
                .map(this::noticeOfRecovery)
                .forEach(notices::add);
        notices.addAll(watch.notices());
        notices.addAll(policyDesk.notices());
        notices.addAll(divergenceDesk.notices());
        return notices;
    }

    private String noticeOfRecovery(ManagedShard shard) {
        ServerId survivor = shard.record().voters().get(0);
        return "Shard " + shard.record().id() + " is being recovered with loss: it serves again when server "
                + StateQueries.label(state, survivor) + " has made a new replica of its former one"
                + (detector.isHeard(survivor) ? "." : ", and that server is silent.");
    }

    /** Who accuses whom of silence, at this instant. */
    public SuspicionTracker suspicions() {
        return watch.suspicions();
    }

    /** Proposes all that follows from what is known now. */
    private void decide() {
        if (!isActing()) {
            noteBehind();
            return;
        }
        behindSinceMillis = -1;
        watch.decide(nowMillis);
        decidePlacement();
        decideSettled();
        cleaningDesk.tick();
        operationDesk.tick(nowMillis);
        policyDesk.tick(nowMillis);
    }

    /** Proposes what may follow from a heartbeat of this server. */
    private void decideOn(ServerId id, HeartbeatRequest heartbeat) {
        RegisteredServer server = state.servers().get(id);
        if (isActing() && server != null) {
            watch.decideReturn(server);
            decidePlacement();
            decideSettled();
            cleaningDesk.reported(id, heartbeat);
            operationDesk.reported(id);
        }
    }

    /** A server may be ahead of us for a moment, by way of another manager; only what lasts is worth a line. */
    private void noteBehind() {
        if (behindSinceMillis < 0) {
            behindSinceMillis = nowMillis;
        } else if (behindSinceMillis != Long.MAX_VALUE
                && nowMillis - behindSinceMillis >= settings.liveness().suspectMillis()) {
            behindSinceMillis = Long.MAX_VALUE;
            LOG.error("event=manager-behind ringEpoch={} seen={}", state.ringEpoch(), fleet.ringEpochSeen());
        }
    }

    private void decideSettled() {
        List<ShardId> settled = firstLeaders.settled(unsettled, fleet, nowMillis);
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
        PlacementStep step = PlacementStep.look(state, fleet, detector::isHeard, groups);
        if (!step.waitsFor().equals(placementWaitsFor)) {
            placementWaitsFor = step.waitsFor();
            LOG.info("event=first-placement waits=\"{}\"", placementWaitsFor);
        }
        if (step.command() != null) {
            proposals.propose("place", step.command());
        }
    }

    /** Whether the voter's replica takes part, is complete, and its server is heard and has not said that it stops. */
    public boolean isWell(ServerId voter, ManagedShard shard) {
        HeartbeatRequest latest = fleet.latest(voter);
        return latest != null
                && !latest.getStopping()
                && catchUp.isDone(voter, shard)
                && HeartbeatCache.isHealthy(fleet.replica(voter, shard))
                && detector.isHeard(voter);
    }

    private ReplicaFaults faultsOf(ManagedShard shard) {
        Set<ServerId> unfitToLead = shard.record().voters().stream()
                .filter(voter -> !isWell(voter, shard) || divergenceDesk.isOdd(voter, shard))
                .collect(Collectors.toSet());
        return new ReplicaFaults(unfitToLead, failedReplicas.of(shard), divergenceDesk.isContested(shard));
    }

    /** How silent a server is. */
    public Liveness judge(ServerId server) {
        return detector.judge(server);
    }
}

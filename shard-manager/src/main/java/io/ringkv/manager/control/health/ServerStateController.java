package io.ringkv.manager.control.health;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.Proposals;
import io.ringkv.manager.liveness.LivenessDetector;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.server.MarkServer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Proposes changes of server state: marks servers that have returned, declares unresponsive ones DOWN, and ends expired
 * maintenance. Soft state of one leader term. Confined to the control thread.
 */
public final class ServerStateController {

    private final HeartbeatCache heartbeats;
    private final LivenessLimits limits;
    private final LivenessDetector detector;
    private final Proposals proposals;
    private final MaintenanceClock maintenanceClock = new MaintenanceClock();
    private ClusterState state;

    public ServerStateController(
            HeartbeatCache heartbeats, LivenessLimits limits, ClusterState state, Proposals proposals) {
        this.heartbeats = heartbeats;
        this.limits = limits;
        this.detector = new LivenessDetector(limits);
        this.proposals = proposals;
        this.state = state;
        detector.lead(serversIn(null), serversIn(ServerState.DOWN));
    }

    public LivenessDetector detector() {
        return detector;
    }

    public MaintenanceClock maintenanceClock() {
        return maintenanceClock;
    }

    /** Follows a change of the replicated state. */
    public void update(ClusterState newer) {
        state = newer;
        detector.update(serversIn(null), serversIn(ServerState.DOWN));
    }

    /** Proposes all that follows now. */
    public void decide(long nowMillis) {
        state.servers().values().forEach(this::decideReturn);
        decideDown(detector.toDeclareDown());
        maintenanceClock
                .due(state.servers().values(), nowMillis)
                .forEach((server, command) -> proposals.propose("maintain " + server, command));
    }

    /** Marks a JOINING or DOWN server as up if it sends heartbeats. */
    public void decideReturn(RegisteredServer server) {
        ServerId id = server.record().id();
        ServerState from = server.record().state();
        boolean isAway = from == ServerState.JOINING || from == ServerState.DOWN;
        if (isAway && detector.isHeard(id)) {
            proposals.propose("mark " + id, new MarkServer(id, from, server.stateWhenHeard()));
        }
    }

    /** One that others can reach is not dead, only cut off from this manager. */
    private void decideDown(List<ServerId> expired) {
        if (!expired.isEmpty()) {
            SuspicionTracker suspicions = suspicions();
            expired.stream().filter(id -> !suspicions.isOnlyCutOff(id)).forEach(this::decideDown);
        }
    }

    private void decideDown(ServerId id) {
        ServerState from = state.stateOf(id);
        if (from == ServerState.JOINING || from == ServerState.ACTIVE || from == ServerState.DRAINING) {
            proposals.propose("mark " + id, new MarkServer(id, from, ServerState.DOWN));
        }
    }

    /** Which servers report which others as unreachable, at this instant. */
    public SuspicionTracker suspicions() {
        return new SuspicionTracker(
                state,
                detector,
                PeerReports.ask(state.shards().values(), heartbeats, detector::isHeard, limits.suspectMillis()));
    }

    /** Human-readable notices about unresponsive servers and what is delayed because of them. */
    public List<String> notices() {
        List<String> notices = new ArrayList<>();
        List<ServerId> held = detector.held();
        if (!held.isEmpty()) {
            List<String> labels = held.stream().map(id -> state.labelOf(id)).toList();
            notices.add("More than a third of the servers stopped sending heartbeats at once, so the fault is"
                    + " probably not in the servers. Not declared DOWN yet: "
                    + String.join(", ", labels)
                    + ". If one of them really is down, run ringkv server confirm-down ID.");
        }
        notices.addAll(suspicions().notices());
        return notices;
    }

    /** Servers that are not removed, or only those in one state. */
    private List<ServerId> serversIn(@Nullable ServerState wanted) {
        return state.servers().values().stream()
                .map(RegisteredServer::record)
                .filter(record -> wanted == null ? record.state() != ServerState.REMOVED : record.state() == wanted)
                .map(record -> record.id())
                .toList();
    }
}

package io.ringkv.manager.control;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.command.ActivateLevel;
import io.ringkv.manager.state.command.CreateCluster;
import io.ringkv.manager.state.command.RaiseLevel;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.ServerSuspicion;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Five servers, links between them that can be cut, and the manager they report to; what they report a subclass says.
 */
public abstract class FiveServers {

    static final long TICK = 500;
    public static final int SERVERS = 5;

    private static final ManagerId SELF = new ManagerId(1);
    private static final long TERM = 4;

    public final MemoryLog log = new MemoryLog();

    /** Links that are cut, {@code from>to}; 0 is the manager. */
    public final Set<String> cut = new HashSet<>();

    public final Set<Integer> dead = new HashSet<>();

    @SuppressWarnings("NullAway.Init")
    public // set by lead()
    ClusterController controller;

    private final Map<String, Long> silent = new TreeMap<>();
    private long sequence;

    /** Registers the servers under a manager that leads. */
    public final void lead(BootstrapRecord bootstrapRecord, boolean placed) {
        log.leadIn(TERM, SELF);
        propose(new CreateCluster(bootstrapRecord), 0);
        for (int number = 1; number <= SERVERS; number++) {
            propose(Clusters.register(number, FeatureLevel.HIGHEST), 0);
            propose(new MarkServer(Clusters.server(number), ServerState.JOINING, ServerState.ACTIVE), TERM);
        }
        if (placed) {
            propose(Clusters.place(bootstrapRecord.settings()), TERM);
            propose(
                    new RaiseLevel(
                            FeatureLevel.HIGHEST,
                            List.copyOf(log.state().managers().memberIds())),
                    TERM);
            propose(new ActivateLevel(FeatureLevel.HIGHEST), TERM);
        }
        controller = new ClusterController(
                TERM,
                ControlSettings.of(new LivenessLimits(TICK, 3_000, 10_000), OperationSettings.DEFAULTS),
                log.state(),
                (command, decidedInTerm) -> log.propose(new LoggedCommand(1, 1, SELF, decidedInTerm, 0, command)),
                Runnable::run,
                new ShardMapPublisher(),
                () -> new GroupId(new UUID(1, 1)));
        pass(4);
    }

    private void propose(ClusterCommand command, long decidedInTerm) {
        var unused = log.propose(new LoggedCommand(1, 1, SELF, decidedInTerm, 0, command));
    }

    public final @Nullable ServerState stateOf(int number) {
        return log.state().stateOf(Clusters.server(number));
    }

    public final ServerSuspicion suspicion(int number) {
        return controller.suspicions().report().getServersList().stream()
                .filter(server -> server.getServer().equals("s" + number))
                .findFirst()
                .orElseThrow();
    }

    /** Advances time; every server that can sends heartbeats. */
    public final void pass(int ticks) {
        for (int i = 0; i < ticks; i++) {
            sequence++;
            for (int number = 1; number <= SERVERS; number++) {
                if (!dead.contains(number) && !cut.contains(number + ">0")) {
                    HeartbeatRequest.Builder heartbeat = HeartbeatRequest.newBuilder()
                            .setServerId(number)
                            .setBootId(1)
                            .setSequence(sequence);
                    report(number, heartbeat);
                    HeartbeatCache.Reception unused = controller.heartbeat(Clusters.server(number), heartbeat.build());
                }
            }
            controller.tick(TICK);
            controller.stateChanged(log.state());
        }
    }

    /** Adds what this server reports. */
    protected abstract void report(int number, HeartbeatRequest.Builder heartbeat);

    /** How long a link has been silent, looked at once per tick. */
    public final long silence(String link, boolean answers) {
        long silence = answers ? 0 : silent.getOrDefault(link, 0L) + TICK;
        silent.put(link, silence);
        return silence;
    }
}

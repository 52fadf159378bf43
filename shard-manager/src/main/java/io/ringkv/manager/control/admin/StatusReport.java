package io.ringkv.manager.control.admin;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.control.Leadership;
import io.ringkv.manager.control.health.HeartbeatCache.Leader;
import io.ringkv.manager.control.health.ShardObserver;
import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.control.split.SplitCheck;
import io.ringkv.manager.liveness.Liveness;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds the cluster status as this manager sees it: the replicated state and, while it leads, the servers' reports.
 * One instance per request; confined to the control thread.
 */
public final class StatusReport {

    /** A member that has not answered for so long counts as unreachable; members hear from each other every 250 ms. */
    static final long REACHABLE_MILLIS = 2_000;

    private static final Set<ServerState> SHOULD_BE_HEARD =
            EnumSet.of(ServerState.JOINING, ServerState.ACTIVE, ServerState.DRAINING);

    /** The reasons of all failed replicas together. Further ones are left out, so that the status fits a message. */
    private static final int FAILURE_CHARS_MAX = 4 << 20;

    private final ClusterState state;
    private final Leadership leadership;
    private final ManagerId self;
    private final Map<ManagerId, Long> silentMillis;
    private final @Nullable ClusterController controller;
    private final Map<ServerId, Integer> leaders;
    private final Set<ServerId> handicapped;
    private long failureChars;

    /**
     * A report.
     *
     * @param silentMillis since each other manager last answered, if this one leads
     * @param controller the leader's controller, null if this manager does not lead
     */
    public StatusReport(
            ClusterState state,
            Leadership leadership,
            ManagerId self,
            Map<ManagerId, Long> silentMillis,
            @Nullable ClusterController controller) {
        this.state = state;
        this.leadership = leadership;
        this.self = self;
        this.silentMillis = silentMillis;
        this.controller = controller;
        this.leaders = controller == null ? Map.of() : countLeaders(state, controller);
        this.handicapped =
                controller == null ? Set.of() : controller.handicaps().servers(state);
    }

    public ClusterStatus make() {
        ClusterStatus.Builder status = ClusterStatus.newBuilder()
                .setRingEpoch(state.ringEpoch())
                .setComplete(controller != null)
                .setManagerTerm(leadership.term())
                .setLevel(state.level())
                .setActiveLevel(state.activeLevel())
                .setPlaced(state.isPlaced())
                .setAutoSplit(state.operations().splitPolicy().isOn())
                .setSplitBytes(SplitCheck.splitBytes(state, state.operations().splitPolicy()));
        if (leadership.leader() != null) {
            status.setManagerLeader(leadership.leader().value());
        }
        BootstrapRecord bootstrapRecord = state.bootstrapRecord();
        if (bootstrapRecord != null) {
            status.setClusterId(IdMessages.toBytes(bootstrapRecord.cluster()))
                    .setReplicationFactor(state.replicationFactor())
                    .setBackupId(bootstrapRecord.settings().backupId())
                    .setExpectedServers(bootstrapRecord.settings().expectedServers());
            state.managers().members().forEach(manager -> status.addManagers(manager(manager)));
        }
        state.servers().values().forEach(server -> status.addServers(server(server)));
        state.shards().values().forEach(shard -> status.addShards(shard(shard)));
        status.addAllOperations(OperationStatuses.running(state, controller));
        status.setOperationsPaused(state.operations().paused());
        if (controller != null) {
            status.setObservedMillis(controller.observedMillis())
                    .addAllNotices(controller.notices())
                    .setSplitDue(controller.splits().due())
                    .setManagerBehind(controller.isLastinglyBehind())
                    .addAllDisagreements(controller.consistencyChecker().disagreements());
        }
        return status.build();
    }

    private ManagerStatus manager(ManagerRecord manager) {
        Long silent = silentMillis.get(manager.id());
        boolean answers = silent != null && silent < REACHABLE_MILLIS;
        return ManagerStatus.newBuilder()
                .setManager(ShardMapMessages.toMessage(manager))
                .setLeader(manager.id().equals(leadership.leader()))
                .setReachable(manager.id().equals(self) || answers)
                .build();
    }

    private ServerStatus server(RegisteredServer server) {
        ServerRecord record = server.record();
        ServerStatus.Builder status = ServerStatus.newBuilder()
                .setServer(ShardMapMessages.toMessage(record.withState(observed(record))))
                .setVersion(server.version())
                .setLevelHighest(server.levelHighest())
                .setDraining(server.draining());
        if (server.maintenance() != null) {
            status.setMaintenanceLeftMillis(
                    controller == null
                            ? server.maintenance().millis()
                            : controller.maintenanceClock().leftMillis(server, controller.observedMillis()));
        }
        if (controller == null) {
            return status.build();
        }
        status.setHandicapped(handicapped.contains(record.id()))
                .setSlowFsyncMillis(controller.handicaps().slowFsyncMillis(record.id()));
        status.setHeld(controller.detector().judge(record.id()) == Liveness.HELD);
        Long age = controller.detector().heartbeatAgeMillis(record.id());
        if (age != null) {
            status.setHeartbeatAgeMillis(age);
        }
        HeartbeatRequest latest = controller.heartbeats().latest(record.id());
        if (latest != null) {
            addReported(status, record.id(), latest, controller.detector().isHeard(record.id()));
        }
        return status.build();
    }

    /** The logged state, unless the server has missed heartbeats: SUSPECT is only observed, never logged. */
    private ServerState observed(ServerRecord record) {
        return controller != null
                        && SHOULD_BE_HEARD.contains(record.state())
                        && controller.detector().judge(record.id()) != Liveness.HEARD
                ? ServerState.SUSPECT
                : record.state();
    }

    private void addReported(ServerStatus.Builder status, ServerId server, HeartbeatRequest latest, boolean isHeard) {
        int replicas = 0;
        long bytes = 0;
        long keys = 0;
        for (ReplicaReport report : latest.getReplicasList()) {
            if (!isHeard && !isPlacedOn(server, report)) {
                continue; // replaced since the server's last heartbeat
            }
            replicas += isThere(report) ? 1 : 0;
            bytes += SplitCheck.dataBytesOf(report);
            keys += report.getKeys();
        }
        status.setReplicas(replicas)
                .setLeaders(leaders.getOrDefault(server, 0))
                .setDataBytes(bytes)
                .setKeys(keys)
                .setDiskFreeBytes(latest.getDiskFreeBytes())
                .setDiskTotalBytes(latest.getDiskTotalBytes())
                .setReadOnly(latest.getReadOnly())
                .setVitals(latest.getVitals());
        if (!latest.getVersion().isEmpty()) {
            status.setVersion(latest.getVersion());
        }
    }

    private boolean isPlacedOn(ServerId server, ReplicaReport report) {
        ManagedShard shard = report.getShard() < 1 ? null : state.shards().get(new ShardId(report.getShard()));
        return shard != null && shard.record().voters().contains(server);
    }

    /** A ledger also lists replicas that no longer exist. */
    private static boolean isThere(ReplicaReport report) {
        return report.getLedgerState() != LedgerState.LEDGER_STATE_REMOVED
                && report.getLedgerState() != LedgerState.LEDGER_STATE_LOST;
    }

    /**
     * Ignores an unresponsive server, which may no longer lead, and a failed replica, which serves nothing. Of two
     * leaders, the one with the later term counts.
     */
    private static @Nullable Leader leaderOf(ManagedShard shard, ClusterController controller) {
        Leader leader = controller.heartbeats().leaderOf(shard);
        return leader != null
                        && leader.report().getFailure().isEmpty()
                        && controller.detector().isHeard(leader.server())
                ? leader
                : null;
    }

    private static Map<ServerId, Integer> countLeaders(ClusterState state, ClusterController controller) {
        Map<ServerId, Integer> leaders = new TreeMap<>();
        for (ManagedShard shard : state.shards().values()) {
            Leader leader = leaderOf(shard, controller);
            if (leader != null) {
                leaders.merge(leader.server(), 1, Integer::sum);
            }
        }
        return leaders;
    }

    private ShardStatus shard(ManagedShard shard) {
        ShardStatus.Builder status = ShardStatus.newBuilder().setRecord(ShardMapMessages.toMessage(shard.record()));
        if (controller == null) {
            return status.build();
        }
        int healthy = 0;
        for (ServerId voter : shard.record().voters()) {
            ReplicaReport report = controller.heartbeats().replica(voter, shard);
            boolean hasCaughtUp = controller.catchUp().isDone(voter, shard);
            healthy += controller.isHealthy(voter, shard) ? 1 : 0;
            ReplicaStatus.Builder replica = replica(voter, report, hasCaughtUp).toBuilder();
            controller.catchUp().laggingMillis(voter, shard).ifPresent(replica::setLaggingMillis);
            status.addReplicas(replica);
        }
        status.setHealthyReplicas(healthy)
                .setHoldsSplitHalf(SplitCheck.holdsHalf(shard, controller.heartbeats()))
                // Every user may read the status, but not every key.
                .setHotSpot(controller.splits().hotSpot(shard, !state.access().isEnabled()));
        Leader leader = leaderOf(shard, controller);
        if (leader != null) {
            status.setLeader(leader.server().value())
                    .setTerm(leader.term())
                    .setRequests(leader.report().getLoad().getRequests())
                    .setKeys(leader.report().getKeys())
                    .setDataBytes(SplitCheck.dataBytesOf(leader.report()))
                    .setRevision(leader.report().getRevision())
                    .addAllKeyspaces(leader.report().getKeyspacesList())
                    .setUnlistedKeyspaces(leader.report().getUnlistedKeyspaces())
                    .setRestoring(leader.report().getRestoring());
            ReplicaReport report = leader.report();
            if (report.hasHistory()) {
                status.setHistory(report.getHistory());
            }
            if (report.hasNewestPoint()) {
                status.setNewestPoint(report.getNewestPoint());
            }
            if (report.getConfigurationCommitted() && !report.getConfigurationTransitional()) {
                status.addAllCommittedVoters(report.getVotersList())
                        .setConfigurationIndex(report.getConfigurationIndex());
            }
        }
        Operation running = state.operations().of(shard.record().id());
        ServerId target = running == null ? null : running.order().target();
        if (target != null && !shard.record().voters().contains(target)) {
            status.setJoining(replica(target, controller.heartbeats().replica(target, shard), false));
        }
        return status.build();
    }

    private ReplicaStatus replica(ServerId server, @Nullable ReplicaReport report, boolean hasCaughtUp) {
        ReplicaStatus.Builder status = ReplicaStatus.newBuilder().setServerId(server.value());
        if (report == null) {
            return status.build();
        }
        // A replica that could not be created, as by a forced recovery, has no failure of its own.
        String failure = report.getFailure().isEmpty() && ShardObserver.isUncreated(report)
                ? report.getInstructionFailure()
                : report.getFailure();
        failureChars += failure.length();
        boolean isLeftOut = failureChars > FAILURE_CHARS_MAX && !failure.isEmpty();
        return status.setReported(true)
                .setLifeCycle(report.getLifeCycle())
                .setRole(report.getRole())
                .setTerm(report.getTerm())
                .setLedgerState(report.getLedgerState())
                .setAppliedIndex(report.getAppliedIndex())
                .setCommitIndex(report.getCommitIndex())
                .setFailure(isLeftOut ? "see the server's log" : failure)
                .setCaughtUp(hasCaughtUp)
                .setDigestIndex(report.getStateDigest().getIndex())
                .setDigest(report.getStateDigest().getDigest())
                .setMarkIndex(report.getMarkDigest().getIndex())
                .setMarkDigest(report.getMarkDigest().getDigest())
                .build();
    }
}

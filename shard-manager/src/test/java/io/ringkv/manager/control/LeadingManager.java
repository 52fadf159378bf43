package io.ringkv.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.control.admin.StatusReport;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.CreateCluster;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.DigestAt;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.MemoryUse;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.Vitals;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;

/** A manager that leads, and servers that only report and obey. */
abstract class LeadingManager {
    static final ManagerId SELF = new ManagerId(1);
    static final long TICK = 500;

    final MemoryLog log = new MemoryLog();
    final ShardMapPublisher maps = new ShardMapPublisher();
    final ControlSettings settings = new ControlSettings(
            new LivenessLimits(TICK, 3_000, 10_000), 3, 2_000, 30_000, 4, 100, OperationSettings.DEFAULTS);
    final Map<Integer, Server> servers = new TreeMap<>();
    long groups;

    @SuppressWarnings("NullAway.Init") // set by lead()
    ClusterController controller;

    // ---- Fixture.

    ClusterStatus status() {
        return new StatusReport(log.state(), log.leadership(), SELF, log.silentMillis(), controller).make();
    }

    void lead(BootstrapRecord bootstrapRecord) {
        log.leadIn(3, SELF);
        var unused = log.propose(new LoggedCommand(1, 1, SELF, 0, 0, new CreateCluster(bootstrapRecord)));
        leadAgain(4);
    }

    void leadAgain(long term) {
        log.leadIn(term, SELF);
        controller = new ClusterController(
                term,
                settings,
                log.state(),
                (command, decidedInTerm) -> log.propose(new LoggedCommand(1, 1, SELF, decidedInTerm, 0, command)),
                Runnable::run,
                maps,
                () -> new GroupId(new UUID(1, ++groups)));
    }

    void propose(ClusterCommand command) {
        var unused = log.propose(new LoggedCommand(1, 1, SELF, 0, 0, command));
        controller.stateChanged(log.state());
    }

    void register(int number) {
        register(number, FeatureLevel.HIGHEST);
    }

    void register(int number, int levelHighest) {
        propose(Clusters.register(number, levelHighest));
    }

    void managersSupport(int level, int... numbers) {
        for (int number : numbers) {
            controller.upgrade().managers().supports(new ManagerId(number), level);
        }
    }

    void join(int... numbers) {
        managersSupport(FeatureLevel.HIGHEST, 1, 2, 3);
        for (int number : numbers) {
            register(number);
            server(number).beat();
        }
    }

    void tick(int times) {
        for (int i = 0; i < times; i++) {
            controller.tick(TICK);
            controller.stateChanged(log.state());
        }
    }

    void beatAll(int times) {
        for (int i = 0; i < times; i++) {
            servers.values().forEach(Server::beat);
        }
    }

    Server server(int number) {
        return servers.computeIfAbsent(number, Server::new);
    }

    ManagedShard shard(int number) {
        return Objects.requireNonNull(log.state().shards().get(new ShardId(number)));
    }

    static Instruction onlyTransfer(List<Instruction> instructions) {
        assertThat(instructions).singleElement().matches(Instruction::hasTransferLeader);
        return instructions.get(0);
    }

    <T extends ClusterCommand> List<T> commands(Class<T> type) {
        return log.entries.stream()
                .map(LoggedCommand::command)
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    static ServerId id(int number) {
        return Clusters.server(number);
    }

    static int number(ServerId id) {
        return (int) id.value();
    }

    /** A server that only reports and obeys. */
    final class Server {

        final int number;
        final Map<Integer, ReplicaReport> replicas = new TreeMap<>();
        Vitals vitals = Vitals.getDefaultInstance();
        boolean stopping;
        long ringEpochSeen;
        long sequence;

        Server(int number) {
            this.number = number;
        }

        HeartbeatRequest heartbeat(long wantedSequence, long bootId) {
            return HeartbeatRequest.newBuilder()
                    .setServerId(number)
                    .setBootId(bootId == 1 ? 1 : 77)
                    .setSequence(wantedSequence)
                    .addAllReplicas(replicas.values())
                    .setStopping(stopping)
                    .setVitals(vitals)
                    .setRingEpochSeen(ringEpochSeen)
                    .build();
        }

        void allowsReplicas(int count) {
            vitals = Vitals.newBuilder()
                    .setMemory(MemoryUse.newBuilder().setReplicasMax(count))
                    .build();
        }

        List<Instruction> beatWithoutObeying() {
            sequence++;
            HeartbeatCache.Reception unused = controller.heartbeat(id(number), heartbeat(sequence, 1));
            controller.stateChanged(log.state());
            return controller.instructionsFor(id(number));
        }

        List<Instruction> beat() {
            List<Instruction> instructions = new ArrayList<>(beatWithoutObeying());
            for (Instruction instruction : instructions) {
                if (instruction.hasCreate()) {
                    replicas.put(
                            instruction.getShard(),
                            ReplicaReport.newBuilder()
                                    .setShard(instruction.getShard())
                                    .setGroupId(instruction.getGroupId())
                                    .setLifeCycle("RUNNING")
                                    .build());
                }
            }
            return instructions;
        }

        void leads(int shard, long term) {
            replicas.computeIfPresent(
                    shard,
                    (key, report) -> report.toBuilder()
                            .setLeaderReady(true)
                            .setTerm(term)
                            .build());
        }

        /** How far its replica is. */
        void is(int shard, long index) {
            replicas.computeIfPresent(
                    shard,
                    (key, report) -> report.toBuilder()
                            .setAppliedIndex(index)
                            .setCommitIndex(index)
                            .build());
        }

        /** What its state is after entry 1024. */
        void has(int shard, String digest) {
            DigestAt mark = DigestAt.newBuilder()
                    .setIndex(1_024)
                    .setDigest(ByteString.copyFromUtf8(digest))
                    .build();
            replicas.computeIfPresent(
                    shard,
                    (key, report) -> report.toBuilder().setMarkDigest(mark).build());
        }

        void lost(int shard) {
            replicas.computeIfPresent(
                    shard,
                    (key, report) -> report.toBuilder()
                            .setLedgerState(LedgerState.LEDGER_STATE_LOST)
                            .build());
        }

        /** Has come so far with the new life of a shard, beside which it still reports the former. */
        void recovers(Instruction recovery, LedgerState state) {
            replicas.put(
                    -recovery.getShard(),
                    ReplicaReport.newBuilder()
                            .setShard(recovery.getShard())
                            .setGroupId(recovery.getGroupId())
                            .setIncarnation(recovery.getIncarnation())
                            .setLedgerState(state)
                            .setLifeCycle(state == LedgerState.LEDGER_STATE_MEMBER ? "RUNNING" : "ABSENT")
                            .build());
        }

        void follows(int shard) {
            replicas.computeIfPresent(
                    shard,
                    (key, report) -> report.toBuilder().setLeaderReady(false).build());
        }
    }
}

package io.ringkv.manager.control.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.ControlSettings;
import io.ringkv.manager.control.InFlightProposals;
import io.ringkv.manager.control.OperationSettings;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.health.ShardObserver;
import io.ringkv.manager.liveness.LivenessDetector;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.placement.OperationLimits;
import io.ringkv.manager.placement.ReplicaFaults;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.ConfirmDeletion;
import io.ringkv.manager.state.command.RecoverShard;
import io.ringkv.manager.state.command.SetReplicationFactor;
import io.ringkv.manager.state.command.SettleLeaders;
import io.ringkv.manager.state.command.operation.CancelOperation;
import io.ringkv.manager.state.command.server.DrainServer;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PlacementSchedulerTest {

    private static final int SERVERS = 3;
    private static final ControlSettings SETTINGS =
            ControlSettings.of(new LivenessLimits(500, 3_000, 10_000, 60_000), OperationSettings.DEFAULTS);

    private record Proposed(ClusterCommand command, CompletableFuture<Applied> outcome) {}

    private Clusters.Log log = new Clusters.Log().placed(Clusters.bootstrapRecord(SERVERS, 12, 2));
    private final HeartbeatCache heartbeats = new HeartbeatCache();
    private final LivenessDetector detector = new LivenessDetector(SETTINGS.liveness());
    private final List<Proposed> proposed = new ArrayList<>();
    private long nowMillis;

    /** Reports no leader, and one failed replica. */
    private @Nullable ShardId ill;

    private boolean isContested;

    @Test
    void givesAServerNoLeadersUntilItHasStarted() {
        log.apply(new SettleLeaders(List.copyOf(log.state().shards().keySet())));
        PlacementScheduler handler = handler();
        reportFirstServerAsLeader(2, true);
        look(handler);
        look(handler);
        assertThat(proposed).isEmpty();

        reportFirstServerAsLeader(3, false);
        look(handler);
        assertThat(proposed)
                .as("balance-after counts from the end of the start")
                .isEmpty();
        look(handler);
        assertThat(proposed).isNotEmpty();
    }

    @Test
    void rebuildsAStoppedServersReplicaOnlyAfterTheRestartGrace() {
        PlacementScheduler handler = withAStoppedServer();
        passSilence(59_500);
        look(handler);
        assertThat(proposed).isEmpty();

        passSilence(500);
        look(handler);
        assertThat(proposed).hasSize(1);
    }

    @Test
    void movesNoLeaderWhileAServerRestarts() {
        log.apply(new SettleLeaders(List.copyOf(log.state().shards().keySet())));
        PlacementScheduler handler = handler();
        reportFirstServerAsLeader(2, false);
        detector.expectRestart(Clusters.server(3), true);
        look(handler);
        look(handler);
        assertThat(proposed).isEmpty();

        detector.expectRestart(Clusters.server(3), false);
        look(handler);
        assertThat(proposed).isNotEmpty();
    }

    @Test
    void aDrainDoesNotWaitForARestart() {
        PlacementScheduler handler = withAStoppedServer();
        apply(new DrainServer(stoppedServer(), true));
        handler.update(log.state(), nowMillis);
        look(handler);

        assertThat(proposed).hasSize(1);
    }

    private PlacementScheduler withAStoppedServer() {
        log = new Clusters.Log().placed(Clusters.bootstrapRecord(4, 1, 3));
        apply(new SettleLeaders(List.of(new ShardId(1))));
        apply(new MarkServer(stoppedServer(), ServerState.ACTIVE, ServerState.DOWN));
        PlacementScheduler handler = handler();
        detector.expectRestart(stoppedServer(), true);
        look(handler);
        assertThat(proposed).isEmpty();
        return handler;
    }

    private ServerId stoppedServer() {
        return record(new ShardId(1)).voters().get(2);
    }

    private void passSilence(long millis) {
        for (long passed = 0; passed < millis; passed += 500) {
            detector.tick(500);
            log.state().servers().keySet().stream()
                    .filter(server -> !server.equals(stoppedServer()))
                    .forEach(detector::heard);
        }
    }

    private void reportFirstServerAsLeader(long sequence, boolean isStarting) {
        for (ServerId server : log.state().servers().keySet()) {
            HeartbeatRequest.Builder heartbeat = heartbeat(server).toBuilder().setSequence(sequence);
            heartbeat.getVitalsBuilder().setStarting(isStarting);
            if (server.equals(Clusters.server(1))) {
                heartbeat
                        .getReplicasBuilderList()
                        .forEach(replica -> replica.setTerm(2).setLeaderReady(true));
            }
            HeartbeatCache.Reception unused = heartbeats.receive(server, heartbeat.build());
        }
    }

    /** The log is slow: one start is known, and the others are still on their way. */
    @Test
    void whatIsAboutToStartCountsAgainstTheLimits() {
        log.apply(new SettleLeaders(List.copyOf(log.state().shards().keySet())));
        log.apply(new SetReplicationFactor(SERVERS));
        PlacementScheduler handler = handler();
        int most = SERVERS * OperationLimits.DEFAULTS.changesPerServer();

        look(handler);
        assertThat(proposed).hasSize(most);
        for (int known = 0; known < most; known++) {
            Proposed next = proposed.get(known);
            next.outcome.complete(log.apply(next.command));
            handler.update(log.state(), nowMillis);
            look(handler);
            assertThat(proposed).as("%d known", known + 1).hasSize(most);
        }
        assertThat(log.state().operations().running()).hasSize(most);
    }

    /**
     * Guards against: a shard that lost its files on several servers can have no repair begun, and nothing is
     * rebalanced meanwhile.
     */
    @Test
    void rebalancesAlthoughAShardWithoutLeaderCannotBeRepaired() {
        log = new Clusters.Log().placed(Clusters.bootstrapRecord(4, 12, 3));
        log.apply(new SettleLeaders(List.copyOf(log.state().shards().keySet())));
        log.apply(Clusters.register(5));
        log.apply(new MarkServer(Clusters.server(5), ServerState.JOINING, ServerState.ACTIVE));
        ill = new ShardId(1);
        PlacementScheduler handler = handler();

        for (int i = 0; i < 5; i++) {
            look(handler);
        }
        assertThat(proposed).as("it may have one any moment").isEmpty();

        for (int i = 0; i < 5; i++) {
            look(handler);
        }
        assertThat(proposed).isNotEmpty();
    }

    /**
     * Guards against: the dead one of three is replaced by a copy of the wrong one of the other two, which wins by it.
     */
    @Test
    void leavesAShardAloneWhoseReplicasDiffer() {
        log = new Clusters.Log().placed(Clusters.bootstrapRecord(4, 1, 3));
        ShardId shard = new ShardId(1);
        log.apply(new SettleLeaders(List.of(shard)));
        apply(new MarkServer(record(shard).voters().get(2), ServerState.ACTIVE, ServerState.DOWN));
        isContested = true;
        PlacementScheduler handler = handler();

        look(handler);
        look(handler);
        assertThat(proposed).isEmpty();

        isContested = false;
        look(handler);
        assertThat(proposed).hasSize(1);
    }

    /** Guards against: an operator cancels a move, a server dies, and the shard has a replica less for five minutes. */
    @Test
    void repairsAShardWhoseMoveWasCancelled() {
        log = new Clusters.Log().placed(Clusters.bootstrapRecord(5, 1, 3));
        ShardId shard = new ShardId(1);
        apply(new SettleLeaders(List.of(shard)));
        PlacementScheduler handler = handler();
        apply(new DrainServer(Clusters.server(3), true));
        apply(Clusters.start(OperationKind.MOVE_REPLICA, 1, 3, 5));
        apply(new CancelOperation(1));
        handler.update(log.state(), nowMillis);
        look(handler);
        look(handler);
        assertThat(proposed).as("the move does not begin again").isEmpty();

        apply(new MarkServer(Clusters.server(4), ServerState.ACTIVE, ServerState.DOWN));
        handler.update(log.state(), nowMillis);
        look(handler);

        assertThat(proposed).hasSize(1);
    }

    /** Guards against: once it is a voter again, what it has of the former incarnation stays there indefinitely. */
    @Test
    void givesNoReplicaToAServerThatStillHasOneOfTheFormerIncarnation() {
        log = new Clusters.Log().placed(Clusters.bootstrapRecord(2, 1, 2));
        ShardId shard = new ShardId(1);
        ShardRecord lost = record(shard);
        ServerId other = lost.voters().get(1);
        apply(new RecoverShard(shard, lost.voters().get(0), lost.group(), new GroupId(new UUID(7, 7)), ""));
        apply(new SettleLeaders(List.of(shard)));
        PendingDeletion ordered =
                Objects.requireNonNull(log.state().operations().deletion(shard, other));
        apply(new ConfirmDeletion(shard, other, ordered.epoch()));
        PlacementScheduler handler = handler();
        reportsFormer(other, lost.group(), LedgerState.LEDGER_STATE_MEMBER, 2);

        look(handler);
        look(handler);
        assertThat(proposed).isEmpty();

        reportsFormer(other, lost.group(), LedgerState.LEDGER_STATE_REMOVED, 3);
        look(handler);
        assertThat(proposed).hasSize(1);
    }

    private void apply(ClusterCommand command) {
        assertThat(log.apply(command).refusal()).isNull();
    }

    private ShardRecord record(ShardId shard) {
        return Objects.requireNonNull(log.state().shards().get(shard)).record();
    }

    private void reportsFormer(ServerId server, GroupId former, LedgerState ledger, long sequence) {
        HeartbeatCache.Reception unused = heartbeats.receive(
                server,
                heartbeat(server).toBuilder()
                        .setSequence(sequence)
                        .addReplicas(ReplicaReport.newBuilder()
                                .setShard(1)
                                .setGroupId(IdMessages.toBytes(former))
                                .setLedgerState(ledger))
                        .build());
    }

    private ReplicaFaults faultsOf(ManagedShard shard) {
        return shard.record().id().equals(ill)
                ? new ReplicaFaults(Set.of(), Set.of(shard.record().voters().get(2)), false)
                : new ReplicaFaults(Set.of(), Set.of(), isContested);
    }

    private PlacementScheduler handler() {
        List<ServerId> servers = List.copyOf(log.state().servers().keySet());
        detector.lead(servers, List.of());
        for (ServerId server : servers) {
            HeartbeatCache.Reception unused = heartbeats.receive(server, heartbeat(server));
            detector.heard(server);
        }
        InFlightProposals proposals = new InFlightProposals(
                Clusters.Log.TERM,
                (command, term) -> {
                    Proposed next = new Proposed(command, new CompletableFuture<>());
                    proposed.add(next);
                    return next.outcome;
                },
                Runnable::run,
                news -> {});
        return new PlacementScheduler(
                heartbeats,
                new ShardObserver(heartbeats, detector::isHeard, (voter, of) -> true),
                detector,
                SETTINGS,
                log.state(),
                proposals,
                this::faultsOf,
                shard -> 0);
    }

    private void look(PlacementScheduler handler) {
        nowMillis += 10_000;
        handler.tick(nowMillis);
    }

    private HeartbeatRequest heartbeat(ServerId server) {
        HeartbeatRequest.Builder heartbeat = HeartbeatRequest.newBuilder()
                .setServerId(server.value())
                .setBootId(1)
                .setSequence(1);
        for (ManagedShard shard : log.state().shards().values()) {
            List<ServerId> voters = shard.record().voters();
            if (voters.contains(server)) {
                ReplicaReport.Builder report = ReplicaReport.newBuilder()
                        .setShard(shard.record().id().value())
                        .setGroupId(IdMessages.toBytes(shard.record().group()))
                        .setLedgerState(LedgerState.LEDGER_STATE_MEMBER)
                        .setLifeCycle("RUNNING")
                        .setTerm(1)
                        .setLeaderReady(voters.get(0).equals(server)
                                && !shard.record().id().equals(ill))
                        .setConfigurationCommitted(true);
                voters.forEach(voter -> report.addVoters(voter.value()));
                heartbeat.addReplicas(report);
            }
        }
        return heartbeat.build();
    }
}

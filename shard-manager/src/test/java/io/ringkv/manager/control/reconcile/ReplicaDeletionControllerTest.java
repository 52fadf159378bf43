package io.ringkv.manager.control.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.health.ShardObserver;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.operation.UndoGoal;
import io.ringkv.manager.operation.VoterConfiguration;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.ConfirmDeletion;
import io.ringkv.manager.state.command.OrderDeletion;
import io.ringkv.manager.state.command.RecoverShard;
import io.ringkv.manager.state.command.SetReplicationFactor;
import io.ringkv.manager.state.command.operation.UndoOperation;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ReplicaDeletionControllerTest {
    private final Clusters.Log log = new Clusters.Log();
    private final HeartbeatCache heartbeats = new HeartbeatCache();
    private long sequence;
    private boolean isHeard = true;

    /**
     * Guards against: others have taken its place and are lost now; it comes back with all the data, and is told to
     * delete it.
     */
    @Test
    void deletesNothingWhileTheShardHasNoLeader() {
        log.placed(Clusters.bootstrapRecord(4, 1, 3));
        ManagedShard shard = log.state().shards().values().iterator().next();
        ServerId stranger = log.state().servers().keySet().stream()
                .filter(server -> !shard.record().voters().contains(server))
                .findFirst()
                .orElseThrow();
        VoterConfiguration voters = new VoterConfiguration(shard.record().voters(), 1, 30);
        apply(new OrderDeletion(shard.record().id(), stranger, voters, 1, false));
        PendingDeletion ordered = log.state().operations().deletions().get(0);
        ReplicaDeletionController handler = new ReplicaDeletionController(
                heartbeats,
                new ShardObserver(heartbeats, server -> isHeard, (voter, of) -> true),
                log.state(),
                (subject, command) -> {});

        assertThat(handler.instructionsFor(ordered.server(), 9)).isEmpty();

        leads(shard);
        assertThat(handler.instructionsFor(ordered.server(), 9)).singleElement().matches(Instruction::hasClean);

        isHeard = false;
        assertThat(handler.instructionsFor(ordered.server(), 9)).isEmpty();
    }

    /**
     * Guards against: a server is back after a minute, its replica as good as those of the others, and is told to
     * delete it while the one that takes its place is still being copied.
     */
    @Test
    void deletesNothingWhileAnotherReplicaIsBeingMade() {
        log.placed(Clusters.bootstrapRecord(5, 1, 3));
        ManagedShard shard = log.state().shards().values().iterator().next();
        List<ServerId> strangers = log.state().servers().keySet().stream()
                .filter(server -> !shard.record().voters().contains(server))
                .toList();
        VoterConfiguration voters = new VoterConfiguration(shard.record().voters(), 1, 30);
        apply(new OrderDeletion(shard.record().id(), strangers.get(0), voters, 1, false));
        apply(new SetReplicationFactor(4));
        apply(Clusters.start(
                OperationKind.ADD_REPLICA, 1, 0, (int) strangers.get(1).value()));
        ReplicaDeletionController handler = new ReplicaDeletionController(
                heartbeats,
                new ShardObserver(heartbeats, server -> true, (voter, of) -> true),
                log.state(),
                (subject, command) -> {});
        leads(shard);

        assertThat(handler.instructionsFor(strangers.get(0), 9)).isEmpty();

        Operation running =
                log.state().operations().running().values().iterator().next();
        apply(new UndoOperation(running.number(), running.changes(), UndoGoal.RETRY, "slow", 0));
        handler.update(log.state());
        assertThat(handler.instructionsFor(strangers.get(0), 9))
                .as("it is tried again")
                .isEmpty();
    }

    /** Guards against: a recovery restarted from another survivor, and the first one keeps its replica indefinitely. */
    @ParameterizedTest
    @EnumSource(names = {"LEDGER_STATE_MEMBER", "LEDGER_STATE_LOST"})
    void hasWhatIsLeftOfAFormerIncarnationDeleted(LedgerState left) {
        log.placed(Clusters.bootstrapRecord(4, 1, 3));
        ManagedShard first = log.state().shards().values().iterator().next();
        ServerId survivor = first.record().voters().get(0);
        ServerId holder = first.record().voters().get(1);
        GroupId former = first.record().group();
        apply(new RecoverShard(first.record().id(), survivor, former, new GroupId(new UUID(7, 7)), ""));
        PendingDeletion ordered = Objects.requireNonNull(
                log.state().operations().deletion(first.record().id(), holder));
        apply(new ConfirmDeletion(first.record().id(), holder, ordered.epoch()));
        List<ClusterCommand> proposed = new ArrayList<>();
        ReplicaDeletionController handler = new ReplicaDeletionController(
                heartbeats,
                new ShardObserver(heartbeats, server -> true, (voter, of) -> true),
                log.state(),
                (subject, command) -> proposed.add(command));
        leads(log.state().shards().values().iterator().next());

        handler.reported(
                holder,
                HeartbeatRequest.newBuilder()
                        .addReplicas(ReplicaReport.newBuilder()
                                .setShard(1)
                                .setGroupId(IdMessages.toBytes(former))
                                .setLedgerState(left)
                                .setLedgerReplicaEpoch(3))
                        .build());

        assertThat(proposed).hasSize(1);
        apply(proposed.get(0));
        assertThat(log.state().operations().deletion(first.record().id(), holder))
                .isNotNull()
                .extracting(PendingDeletion::group)
                .isEqualTo(former);
    }

    private void apply(ClusterCommand command) {
        assertThat(log.apply(command).refusal()).isNull();
    }

    private void leads(ManagedShard shard) {
        ServerId leader = shard.record().voters().get(0);
        ReplicaReport.Builder report = ReplicaReport.newBuilder()
                .setShard(1)
                .setGroupId(IdMessages.toBytes(shard.record().group()))
                .setLifeCycle("RUNNING")
                .setLeaderReady(true)
                .setConfigurationCommitted(true)
                .setTerm(1);
        shard.record().voters().forEach(voter -> report.addVoters(voter.value()));
        HeartbeatCache.Reception unused = heartbeats.receive(
                leader,
                HeartbeatRequest.newBuilder()
                        .setServerId(leader.value())
                        .setBootId(1)
                        .setSequence(++sequence)
                        .addReplicas(report)
                        .build());
    }
}

package io.ringkv.manager.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ReplicaRole;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.log.SnapshotCodec;
import io.ringkv.manager.log.StateSnapshot;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.operation.VoterConfiguration;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.ClusterMachine;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.operation.AdvanceOperation;
import io.ringkv.manager.state.message.SplitMessages;
import io.ringkv.rpc.LedgerReplica;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ServerLedger;
import io.ringkv.rpc.SplitReport;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The invariants of the package, for what servers and a survivor may know. */
final class GroupPlannerTest {
    private static final long FLOOR = 1_000_000_000L;
    private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 1));
    private static final ShardId SHARD = new ShardId(1);
    private static final GroupId GROUP = new GroupId(new UUID(2, 1));
    private static final GroupId NEXT_GROUP = new GroupId(new UUID(2, 2));
    private static final ManagerRecord MANAGER = manager(9);
    private static final int SERVERS = 4;

    private final SortedMap<ServerId, ServerLedger> ledgers = new TreeMap<>();
    private @Nullable ShardMap map = map(GROUP, 1, 1, 1, 2, 3);
    private ClusterState survivor = ClusterState.EMPTY;

    GroupPlannerTest() {
        IntStream.rangeClosed(1, SERVERS).forEach(this::holds);
    }

    @Test
    void startsAllCountersAboveTheOldGroupsAndDismissesItsMembers() {
        healthy(1, 2, 3);
        GroupPlan plan = plan();
        ClusterState state = plan.state();

        assertThat(plan.blockers()).isEmpty();
        assertThat(List.of(
                        state.ringEpoch(),
                        state.operations().started(),
                        record(plan).replicaEpoch()))
                .containsOnly(FLOOR);
        assertThat(state.managers().members()).containsExactly(MANAGER);
        assertThat(state.managers().wanted()).isEqualTo(3);
        assertThat(state.managers().isGone(manager(2).id(), 17)).isTrue();
        assertThat(state.operations().running()).isEmpty();
        assertThat(state.operations().deletions()).isEmpty();
        StateSnapshot snapshot = new StateSnapshot(FLOOR, 1, state);
        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(snapshot))).isEqualTo(snapshot);
    }

    @Test
    void jumpsPastAnEarlierRecoveryThatOnlyFencedOneServer() {
        healthy(1, 2, 3);
        ledgers.computeIfPresent(
                id(4), (id, ledger) -> ledger.toBuilder().setManagerTerm(FLOOR).build());

        assertThat(plan().floor()).isEqualTo(2 * FLOOR);
    }

    @Test
    void takesTheVotersFromTheLeaderAndOnlySettingsFromASurvivorThatIsBehind() {
        healthy(1, 2, 3);
        ClusterState old = plan().state();
        survivor = old.withOperations(old.operations().withPaused(true));
        holds(1, member(1, 2, 3));
        healthy(2, 3, 4);

        GroupPlan plan = plan();

        assertThat(record(plan).voters()).containsExactly(id(2), id(3), id(4));
        assertThat(plan.state().operations().paused()).isTrue();
        assertThat(plan.state().operations().deletions()).isEmpty();
        assertThat(plan.floor()).isEqualTo(2 * FLOOR);
    }

    @Test
    void acceptsEitherOutcomeOfAnInterruptedAddition() {
        healthy(1, 2, 3);
        holds(4, member().setLedgerState(LedgerState.LEDGER_STATE_PREPARED));
        ClusterState state = plan().state();

        ClusterState added = settle(state, 1, 2, 3, 4);
        assertThat(added.requireShard(SHARD).record().voters()).contains(id(4));
        assertThat(added.requireShard(SHARD).record().replicaEpoch()).isGreaterThan(FLOOR);
        assertThat(added.operations().deletions()).isEmpty();
        assertThat(settle(state, 1, 2, 3).operations().deletions())
                .extracting(PendingDeletion::server)
                .containsExactly(id(4));
    }

    @Test
    void acceptsEitherOutcomeOfARemovalThatNoLeaderHasCommitted() {
        holds(1, member(1, 2).setConfigurationIndex(20).setConfigurationCommitted(false));
        holds(2, member(1, 2, 3));
        holds(3, member(1, 2, 3));
        ClusterState state = plan().state();

        assertThat(state.possibleVoters(state.requireShard(SHARD))).containsExactly(id(1), id(2), id(3));
        assertThat(settle(state, 1, 2, 3).operations().deletions()).isEmpty();
        assertThat(settle(state, 1, 2, 3).requireShard(SHARD).record().voters()).hasSize(3);
        assertThat(settle(state, 1, 2).requireShard(SHARD).record().voters()).hasSize(2);
    }

    @Test
    void believesTheMapWhenTheOnlyReplicaThatAnswersIsBehindIt() {
        map = map(GROUP, 1, 7, 2, 3, 4);
        holds(1, member(1, 2, 3));
        IntStream.of(2, 3, 4).forEach(server -> ledgers.remove(id(server)));

        assertThat(record(plan("s2", "s3", "s4")).voters()).containsExactly(id(2), id(3), id(4));
    }

    @Test
    void neverCreatesAShardWhoseVotersDoNotAllAnswer() {
        ledgers.remove(id(3));
        GroupPlan plan = plan("s3");

        assertThat(plan.blockers()).isEmpty();
        assertThat(record(plan).group()).isEqualTo(GROUP);
        assertThat(plan.state().requireShard(SHARD).isAsFirstPlaced()).isFalse();
        assertThat(plan.shardNotes().get(SHARD)).contains("no replica answers");
    }

    @Test
    void completesAnInitialPlacementOnlyIfTheShardWasNeverFenced() {
        holds(1, member(1, 2, 3));
        assertThat(plan().state().requireShard(SHARD).isAsFirstPlaced()).isTrue();

        holds(1, member(1, 2, 3).setReplicaEpoch(2));
        assertThat(plan().state().requireShard(SHARD).isAsFirstPlaced()).isFalse();
    }

    @Test
    void followsAForcedRecoveryThatTheMapDoesNotShow() {
        holds(1, member(1, 2, 3));
        holds(
                2,
                member(2)
                        .setIncarnation(2)
                        .setGroupId(IdMessages.toBytes(NEXT_GROUP))
                        .setLeaderReady(true));
        ManagedShard shard = plan().state().requireShard(SHARD);

        assertThat(shard.record().group()).isEqualTo(NEXT_GROUP);
        assertThat(shard.record().voters()).containsExactly(id(2));
        assertThat(shard.formerGroup()).isEqualTo(GROUP);
    }

    @Test
    void continuesAForcedRecoveryThatOnlyTheMapShows() {
        map = map(NEXT_GROUP, 2, 5, 2);
        holds(2, member(1, 2, 3));
        ManagedShard shard = plan().state().requireShard(SHARD);

        assertThat(shard.record().group()).isEqualTo(NEXT_GROUP);
        assertThat(shard.formerGroup()).isEqualTo(GROUP);
        assertThat(shard.isAsFirstPlaced()).isFalse();
    }

    @Test
    void needsNoShardMapIfAllVotersAnswer() {
        map = null;
        healthy(1, 2, 3);
        holds(2, member(1, 2, 3).setLevel(2));
        GroupPlan plan = plan();

        assertThat(plan.blockers()).isEmpty();
        assertThat(plan.state().shardMap().isComplete()).isTrue();
        assertThat(plan.state().replicationFactor()).isEqualTo(3);
        assertThat(plan.state().level()).isEqualTo(2);

        ledgers.remove(id(3));
        assertThat(plan().blockers()).singleElement().asString().contains("is in no shard map");
    }

    @Test
    void refusesAClusterAboveTheLevelOfThisRelease() {
        healthy(1, 2, 3);
        holds(2, member(1, 2, 3).setLevel(FeatureLevel.HIGHEST + 1));

        assertThatThrownBy(this::plan).hasMessageContaining("this release supports only");
    }

    @Test
    void refusesAStateWithoutShardsBecauseItWouldBePlacedAnew() {
        map = null;
        assertThat(plan().blockers()).singleElement().asString().contains("do not cover the ring");
    }

    @Test
    void refusesUntilSilentServersAreNamed() {
        healthy(1, 2, 3);
        ledgers.remove(id(3));

        assertThat(plan().blockers()).singleElement().asString().contains("--without s3");
        assertThat(plan("s3", "s7").blockers()).singleElement().asString().contains("s7");
        assertThat(plan(id(3).toString()).blockers()).isEmpty();
    }

    @Test
    void refusesWhileAReplicaOfALeaderlessShardIsOpening() {
        holds(1, member().setLifeCycle("OPENING"));
        assertThat(plan().blockers()).singleElement().asString().contains("still opening");
    }

    @Test
    void publishesASplitThatTheMapDoesNotShowAndLetsItsChildBeCreated() {
        healthy(1, 2, 3);
        Split split = new Split(new Token(7), new ShardId(2), NEXT_GROUP);
        holds(
                2,
                member(1, 2, 3)
                        .setRangeEpoch(2)
                        .setSplit(SplitReport.newBuilder().setRequest(SplitMessages.toMessage(split))));

        GroupPlan plan = plan();

        assertThat(plan.blockers()).isEmpty();
        assertThat(plan.state().shardMap().isComplete()).isTrue();
        ShardRecord child = plan.state().requireShard(split.child()).record();
        assertThat(child)
                .isEqualTo(split.lowerHalf(
                        Objects.requireNonNull(Objects.requireNonNull(map).shard(SHARD))));
        assertThat(Split.isChild(child, record(plan))).isTrue();
    }

    private GroupPlan plan(String... without) {
        GroupPlanner planner =
                new GroupPlanner(new Survey(CLUSTER, map, ledgers, Map.of(), null), new SurvivorLog(survivor, null));
        return planner.plan(MANAGER, new GroupId(new UUID(3, 1)), planner.floor(), List.of(without));
    }

    /** Completes the fence, and then reports these voters as committed. */
    private static ClusterState settle(ClusterState state, int... voters) {
        VoterConfiguration facts = new VoterConfiguration(
                IntStream.of(voters).mapToObj(GroupPlannerTest::id).toList(), 5, 30);
        return advance(advance(state, null), facts);
    }

    private static ClusterState advance(ClusterState state, @Nullable VoterConfiguration facts) {
        Operation operation = Objects.requireNonNull(state.operations().of(SHARD));
        AdvanceOperation command = new AdvanceOperation(operation.number(), operation.changes(), facts);
        Applied applied = ClusterMachine.apply(
                state, new LoggedCommand(state.level(), 0, MANAGER.id(), FLOOR, 0, command), FLOOR, 2);
        assertThat(applied.refusal()).isNull();
        return applied.state();
    }

    /** The first voter leads. */
    private void healthy(int... voters) {
        for (int voter : voters) {
            holds(voter, member(voters).setConfigurationTerm(3).setTerm(3).setLeaderReady(voter == voters[0]));
        }
    }

    private void holds(int server, ReplicaReport.Builder... reports) {
        ServerLedger.Builder ledger = ServerLedger.newBuilder()
                .setServer(ShardMapMessages.toMessage(server(server)))
                .setLevelHighest(2)
                .setManagerTerm(4);
        for (ReplicaReport.Builder report : reports) {
            ledger.addReplicas(LedgerReplica.newBuilder()
                    .setReport(report)
                    .setRange(ShardMapMessages.toMessage(TokenRange.fullCircle()))
                    .setRangeEpoch(1)
                    .setLevel(1));
        }
        ledgers.put(id(server), ledger.build());
    }

    private static ReplicaReport.Builder member(int... voters) {
        return ReplicaReport.newBuilder()
                .setShard(1)
                .setGroupId(IdMessages.toBytes(GROUP))
                .setIncarnation(1)
                .setLedgerState(LedgerState.LEDGER_STATE_MEMBER)
                .setLifeCycle("RUNNING")
                .setTerm(2)
                .setConfigurationTerm(2)
                .setConfigurationIndex(10)
                .setConfigurationCommitted(true)
                .addAllVoters(
                        IntStream.of(voters).mapToObj(voter -> (long) voter).toList());
    }

    private static ShardMap map(GroupId group, int incarnation, long replicaEpoch, int... voters) {
        List<ReplicaRecord> replicas = IntStream.of(voters)
                .mapToObj(voter -> new ReplicaRecord(id(voter), ReplicaRole.VOTER))
                .toList();
        return new ShardMap(
                CLUSTER,
                12,
                3,
                List.of(new ShardRecord(
                        SHARD, group, incarnation, TokenRange.fullCircle(), 1, replicaEpoch, replicas, null)),
                IntStream.rangeClosed(1, SERVERS)
                        .mapToObj(GroupPlannerTest::server)
                        .toList(),
                List.of(manager(1), manager(2), manager(3)),
                FeatureLevel.LOWEST);
    }

    private static ShardRecord record(GroupPlan plan) {
        return plan.state().requireShard(SHARD).record();
    }

    private static ServerId id(int server) {
        return new ServerId(server);
    }

    private static ServerRecord server(int number) {
        String host = "s" + number;
        return new ServerRecord(id(number), host, host + ":1", host + ":2", host + ":3", "", "", ServerState.ACTIVE);
    }

    private static ManagerRecord manager(int number) {
        String host = "m" + number;
        return new ManagerRecord(new ManagerId(number), host, host + ":1", host + ":2", host + ":3");
    }
}

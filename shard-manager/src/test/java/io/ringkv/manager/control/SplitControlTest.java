package io.ringkv.manager.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.manager.control.admin.AdminHandler;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.OperationStep;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.command.SettleLeaders;
import io.ringkv.manager.state.command.operation.StartOperation;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.manager.state.message.SplitMessages;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ExplainQuestion;
import io.ringkv.rpc.FollowerReport;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.RecoverShard;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.SetAutoSplit;
import io.ringkv.rpc.ShardHistory;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.StartSplit;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What the leading manager makes of scripted reports about sizes, load and handovers. Three servers, two shards. */
class SplitControlTest extends LeadingManager {
    private static final long MIB = 1 << 20;

    private final AdminHandler admin = new AdminHandler(
            log, (command, term, epoch) -> log.propose(new LoggedCommand(2, 1, SELF, term, epoch, command)));

    @Test
    void letsTheClientRepeatASplitThatMeetsALeadershipTransfer() {
        start(false);
        OperationOrder transfer = new OperationOrder(
                OperationKind.TRANSFER_LEADER, new ShardId(1), null, id(2), "test", Requester.POLICY);
        var unused = log.propose(new LoggedCommand(2, 1, SELF, controller.term(), 0, new StartOperation(transfer)));

        assertThatThrownBy(() -> split(1, false))
                .hasMessageContaining("TRANSFER_LEADER")
                .rootCause()
                .isInstanceOfSatisfying(
                        RingKvException.class,
                        refusal -> assertThat(refusal.family()).isEqualTo(ErrorFamily.UNAVAILABLE));
    }

    @Test
    void doesNotSplitAShardForItsHistoryOrThatOfItsKeyspaces() {
        start(false);
        set(SetAutoSplit.newBuilder().setSize("256MiB").setOn(true));
        KeyspaceRecord busy = KeyspaceRecord.newBuilder()
                .setDataBytes(MIB)
                .setStoredBytes(300 * MIB)
                .build();
        edit(
                2,
                report -> report.setDataBytes(1_500 * MIB)
                        .setHistory(ShardHistory.newBuilder().setBytes(800 * MIB))
                        .clearKeyspaces()
                        .addKeyspaces(busy)
                        .addKeyspaces(busy));
        pass(20);
        assertThat(log.state().operations().split()).isNull();

        edit(
                2,
                report -> report.setHistory(ShardHistory.newBuilder().setBytes(600 * MIB))
                        .setDataBytes(900 * MIB)
                        .clearKeyspaces());
        pass(4);
        assertThat(order().reason()).startsWith("split-large: the shard holds 300 MiB");
    }

    @Test
    void doesNotSplitAShardForTheSizeOfOneKeyspace() {
        start(false);
        set(SetAutoSplit.newBuilder().setSize("256MiB").setOn(true));
        KeyspaceRecord large = KeyspaceRecord.newBuilder()
                .setDataBytes(300 * MIB)
                .setStoredBytes(300 * MIB)
                .build();
        edit(2, report -> report.setDataBytes(310 * MIB).clearKeyspaces().addKeyspaces(large));
        pass(20);
        assertThat(log.state().operations().split()).isNull();

        edit(
                2,
                report -> report.setDataBytes(610 * MIB)
                        .clearKeyspaces()
                        .addKeyspaces(large)
                        .addKeyspaces(large));
        pass(4);
        assertThat(order().reason()).startsWith("split-large");
    }

    @Test
    void splitsALargeShardOnlyAfterAutomaticSplittingIsTurnedOn() {
        start(false);
        edit(2, report -> report.setDataBytes(300 * MIB));
        pass(20);
        assertThat(log.state().operations().split()).isNull();

        set(SetAutoSplit.newBuilder().setSize("512MiB").setOn(true));
        pass(20);
        assertThat(log.state().operations().split()).isNull();

        set(SetAutoSplit.newBuilder().setSize("256MiB"));
        pass(4);
        assertThat(order().reason()).startsWith("split-large");
        assertThat(status().getSplitDue()).startsWith("shard 2, split-large");
        assertThat(order().shard()).isEqualTo(new ShardId(2));
        assertThatThrownBy(() -> set(SetAutoSplit.newBuilder().setSize("1KiB"))).hasMessageContaining("1MiB to 1TiB");
    }

    @Test
    void serversWithFourReplicasKeepLargeShardsUntilASizeIsSet() {
        start(true, 4);
        edit(2, report -> report.setDataBytes(3_000 * MIB));
        set(SetAutoSplit.newBuilder().setOn(false));
        set(SetAutoSplit.newBuilder().setOn(true));
        pass(20);
        assertThat(log.state().operations().split()).isNull();
        assertThat(status().getSplitBytes()).isEqualTo(16_384 * MIB);

        set(SetAutoSplit.newBuilder().setSize("2GiB"));
        pass(4);

        assertThat(order().reason()).contains("more than 2048 MiB");
        fence();
        assertThat(instruction(Instruction::hasCopyHalf).getCopyHalf().getRequired())
                .isFalse();
    }

    @Test
    void aBusyShardIsSplitWhateverTheSplitSize() {
        start(true, 4);

        load(5, 180);

        assertThat(order().reason()).startsWith("split-busy");
    }

    @Test
    void aLargeShardIsSplitOnlyWithAnEarlyCopyAndNotAgainAtOnce() {
        start(true);
        edit(1, report -> report.setDataBytes(12_000 * MIB));
        pass(4);
        long epoch = fence().epoch();
        assertThat(instruction(Instruction::hasCopyHalf).getCopyHalf().getRequired())
                .isTrue();

        edit(1, report -> report.setCopiedEpoch(epoch).setCopyFailure("too many changes"));
        pass(2);
        long undone = running().epoch();
        edit(
                1,
                report -> report.setReplicaEpoch(undone)
                        .setConfigurationCommitted(true)
                        .setConfigurationTerm(1)
                        .setConfigurationIndex(1)
                        .clearFollowers()
                        .addFollowers(FollowerReport.newBuilder()
                                .setServerId(id(2).value())
                                .setMatchIndex(9))
                        .addFollowers(FollowerReport.newBuilder()
                                .setServerId(id(3).value())
                                .setMatchIndex(9)));
        pass(200);

        assertThat(log.state().operations().split()).isNull();
        assertThat(controller.notices()).anyMatch(notice -> notice.contains("its last split was given up"));
    }

    @Test
    void namesTheLimitThatPreventsASplit() {
        start(true);
        set(SetAutoSplit.newBuilder().setSize("256MiB"));
        server(3).allowsReplicas(2);
        edit(1, report -> report.setDataBytes(2_000 * MIB));
        pass(20);
        assertThat(controller.notices())
                .anyMatch(notice -> notice.contains("s3 holds 2 replicas, and its memory budget allows 2"));
        assertThat(status().getSplitDue())
                .as("wait --for balanced does not wait for an operator")
                .isEmpty();

        server(3).allowsReplicas(3);
        pass(4);
        assertThat(controller.notices()).anyMatch(notice -> notice.contains("ringkv shard split 1 --force"));
        assertThatThrownBy(() -> split(1, false)).hasMessageContaining("more than 1024 MiB");

        edit(1, report -> report.setSessionBytes(16 * MIB));
        pass(1);
        assertThatThrownBy(() -> split(1, true)).hasMessageContaining("session table");

        edit(1, report -> report.setSessionBytes(0).setRestoring(true));
        pass(1);
        assertThatThrownBy(() -> split(1, true)).hasMessageContaining("being restored");
        assertThat(status().getShards(0).getRestoring()).isTrue();

        edit(1, report -> report.setRestoring(false));
        pass(1);
        assertThat(status().getShards(0).getRestoring()).isFalse();
        HeartbeatCache.Reception unused = controller.heartbeat(
                id(2),
                server(2).heartbeat(++server(2).sequence, 1).toBuilder()
                        .setDiskTotalBytes(9_000 * MIB)
                        .setDiskFreeBytes(3_000 * MIB)
                        .build());
        assertThatThrownBy(() -> split(1, true)).hasMessageContaining("needs 4000 MiB");

        pass(1);
        assertThat(split(1, true).getChildShard()).isEqualTo(3);
        assertThat(split(1, true).getChanged()).isFalse();
    }

    @Test
    void splitsABusyShardAtTheMedianButNamesAHotTag() {
        start(true);
        load(90, 100);
        assertThat(status().getShards(0).getHotSpot()).as("not yet for long").isEmpty();

        load(90, 80);
        assertThat(status().getShards(0).getHotSpot()).contains("90% of them for the hash tag {cart}");
        assertThat(log.state().operations().split()).isNull();

        load(5, 24);
        assertThat(status().getShards(0).getHotSpot()).isEmpty();
        assertThat(order().reason()).startsWith("split-busy");
        assertThat(Objects.requireNonNull(order().split()).token()).isEqualTo(new Token(77));
    }

    @Test
    void countsTheChildsHalfOnceAndStopsSplittingAHashTag() {
        start(true);
        set(SetAutoSplit.newBuilder().setSize("256MiB"));
        edit(1, report -> report.setKeys(100).setDataBytes(400 * MIB));
        applySplit(7);
        createChild(report -> report.setKeys(30).setDataBytes(10 * MIB));
        pass(2);
        assertThat(status().getShardsList()).extracting(ShardStatus::getKeys).containsExactly(70L, 0L, 30L);
        assertThat(status().getServers(0).getKeys()).isEqualTo(100);
        assertThat(server(1).beat()).anyMatch(Instruction::hasEndSplit);

        edit(1, report -> report.setKeys(80).getSplitBuilder().setPurging(true));
        pass(1);
        assertThat(status().getShards(0).getKeys()).isEqualTo(70);

        edit(1, report -> report.clearSplit().setDataBytes(390 * MIB));
        pass(20);
        assertThat(log.state().operations().split()).isNull();
        assertThat(controller.notices()).anyMatch(notice -> notice.contains("is not split again"));
    }

    @Test
    void repairsNothingOfAnUnbornChildAndExplainsItByTheSplit() {
        start(false);
        long operation = split(1, false).getOperation();
        applySplit(Objects.requireNonNull(order().split()), operation);

        pass(200);

        assertThat(log.state().operations().running()).containsOnlyKeys(operation);
        assertThat(controller.notices()).isEmpty();
        Question question = Question.newBuilder()
                .setExplain(ExplainQuestion.newBuilder().setShard(3))
                .build();
        Answer answer =
                admin.ask(question, controller).toCompletableFuture().join().get();
        assertThat(answer.getExplain().getFactsList())
                .noneMatch(fact -> fact.getName().equals("wrong"))
                .anyMatch(fact -> fact.getText().contains("(SPLIT, shard 1) is at CREATE_CHILD"));
    }

    @Test
    void undoesASplitWhoseCopyCannotBeWritten() {
        long epoch = fenceForSplit().epoch();

        edit(1, report -> report.setCopiedEpoch(epoch).setCopyFailure("DISK_FULL"));

        assertThat(server(1).beat()).noneMatch(Instruction::hasSplit);
        pass(1);
        assertThat(running().step()).isEqualTo(OperationStep.UNDO_FENCE);
        assertThat(running().toString()).contains("Server s1 could not copy the lower half: DISK_FULL");
    }

    @Test
    void keepsALongCopyThroughAnElection() {
        fenceForSplit();
        edit(1, report -> report.setDataBytes(1_000 * MIB));
        pass(400);

        ReplicaReport leading = Objects.requireNonNull(server(1).replicas.get(1));
        server(1).replicas.put(1, Objects.requireNonNull(server(2).replicas.get(1)));
        pass(2);
        server(1).replicas.put(1, leading);
        pass(1);

        assertThat(running().step()).isEqualTo(OperationStep.SPLIT);
        assertThat(running().attempt()).isEqualTo(1);
    }

    private Operation fenceForSplit() {
        start(false);
        split(1, false);
        return fence();
    }

    private Operation fence() {
        Operation operation = running();
        edit(
                operation.order().shard().value(),
                report -> report.setReplicaEpoch(operation.epoch())
                        .setFenceOperation(operation.number())
                        .clearVoters()
                        .addAllVoters(List.of(id(1).value(), id(2).value(), id(3).value())));
        pass(2);
        assertThat(running().step()).isEqualTo(OperationStep.SPLIT);
        return operation;
    }

    private Operation running() {
        return Objects.requireNonNull(log.state().operations().split());
    }

    @Test
    void createsNoFirstReplicaFromAHandoverThatARecoveryMade() {
        start(false);
        applySplit(0);

        assertThat(server(1).beat()).noneMatch(Instruction::hasCreateChild);
    }

    @Test
    void recoversAnUnbornChildFromTheHandoverAndItsParentWithTheSplit() {
        start(false);
        applySplit(7);
        Instruction first = instruction(Instruction::hasCreateChild);
        assertThat(first.getReplicaEpoch()).isEqualTo(2);
        assertThat(first.getCreateChild().getVotersCount()).isEqualTo(3);
        assertThatThrownBy(() -> recover(3)).hasMessageContaining("not known to have lost its majority");

        for (int lost : List.of(2, 3)) {
            servers.remove(lost);
            var unused = log.propose(new LoggedCommand(
                    2, 1, SELF, controller.term(), 0, new MarkServer(id(lost), ServerState.ACTIVE, ServerState.DOWN)));
        }
        leadAgain(5);
        pass(8);
        recover(3);

        Instruction again = instruction(Instruction::hasCreateChild);
        assertThat(again.getIncarnation()).isEqualTo(2);
        assertThat(again.getGroupId()).isNotEqualTo(first.getGroupId());
        assertThat(again.getCreateChild().getVotersCount()).isEqualTo(1);

        recover(1);

        assertThat(instruction(Instruction::hasRecover).getRecover().getSplit().getChildShard())
                .isEqualTo(3);
    }

    /**
     * Reports three keyspaces on shard 1, in the order of their tokens, of which the one at this position has this
     * size.
     */
    private List<Token> reportKeyspaces(int position, long bytes) {
        List<String> names = IntStream.range(0, 99)
                .mapToObj(number -> "k" + number)
                .filter(name -> shard(1).record().range().contains(KeyspaceMessages.tokenOf(name)))
                .limit(3)
                .sorted(Comparator.comparing(
                        name -> KeyspaceMessages.tokenOf(name).bits()
                                - shard(1).record().range().startExclusive().bits(),
                        Long::compareUnsigned))
                .toList();
        edit(1, report -> {
            report.clearKeyspaces();
            names.forEach(name -> report.addKeyspacesBuilder()
                    .setName(name)
                    .setState(KeyspaceRecord.State.OPEN)
                    .setDataBytes(name.equals(names.get(position)) ? bytes : 1)
                    .setStoredBytes(name.equals(names.get(position)) ? bytes + 500 * MIB : 1));
        });
        return names.stream().map(KeyspaceMessages::tokenOf).toList();
    }

    @Test
    void splitsOffTheKeyspacesBelowALargeOne() {
        start(true);
        reportKeyspaces(1, 200 * MIB);
        pass(20);
        assertThat(log.state().operations().split()).isNull();

        Token large = reportKeyspaces(1, 300 * MIB).get(1);
        pass(4);

        assertThat(order().reason()).startsWith("split-keyspace");
        assertThat(Objects.requireNonNull(order().split()).token()).isEqualTo(new Token(large.bits() - 1));
    }

    @Test
    void splitsOffABusyKeyspaceThatHasOthersOnlyAboveIt() {
        start(true);
        Token busy = reportKeyspaces(0, 1).get(0);

        for (int tick = 0; tick < 180 && log.state().operations().split() == null; tick++) {
            edit(
                    1,
                    report -> report.getLoadBuilder()
                            .setRequests(report.getLoad().getRequests() + 1_000)
                            .setMedianToken(busy.bits())
                            .setHotPercent(90));
            pass(1);
        }

        assertThat(order().reason()).startsWith("split-keyspace").contains("90% of 2000 requests/s");
        assertThat(Objects.requireNonNull(order().split()).token()).isEqualTo(busy);
    }

    private void start(boolean autoSplit) {
        start(autoSplit, 2);
    }

    private void start(boolean autoSplit, int shards) {
        BootstrapRecord record = Clusters.bootstrapRecord(3, shards, 3);
        lead(new BootstrapRecord(
                record.cluster(),
                record.managerGroup(),
                record.managers(),
                record.settings().withAutoSplit(autoSplit)));
        join(1, 2, 3);
        pass(4);
        for (int shard = 1; shard <= shards; shard++) {
            edit(
                    shard,
                    report -> report.setLedgerState(LedgerState.LEDGER_STATE_MEMBER)
                            .setRangeEpoch(1)
                            .setLastLogIndex(9));
            server((shard - 1) % 3 + 1).leads(shard, 1);
        }
        pass(4);
        var unused = log.propose(new LoggedCommand(
                2,
                1,
                SELF,
                controller.term(),
                0,
                new SettleLeaders(List.copyOf(log.state().shards().keySet()))));
        pass(1);
    }

    private void pass(int ticks) {
        for (int i = 0; i < ticks; i++) {
            beatAll(1);
            tick(1);
        }
    }

    private void edit(int shard, Consumer<ReplicaReport.Builder> change) {
        for (Server server : servers.values()) {
            ReplicaReport.Builder report = Objects.requireNonNull(server.replicas.get(shard)).toBuilder();
            change.accept(report);
            server.replicas.put(shard, report.build());
        }
    }

    /** Shard 1 gets 2000 requests/s. */
    private void load(int hotPercent, int ticks) {
        for (int i = 0; i < ticks; i++) {
            edit(
                    1,
                    report -> report.getLoadBuilder()
                            .setRequests(report.getLoad().getRequests() + 1_000)
                            .setMedianToken(77)
                            .setHotPercent(hotPercent)
                            .setHotKey(ByteString.copyFromUtf8("user{cart}7")));
            pass(1);
        }
    }

    /** Shard 1 applies a split of which the manager has no operation. */
    private void applySplit(long operation) {
        applySplit(
                new Split(Split.middleOf(shard(1).record().range()), new ShardId(3), new GroupId(new UUID(5, 5))),
                operation);
    }

    private void applySplit(Split split, long operation) {
        edit(
                1,
                report -> report.setRangeEpoch(2)
                        .getSplitBuilder()
                        .setRequest(SplitMessages.toMessage(split))
                        .setOperation(operation));
        pass(1);
        assertThat(log.state().childOf(shard(1))).isEqualTo(shard(3));
    }

    private void createChild(Consumer<ReplicaReport.Builder> content) {
        ReplicaReport child = ReplicaReport.newBuilder()
                .setShard(3)
                .setGroupId(IdMessages.toBytes(shard(3).record().group()))
                .setLedgerState(LedgerState.LEDGER_STATE_MEMBER)
                .setLifeCycle("RUNNING")
                .setRangeEpoch(2)
                .build();
        servers.values().forEach(server -> server.replicas.put(3, child));
        edit(3, content);
        server(3).leads(3, 2);
        pass(1);
    }

    private Instruction instruction(Predicate<Instruction> wanted) {
        return server(1).beat().stream().filter(wanted).findFirst().orElseThrow();
    }

    private OperationOrder order() {
        return running().order();
    }

    private ChangeReply split(int shard, boolean force) {
        return change(ChangeRequest.newBuilder()
                .setStartSplit(StartSplit.newBuilder().setShard(shard).setForce(force)));
    }

    private void set(SetAutoSplit.Builder setting) {
        change(ChangeRequest.newBuilder().setSetAutoSplit(setting));
    }

    private void recover(int shard) {
        change(ChangeRequest.newBuilder()
                .setRecoverShard(RecoverShard.newBuilder().setShard(shard).setAcceptLoss(true)));
    }

    private ChangeReply change(ChangeRequest.Builder request) {
        ChangeReply reply =
                admin.change(request.build(), controller).toCompletableFuture().join();
        controller.stateChanged(log.state());
        return reply;
    }
}

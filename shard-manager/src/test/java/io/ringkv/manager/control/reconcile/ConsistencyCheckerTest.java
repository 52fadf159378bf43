package io.ringkv.manager.control.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.DrainServer;
import io.ringkv.manager.state.command.MarkServer;
import io.ringkv.rpc.DigestAt;
import io.ringkv.rpc.Disagreement;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConsistencyCheckerTest {
    private static final DigestAt RIGHT = digest(2_048, "right");
    private static final DigestAt WRONG = digest(2_048, "wrong");

    private final Clusters.Log log = new Clusters.Log();
    private final HeartbeatCache fleet = new HeartbeatCache();
    private final Set<ServerId> away = new HashSet<>();
    private long sequence;
    private long leader;

    @SuppressWarnings("NullAway.Init") // set by place()
    private ManagedShard shard;

    @SuppressWarnings("NullAway.Init") // set by place()
    private ConsistencyChecker desk;

    @BeforeEach
    void place() {
        log.placed(Clusters.founding(3, 1, 3));
        shard = log.state().shards().values().iterator().next();
        desk = new ConsistencyChecker(fleet, log.state(), (voter, of) -> !away.contains(voter));
    }

    @Test
    void tellsTheOneThatDiffersToGiveUpAndNobodyElse() {
        says(1, RIGHT);
        says(2, WRONG);
        assertThat(desk.instructionsFor(Clusters.server(2)))
                .as("one against one")
                .isEmpty();
        says(3, RIGHT);

        List<Instruction> instructions = desk.instructionsFor(Clusters.server(2));

        assertThat(instructions).singleElement().satisfies(instruction -> {
            assertThat(instruction.getGiveUp().getDiverged()).isEqualTo(WRONG);
            assertThat(instruction.getGroupId())
                    .isEqualTo(IdMessages.toBytes(shard.record().group()));
            assertThat(instruction.getReplicaEpoch()).isEqualTo(shard.reservedEpoch());
        });
        assertThat(desk.instructionsFor(Clusters.server(1))).isEmpty();
        assertThat(desk.instructionsFor(Clusters.server(3))).isEmpty();
        assertThat(desk.notices()).singleElement().asString().contains("on s2 differs", "2048", "made anew");
    }

    @Test
    void leavesEverythingAsItIsWhereNoMajorityAgrees() {
        says(1, RIGHT);
        says(2, WRONG);
        says(3, digest(2_048, "another"));

        for (int server = 1; server <= 3; server++) {
            assertThat(desk.instructionsFor(Clusters.server(server))).isEmpty();
        }
        assertThat(desk.notices()).singleElement().asString().contains("no majority agrees");
    }

    @Test
    void tellsOfADisagreementUntilTheReplicasAgreeAgain() {
        says(1, RIGHT);
        says(2, WRONG);
        Disagreement told = Disagreement.newBuilder()
                .setShard(shard.record().id().value())
                .setIndex(2_048)
                .addParties(Disagreement.Party.newBuilder().addServers(1))
                .addParties(Disagreement.Party.newBuilder().addServers(2))
                .build();
        assertThat(desk.disagreements()).containsExactly(told);

        says(1, digest(3_072, "later"));
        assertThat(desk.disagreements()).as("at no common entry any more").containsExactly(told);

        says(2, digest(3_072, "later"));
        assertThat(desk.disagreements()).isEmpty();
        assertThat(desk.notices()).isEmpty();
    }

    @Test
    void aDisagreementEndsWithAReplicaThatIsLost() {
        says(1, RIGHT);
        says(2, WRONG);

        reports(2, ReplicaReport.newBuilder().setLedgerState(LedgerState.LEDGER_STATE_LOST));

        assertThat(desk.disagreements()).isEmpty();
    }

    /** The fear: a copy of a wrong replica makes the majority that decides against the right ones. */
    @Test
    void isContestedWhileNobodyKnowsOrAWrongOneLeads() {
        leader = 2;
        says(1, RIGHT);
        assertThat(desk.isContested(shard)).isFalse();

        says(2, WRONG);
        assertThat(desk.isContested(shard)).as("one against one").isTrue();

        says(3, RIGHT);
        assertThat(desk.isContested(shard)).as("led by the wrong one").isTrue();

        leader = 1;
        says(2, WRONG);
        says(1, RIGHT);
        assertThat(desk.isContested(shard)).as("led by a right one").isFalse();
    }

    @Test
    void whoEmptiesTheServerOfOneThatDiffersHasDecided() {
        log.apply(Clusters.register(4));
        log.apply(new MarkServer(Clusters.server(4), ServerState.JOINING, ServerState.ACTIVE));
        says(1, RIGHT);
        says(2, WRONG);

        assertThat(log.apply(new DrainServer(Clusters.server(2), true)).refusal())
                .isNull();
        desk.update(log.state());

        assertThat(desk.isContested(shard)).isFalse();
    }

    /** What a server said before it fell silent still shows who is right, but it has no vote now. */
    @Test
    void givesUpNothingThatTheOthersCannotDoWithout() {
        says(1, RIGHT);
        says(3, RIGHT);
        says(2, WRONG);
        away.add(Clusters.server(3));

        assertThat(desk.instructionsFor(Clusters.server(2))).isEmpty();

        away.clear();
        assertThat(desk.instructionsFor(Clusters.server(2))).singleElement().matches(Instruction::hasGiveUp);
    }

    @Test
    void takesTheLeadFromOneThatDiffersAndHasToStay() {
        leader = 2;
        says(1, RIGHT);
        says(3, RIGHT);
        says(2, WRONG);
        away.add(Clusters.server(3));

        List<Instruction> instructions = desk.instructionsFor(Clusters.server(2));

        assertThat(instructions).singleElement().matches(Instruction::hasTransferLeader);
        assertThat(instructions.get(0).getTransferLeader().getTarget()).isEqualTo(1);
    }

    @Test
    void forgetsWhatIsOver() {
        says(1, RIGHT);
        says(2, WRONG);
        says(3, RIGHT);

        says(2, RIGHT);

        assertThat(desk.notices()).isEmpty();
        assertThat(desk.instructionsFor(Clusters.server(2))).isEmpty();
    }

    @Test
    void waitsForAnOperationOnTheShardToEnd() {
        says(1, RIGHT);
        says(2, WRONG);
        says(3, RIGHT);
        log.apply(Clusters.start(
                OperationKind.TRANSFER_LEADER, shard.record().id().value(), 0, 3));
        assertThat(log.state().operations().of(shard.record().id())).isNotNull();
        desk.update(log.state());

        assertThat(desk.instructionsFor(Clusters.server(2))).isEmpty();
        assertThat(desk.notices()).hasSize(1);
    }

    private void says(int server, DigestAt mark) {
        reports(server, ReplicaReport.newBuilder().setMarkDigest(mark).setLeaderReady(server == leader));
    }

    private void reports(int server, ReplicaReport.Builder report) {
        sequence++;
        fleet.receive(
                Clusters.server(server),
                HeartbeatRequest.newBuilder()
                        .setBootId(1)
                        .setSequence(sequence)
                        .addReplicas(report.setShard(shard.record().id().value())
                                .setGroupId(IdMessages.toBytes(shard.record().group())))
                        .build());
        desk.reported(shard);
    }

    private static DigestAt digest(long index, String digest) {
        return DigestAt.newBuilder()
                .setIndex(index)
                .setDigest(ByteString.copyFromUtf8(digest))
                .build();
    }
}

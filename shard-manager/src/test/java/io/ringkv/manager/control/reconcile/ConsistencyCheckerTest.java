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
import io.ringkv.manager.state.command.server.DrainServer;
import io.ringkv.manager.state.command.server.MarkServer;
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
    private final HeartbeatCache heartbeats = new HeartbeatCache();
    private final Set<ServerId> away = new HashSet<>();
    private long sequence;
    private long leader;

    @SuppressWarnings("NullAway.Init") // set by place()
    private ManagedShard shard;

    @SuppressWarnings("NullAway.Init") // set by place()
    private ConsistencyChecker handler;

    @BeforeEach
    void place() {
        log.placed(Clusters.bootstrapRecord(3, 1, 3));
        shard = log.state().shards().values().iterator().next();
        handler = new ConsistencyChecker(heartbeats, log.state(), (voter, of) -> !away.contains(voter));
    }

    @Test
    void discardsOnlyTheReplicaThatDiffers() {
        says(1, RIGHT);
        says(2, WRONG);
        assertThat(handler.instructionsFor(Clusters.server(2)))
                .as("one against one")
                .isEmpty();
        says(3, RIGHT);

        List<Instruction> instructions = handler.instructionsFor(Clusters.server(2));

        assertThat(instructions).singleElement().satisfies(instruction -> {
            assertThat(instruction.getGiveUp().getDiverged()).isEqualTo(WRONG);
            assertThat(instruction.getGroupId())
                    .isEqualTo(IdMessages.toBytes(shard.record().group()));
            assertThat(instruction.getReplicaEpoch()).isEqualTo(shard.reservedEpoch());
        });
        assertThat(handler.instructionsFor(Clusters.server(1))).isEmpty();
        assertThat(handler.instructionsFor(Clusters.server(3))).isEmpty();
        assertThat(handler.notices()).singleElement().asString().contains("on s2 differs", "2048", "will be rebuilt");
    }

    @Test
    void leavesEverythingAsItIsWhereNoMajorityAgrees() {
        says(1, RIGHT);
        says(2, WRONG);
        says(3, digest(2_048, "another"));

        for (int server = 1; server <= 3; server++) {
            assertThat(handler.instructionsFor(Clusters.server(server))).isEmpty();
        }
        assertThat(handler.notices()).singleElement().asString().contains("no majority agrees");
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
        assertThat(handler.disagreements()).containsExactly(told);

        says(1, digest(3_072, "later"));
        assertThat(handler.disagreements()).as("at no common entry any more").containsExactly(told);

        says(2, digest(3_072, "later"));
        assertThat(handler.disagreements()).isEmpty();
        assertThat(handler.notices()).isEmpty();
    }

    @Test
    void aDisagreementEndsWithAReplicaThatIsLost() {
        says(1, RIGHT);
        says(2, WRONG);

        reports(2, ReplicaReport.newBuilder().setLedgerState(LedgerState.LEDGER_STATE_LOST));

        assertThat(handler.disagreements()).isEmpty();
    }

    /** Guards against: a copy of a wrong replica makes the majority that decides against the right ones. */
    @Test
    void isContestedWhileUndecidedOrAWrongReplicaLeads() {
        leader = 2;
        says(1, RIGHT);
        assertThat(handler.isContested(shard)).isFalse();

        says(2, WRONG);
        assertThat(handler.isContested(shard)).as("one against one").isTrue();

        says(3, RIGHT);
        assertThat(handler.isContested(shard)).as("led by the wrong one").isTrue();

        leader = 1;
        says(2, WRONG);
        says(1, RIGHT);
        assertThat(handler.isContested(shard)).as("led by a right one").isFalse();
    }

    @Test
    void whoEmptiesTheServerOfOneThatDiffersHasDecided() {
        log.apply(Clusters.register(4));
        log.apply(new MarkServer(Clusters.server(4), ServerState.JOINING, ServerState.ACTIVE));
        says(1, RIGHT);
        says(2, WRONG);

        assertThat(log.apply(new DrainServer(Clusters.server(2), true)).refusal())
                .isNull();
        handler.update(log.state());

        assertThat(handler.isContested(shard)).isFalse();
    }

    /** What a server said before it fell silent still shows who is right, but it has no vote now. */
    @Test
    void givesUpNothingThatTheOthersCannotDoWithout() {
        says(1, RIGHT);
        says(3, RIGHT);
        says(2, WRONG);
        away.add(Clusters.server(3));

        assertThat(handler.instructionsFor(Clusters.server(2))).isEmpty();

        away.clear();
        assertThat(handler.instructionsFor(Clusters.server(2))).singleElement().matches(Instruction::hasGiveUp);
    }

    @Test
    void takesTheLeadFromOneThatDiffersAndHasToStay() {
        leader = 2;
        says(1, RIGHT);
        says(3, RIGHT);
        says(2, WRONG);
        away.add(Clusters.server(3));

        List<Instruction> instructions = handler.instructionsFor(Clusters.server(2));

        assertThat(instructions).singleElement().matches(Instruction::hasTransferLeader);
        assertThat(instructions.get(0).getTransferLeader().getTarget()).isEqualTo(1);
    }

    @Test
    void forgetsWhatIsOver() {
        says(1, RIGHT);
        says(2, WRONG);
        says(3, RIGHT);

        says(2, RIGHT);

        assertThat(handler.notices()).isEmpty();
        assertThat(handler.instructionsFor(Clusters.server(2))).isEmpty();
    }

    @Test
    void waitsForAnOperationOnTheShardToEnd() {
        says(1, RIGHT);
        says(2, WRONG);
        says(3, RIGHT);
        log.apply(Clusters.start(
                OperationKind.TRANSFER_LEADER, shard.record().id().value(), 0, 3));
        assertThat(log.state().operations().of(shard.record().id())).isNotNull();
        handler.update(log.state());

        assertThat(handler.instructionsFor(Clusters.server(2))).isEmpty();
        assertThat(handler.notices()).hasSize(1);
    }

    private void says(int server, DigestAt mark) {
        reports(server, ReplicaReport.newBuilder().setMarkDigest(mark).setLeaderReady(server == leader));
    }

    private void reports(int server, ReplicaReport.Builder report) {
        sequence++;
        heartbeats.receive(
                Clusters.server(server),
                HeartbeatRequest.newBuilder()
                        .setBootId(1)
                        .setSequence(sequence)
                        .addReplicas(report.setShard(shard.record().id().value())
                                .setGroupId(IdMessages.toBytes(shard.record().group())))
                        .build());
        handler.reported(shard);
    }

    private static DigestAt digest(long index, String digest) {
        return DigestAt.newBuilder()
                .setIndex(index)
                .setDigest(ByteString.copyFromUtf8(digest))
                .build();
    }
}

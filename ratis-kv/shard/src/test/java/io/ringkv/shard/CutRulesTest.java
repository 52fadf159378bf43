package io.ringkv.shard;

import static io.ringkv.common.wire.Opcode.CUT;
import static io.ringkv.common.wire.Opcode.HOLD;
import static io.ringkv.common.wire.Opcode.RELEASE;
import static io.ringkv.shard.ShardFixture.put;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.CutResult;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.Timelines;
import io.ringkv.rpc.TxnId;
import io.ringkv.rpc.TxnWrite;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rules of a shard without which a backup could hold a state that the cluster never had. */
final class CutRulesTest {
    private final ShardFixture shard = ShardFixture.created();

    @BeforeEach
    void raiseLevel() {
        shard.control(Opcode.SET_LEVEL, ShardFixture.level(2)).apply();
    }

    @Test
    void aCutWaitsForAPreparedPartAndNoNewOneIsPrepared() {
        long prepareId = prepare(1).revision();
        long hold = send(HOLD, 0).revision();

        assertThat(send(CUT, hold).code()).isEqualTo(ErrorCode.LOCKED);
        assertThat(prepare(2).code()).isEqualTo(ErrorCode.TXN_CONFLICT);

        FinishOp.Builder commit = FinishOp.newBuilder();
        commit.addPartsBuilder().setId(id(1)).setPrepareId(prepareId);
        shard.control(Opcode.COMMIT, commit.build()).apply();

        assertThat(send(CUT, hold).revision())
                .isGreaterThanOrEqualTo(shard.record("key1").modRevision());
    }

    @Test
    void noKeyChangesBetweenCutAndRelease() {
        long session = shard.openSession(1, 0);
        long hold = send(HOLD, 0).revision();
        send(CUT, hold);

        assertThat(shard.in(session, 1, put("key", "value")).applyOne().code()).isEqualTo(ErrorCode.LOCKED);
        assertThat(send(RELEASE, hold).code()).isEqualTo(ErrorCode.OK);
        assertThat(shard.in(session, 1, put("key", "value")).applyOne().code()).isEqualTo(ErrorCode.OK);
    }

    private Timelines cutAndRelease() throws InvalidProtocolBufferException {
        long hold = send(HOLD, 0).revision();
        byte[] body = send(CUT, hold).current();
        send(RELEASE, hold);
        return body == null
                ? Timelines.getDefaultInstance()
                : CutResult.parseFrom(body).getTimelines();
    }

    @Test
    void eachLeaderBeginsATimelineOnceTheShardWasCutAtLevel6() throws InvalidProtocolBufferException {
        assertThat(cutAndRelease().getTimelinesList()).isEmpty();
        shard.control(Opcode.SET_LEVEL, ShardFixture.level(Feature.TIMELINES.level()))
                .apply();
        cutAndRelease();
        Timelines first = cutAndRelease();
        shard.term++;
        shard.openSession(1, 0);
        Timelines second = cutAndRelease();

        assertThat(first.getTimelinesList()).containsExactly(second.getTimelines(0));
        assertThat(second.getTimelinesCount()).isEqualTo(2);
        assertThat(second.getTimelines(1).getAfterRevision()).isEqualTo(first.getRevision());

        for (int i = 0; i < 20; i++) {
            shard.term++;
            cutAndRelease();
        }
        assertThat(cutAndRelease().getTimelinesList()).hasSize(16).doesNotHaveDuplicates();
    }

    @Test
    void aLateCopyOfHoldDoesNotReviveOneThatHasLapsed() {
        long hold = send(HOLD, 0).revision();
        send(CUT, hold);
        send(RELEASE, hold); // as the leader does after 2 s

        assertThat(send(HOLD, 0).code()).isEqualTo(ErrorCode.OK);

        assertThat(send(CUT, hold).code()).isEqualTo(ErrorCode.HOLD_ENDED);
        assertThat(send(RELEASE, hold).code()).isEqualTo(ErrorCode.HOLD_ENDED);
    }

    private OperationOutcome send(Opcode type, long name) {
        HoldOp body = HoldOp.newBuilder()
                .setName(name)
                .setRange(ShardMapMessages.toMessage(TokenRange.fullCircle()))
                .build();
        return shard.control(type, body).applyOne();
    }

    private OperationOutcome prepare(int sequence) {
        PrepareOp body = PrepareOp.newBuilder()
                .setId(id(sequence))
                .setFloor(1)
                .addWrites(TxnWrite.newBuilder().setItem(ShardFixture.item(put("key" + sequence, "value"))))
                .build();
        return shard.control(Opcode.PREPARE, body).applyOne();
    }

    private static TxnId id(int sequence) {
        return TxnId.newBuilder().setHome(1).setSession(7).setSequence(sequence).build();
    }
}

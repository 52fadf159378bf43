package io.ringkv.shard;

import static io.ringkv.common.wire.Opcode.ABORT;
import static io.ringkv.common.wire.Opcode.BATCH;
import static io.ringkv.common.wire.Opcode.COMMIT;
import static io.ringkv.common.wire.Opcode.CUT;
import static io.ringkv.common.wire.Opcode.DECIDE;
import static io.ringkv.common.wire.Opcode.FORGET;
import static io.ringkv.common.wire.Opcode.HOLD;
import static io.ringkv.common.wire.Opcode.OPEN;
import static io.ringkv.common.wire.Opcode.PREPARE;
import static io.ringkv.common.wire.Opcode.PUT;
import static io.ringkv.common.wire.Opcode.RELEASE;
import static io.ringkv.common.wire.Opcode.RESTORE_MARK;
import static io.ringkv.common.wire.Opcode.RETAIN;
import static io.ringkv.common.wire.Opcode.SET_LEVEL;
import static io.ringkv.common.wire.Opcode.TRIM;
import static io.ringkv.common.wire.Opcode.TXN;
import static io.ringkv.shard.Level2Shard.read;
import static io.ringkv.shard.Level2Shard.write;
import static io.ringkv.shard.ShardFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.DecideOp;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnId;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shard.txn.TransactionOperations;
import io.ringkv.shardlog.proto.CommitRecord;
import io.ringkv.shardlog.proto.ForgetOp;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The interleavings of two-phase commit, with one shard as the home and one as the participant. */
class TransactionOperationsTest {
    private static final int PARTICIPANT = 9;

    private final Level2Shard home = new Level2Shard();
    private final Level2Shard other = new Level2Shard();
    private final TxnId id = home.reserve();

    private static TxnPart part(long prepareId) {
        return TxnPart.newBuilder()
                .setShard(PARTICIPANT)
                .setPrepareId(prepareId)
                .build();
    }

    private TxnOp txn(long prepareId) {
        return TxnOp.newBuilder()
                .setId(id)
                .addParts(part(prepareId))
                .addWrites(write("a", "new"))
                .build();
    }

    private long decide(long prepareId) {
        return home.send(
                        DECIDE,
                        DecideOp.newBuilder()
                                .setId(id)
                                .setPart(part(prepareId))
                                .setFloor(1)
                                .build())
                .number();
    }

    private long prepare() {
        return other.prepare(id, List.of(), write("b", "new")).revision();
    }

    @Test
    void aCommittedTransactionLeavesOnlyItsWrites() {
        long prepareId = prepare();
        assertThat(prepare()).isEqualTo(prepareId);
        assertThat(home.send(id.getSequence(), TXN, txn(prepareId)).code()).isEqualTo(ErrorCode.OK);
        assertThat(other.value("b")).isEqualTo("absent");
        assertThat(decide(prepareId)).isEqualTo(1);

        other.finish(COMMIT, id, prepareId);
        home.send(FORGET, ForgetOp.newBuilder().addIds(id).build());

        assertThat(List.of(home.value("a"), other.value("b"))).containsOnly("new");
        assertThat(other.fixture.record("b").modRevision()).isGreaterThan(prepareId);
        assertThat(List.of(
                        home.fixture.records().size(), other.fixture.records().size()))
                .containsOnly(1);
        assertThat(other.summary().transactions().hasLocks()).isFalse();
    }

    @Test
    void aTxnAfterDecideIsAbandoned() {
        long prepareId = prepare();

        assertThat(decide(prepareId)).isZero();

        assertThat(home.send(id.getSequence(), TXN, txn(prepareId)).code()).isEqualTo(ErrorCode.ABANDONED);
        assertThat(home.fixture.records()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {Long.MIN_VALUE, -1, 0, 1})
    void decideStoresNoResultOutsideTheWindow(long floor) {
        DecideOp decide = DecideOp.newBuilder()
                .setId(id.toBuilder().setSequence(Long.MAX_VALUE))
                .setFloor(floor)
                .build();
        Digest before = home.fixture.state().digest();

        assertThat(home.send(DECIDE, decide).code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
        assertThat(home.fixture.state().digest()).isEqualTo(before);
    }

    @Test
    void aLateCopyOfPrepareIsNeverCommittedOverNewerWrites() {
        long prepareId = prepare();
        home.send(id.getSequence(), TXN, txn(prepareId));
        other.finish(COMMIT, id, prepareId);
        other.put("b", "newer");

        long late = prepare();
        other.finish(COMMIT, id, prepareId);
        other.finish(COMMIT, id, 0);

        assertThat(other.value("b")).isEqualTo("newer");
        assertThat(decide(late)).isZero();
        home.send(FORGET, ForgetOp.newBuilder().addIds(id).build());
        assertThat(decide(late)).isZero();
        assertThat(other.finish(ABORT, id, late).number()).isEqualTo(1);
        assertThat(other.put("b", "newest").code()).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aTxnWithPartsIsRefusedUnderAnotherSessionOrSequence() {
        long prepareId = prepare();
        long reopened = home.fixture.openSession(2, 0);

        assertThat(home.fixture
                        .in(reopened, id.getSequence(), 1, TXN, txn(prepareId).toByteArray())
                        .applyOne()
                        .code())
                .isEqualTo(ErrorCode.TXN_CONFLICT);
        assertThat(home.send(TXN, txn(prepareId)).code()).isEqualTo(ErrorCode.TXN_CONFLICT);
        assertThat(home.fixture.records()).isEmpty();
    }

    @Test
    void aKeyThatWasOnlyReadIsLockedAgainstWritersButNotAgainstReaders() {
        long revision = other.put("b", "old").revision();
        other.prepare(id, read("b", revision));

        assertThat(other.put("b", "plain").code()).isEqualTo(ErrorCode.LOCKED);
        assertThat(other.txn(write("b", "blind")).code()).isEqualTo(ErrorCode.LOCKED);
        assertThat(other.prepare(home.reserve(), List.of(), write("b", "skew")).code())
                .isEqualTo(ErrorCode.TXN_CONFLICT);
        TxnId second = home.reserve();
        assertThat(other.prepare(second, read("b", revision)).code()).isEqualTo(ErrorCode.OK);
        assertThat(other.summary().transactions().hasLocks()).isFalse();

        other.finish(ABORT, id, 0);
        assertThat(other.put("b", "plain").code()).isEqualTo(ErrorCode.LOCKED);
        other.finish(ABORT, second, 0);
        assertThat(other.put("b", "plain").code()).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aLockedWriteIsNotStoredSoThatItsRetryApplies() {
        long prepareId = prepare();
        assertThat(other.send(7, PUT, ShardFixture.put("b", "plain")).code()).isEqualTo(ErrorCode.LOCKED);
        assertThat(other.prepare(home.reserve(), read("b", 0)).code()).isEqualTo(ErrorCode.TXN_CONFLICT);

        other.finish(COMMIT, id, prepareId);

        assertThat(other.send(7, PUT, ShardFixture.put("b", "plain")).number()).isEqualTo(2);
    }

    @Test
    void aRefusedPrepareLeavesNothingBehind() {
        long revision = other.put("b", "text").revision();
        TxnCheck guard = TxnCheck.newBuilder()
                .setKey(bytes("b"))
                .setCreateRevision(revision + 1)
                .build();
        TxnWrite.Builder increment = TxnWrite.newBuilder().setItem(ShardFixture.item(ShardFixture.increment("b", 1)));
        Digest before = other.fixture.state().digest();

        assertThat(other.prepare(id, read("b", 0), write("c", "1")).code()).isEqualTo(ErrorCode.TXN_CONFLICT);
        assertThat(other.prepare(id, List.of(guard), write("c", "1")).code()).isEqualTo(ErrorCode.LOCK_LOST);
        assertThat(other.prepare(id, List.of(), write("c", "1"), increment))
                .extracting(OperationOutcome::code, OperationOutcome::failedIndex)
                .containsExactly(ErrorCode.NOT_A_COUNTER, 1);
        assertThat(other.prepare(id, List.of(), write("c", "1"), TxnWrite.newBuilder())
                        .code())
                .isEqualTo(ErrorCode.INVALID_ARGUMENT);
        assertThat(other.prepare(id.toBuilder().setSequence(1025).build(), List.of(), write("c", "1"))
                        .code())
                .isEqualTo(ErrorCode.SEQUENCE_OUT_OF_WINDOW);

        assertThat(other.fixture.state().digest()).isEqualTo(before);
    }

    @Test
    void aKeyOutsideTheRangeEndsAnAttemptWithPartsAndRedirectsOneWithout() {
        Level2Shard narrow = new Level2Shard(new TokenRange(new Token(0), new Token(1)));
        TxnId own = narrow.reserve();

        assertThat(narrow.prepare(id, List.of(), write("a", "1")).code()).isEqualTo(ErrorCode.TXN_CONFLICT);
        assertThat(narrow.send(
                                own.getSequence(),
                                TXN,
                                txn(1).toBuilder().setId(own).build())
                        .code())
                .isEqualTo(ErrorCode.TXN_CONFLICT);
        assertThat(narrow.txn(write("a", "1")).code()).isEqualTo(ErrorCode.NOT_RESPONSIBLE);
    }

    @Test
    void readersSeeALockUntilTheEntryThatReleasesItIsPublished() {
        long first = prepare();
        FinishOp commit = FinishOp.newBuilder()
                .addParts(FinishOp.Part.newBuilder().setId(id).setPrepareId(first))
                .build();
        PrepareOp next = PrepareOp.newBuilder()
                .setId(home.reserve())
                .setFloor(1)
                .addWrites(write("b", "next"))
                .build();
        TransactionTable table = other.summary().transactions();
        byte[] key = InternalKey.data(bytes("b"));

        long second = other.fixture
                .control(COMMIT, commit)
                .control(PREPARE, next)
                .apply()
                .get(1)
                .revision();

        assertThat(table.lockOf(key))
                .extracting(TransactionTable.Lock::prepareId)
                .isEqualTo(first);
        table.publishReleases();
        assertThat(table.lockOf(key))
                .extracting(TransactionTable.Lock::prepareId)
                .isEqualTo(second);
    }

    @Test
    void locksAndCommitRecordsAreRebuiltFromTheRecords() {
        home.send(id.getSequence(), TXN, txn(prepare()));

        assertThat(other.reloaded().transactions().isLocked(InternalKey.data(bytes("b"))))
                .isTrue();
        assertThat(home.reloaded().transactions().commits())
                .extracting(CommitRecord::getId)
                .containsExactly(id);
        assertThat(other.fixture.recomputedDigest())
                .isEqualTo(other.fixture.state().digest());
    }

    @Test
    void aShardRefusesPartsBeyondItsLimit() {
        for (int i = 1; i <= TransactionOperations.RECORDS_MAX; i++) {
            other.fixture.control(
                    PREPARE,
                    PrepareOp.newBuilder()
                            .setId(id.toBuilder().setSession(i))
                            .setFloor(1)
                            .build());
        }
        other.fixture.apply();

        assertThat(other.prepare(id, List.of()).code()).isEqualTo(ErrorCode.TOO_MANY_TRANSACTIONS);
    }

    @Test
    void aCutWaitsForPartsAndThenPausesWritesUntilItsHoldEnds() {
        long prepareId = prepare();
        OperationOutcome hold = other.send(HOLD, HoldOp.getDefaultInstance());
        HoldOp named = HoldOp.newBuilder()
                .setName(hold.revision())
                .setRange(Level2Shard.RING)
                .build();

        assertThat(hold.number()).isEqualTo(1);
        assertThat(other.send(HOLD, HoldOp.getDefaultInstance()).code()).isEqualTo(ErrorCode.LOCKED);
        assertThat(other.prepare(home.reserve(), List.of(), write("c", "1")).code())
                .isEqualTo(ErrorCode.TXN_CONFLICT);
        assertThat(other.send(CUT, named).code()).isEqualTo(ErrorCode.LOCKED);
        other.finish(COMMIT, id, prepareId);
        assertThat(other.send(CUT, named).revision())
                .isEqualTo(other.fixture.record("b").modRevision());
        assertThat(other.put("c", "1").code()).isEqualTo(ErrorCode.LOCKED);
        assertThat(other.send(RELEASE, named).code()).isEqualTo(ErrorCode.OK);
        assertThat(other.put("c", "1").code()).isEqualTo(ErrorCode.OK);

        other.send(HOLD, HoldOp.getDefaultInstance());
        assertThat(Stream.of(HOLD, CUT, RELEASE)
                        .map(type -> other.send(type, named).code()))
                .containsOnly(ErrorCode.HOLD_ENDED);
    }

    @Test
    void noNewOperationChangesAShardAtLevel1() {
        ShardFixture old = ShardFixture.created();
        long session = old.openSession(1, 0);
        List<Opcode> types =
                Opcode.LOGGED.stream().filter(type -> type.firstLevel() > 1).toList();
        for (Opcode type : types) {
            ShardFixture sent = type.inSession()
                    ? old.in(session, type.number(), 1, type, new byte[0])
                    : old.raw(type, new byte[0]);

            assertThat(sent.applyOne().code()).as("%s", type).isEqualTo(ErrorCode.OPERATION_UNSUPPORTED);
        }
        assertThat(types).contains(TXN, PREPARE, RETAIN, TRIM).doesNotContain(RESTORE_MARK, SET_LEVEL, BATCH, OPEN);
        assertThat(old.records()).isEmpty();
    }
}

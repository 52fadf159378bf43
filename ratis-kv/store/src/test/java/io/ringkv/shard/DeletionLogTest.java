package io.ringkv.shard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.CompareAndSetOp;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.DeletionsOp;
import io.ringkv.rpc.DeletionsResult;
import io.ringkv.rpc.HistorySettings;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanResult;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.shardlog.proto.TrimOp;
import io.ringkv.store.engine.EngineStats;
import io.ringkv.store.query.DeletionQueries;
import io.ringkv.store.query.HistoryQueries;
import io.ringkv.store.query.QueryResult;
import io.ringkv.store.read.ScanRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Invariants: a step has exactly the keys that its deletion has deleted, and outlasts their values. An undo applies
 * only while the deletion is the last thing that any request did to the key. History stays within the room that the
 * leader has logged.
 */
class DeletionLogTest {
    private static final long MINUTE = 60_000;
    private static final long ROOM = 1L << 32;
    private static final ByteString LEASE = ByteString.copyFrom(new byte[Limits.LEASE_ID_BYTES]);

    private final Level2Shard shard = new Level2Shard();

    @BeforeEach
    void upgrade() {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(Feature.DELETION_RECORDS.level()));
    }

    @Test
    void aStepOfATransactionHasOnlyTheKeysOfItsRange() {
        List.of("a1", "a2", "a3", "b1").forEach(key -> shard.put(key, "v"));
        shard.send(
                Opcode.TXN,
                TxnOp.newBuilder()
                        .setDeletion(deletion(7, "a", ROOM).addRanges(span("b").toDeletionRange()))
                        .addWrites(delete("a1").setDeletionRange(1))
                        .addWrites(delete("a2"))
                        .addWrites(delete("a3").setDeletionRange(1))
                        .addWrites(delete("b1").setDeletionRange(2))
                        .build());

        assertThat(steps(all -> true).getStepsList())
                .map(step -> step.getUser() + step.getId() + ":" + step.getKeys() + keysOf(step))
                .containsExactly("ann7:1[b1]", "ann7:2[a1, a3]");
    }

    @Test
    void aScanThatSaysItDeletesNoRangeTurnsNoHistoryOn() {
        shard.put("a1", "job");
        shard.send(
                Opcode.TXN,
                TxnOp.newBuilder()
                        .setDeletion(BulkDelete.getDefaultInstance())
                        .addSpans(SpanCheck.newBuilder()
                                .setKeys(1)
                                .setSpan(span("a").toMessage(shard.meta().range())))
                        .addWrites(delete("a1"))
                        .build());

        assertThat(shard.value("a1")).isEqualTo("absent");
        assertThat(shard.summary().counts().records()).isZero();
    }

    @Test
    void anUndoAppliesOnlyToAKeyThatNoRequestHasTouchedSince() {
        List<String> keys = List.of(
                "a-rewritten", "a-finished", "a-in-txn", "a-in-batch", "a-released", "a-other-token", "a-untouched");
        Map<String, Long> revisions = new HashMap<>();
        keys.forEach(key -> revisions.put(key, shard.put(key, "v").revision()));
        long deletedAt = deletePrefix(1, "a", ROOM);

        shard.put("a-rewritten", "new");
        shard.delete("a-rewritten");
        shard.delete("a-finished");
        shard.txn(delete("a-in-txn"));
        shard.send(
                Opcode.BATCH,
                BatchOp.newBuilder().addItems(delete("a-in-batch").getItem()).build());
        long token = Objects.requireNonNull(revisions.get("a-released"));
        release("a-released", token);
        release("a-other-token", token);

        assertThat(keys)
                .filteredOn(key -> undo(key, deletedAt) == ErrorCode.OK)
                .containsExactly("a-other-token", "a-untouched");
        assertThat(shard.fixture.recomputedDigest())
                .isEqualTo(shard.fixture.state().digest());
    }

    private void release(String key, long revision) {
        shard.send(
                Opcode.COMPARE_AND_SET,
                CompareAndSetOp.newBuilder()
                        .setKey(ShardFixture.bytes(key))
                        .setExpectedRevision(revision)
                        .setDelete(true)
                        .build());
    }

    @Test
    void onlyAKeyThatWasTakenWithALeaseIsALock() {
        shard.txn(create("a-lock").setLease(LEASE));
        shard.txn(Level2Shard.write("a-lock", "proclaimed").setLease(LEASE));
        shard.txn(Level2Shard.write("a-service", "v").setLease(LEASE));
        assertThat(isLock("a-lock")).isTrue();
        assertThat(isLock("a-service")).isFalse();

        shard.txn(create("a-service").setLease(LEASE).setUndoesRevision(deletePrefix(1, "a", ROOM)));
        assertThat(isLock("a-service")).isFalse();
    }

    private boolean isLock(String key) {
        return DataRecord.parse(Objects.requireNonNull(shard.record(InternalKey.data(ShardFixture.bytes(key)))))
                .isLock();
    }

    @Test
    void aDeletionBeyondTheOrdinaryLimitStaysWhileTheDiskHasRoom() {
        fill("a", 70, 1 << 20);
        for (int step = 0; step < 18; step++) {
            deletePrefix(1, "a", ROOM);
        }
        trim(0);
        assertThat(shard.summary().counts().historyBytes()).isGreaterThan(Limits.MAX_HISTORY_BYTES);
        assertThat(steps(all -> true).getStepsList())
                .allMatch(step -> step.getValues() == DeletionStep.Values.VALUES_KEPT);

        trim(30 << 20);
        List<DeletionStep> steps = steps(all -> true).getStepsList();
        assertThat(shard.summary().counts().historyBytes()).isBetween(20L << 20, 30L << 20);
        assertThat(steps.stream().mapToLong(DeletionStep::getKeys).sum()).isEqualTo(70);
        DeletionStep first = steps.get(steps.size() - 1);
        assertThat(first.getValues()).isEqualTo(DeletionStep.Values.VALUES_DROPPED);
        assertThat(undo("a0", first.getRevision())).isEqualTo(ErrorCode.HISTORY_GONE);

        shard.at(11 * MINUTE);
        trim(0);
        assertThat(shard.summary().counts().historyBytes()).isZero();
        assertThat(steps(all -> true).getStepsList())
                .hasSameSizeAs(steps)
                .allMatch(step -> step.getValues() == DeletionStep.Values.VALUES_TOO_OLD);
    }

    @Test
    void aLongerTimeAppliesToTheDeletionsThatWereMade() {
        fill("a", 2, 1);
        long deletedAt = deletePrefix(1, "a", ROOM);
        shard.at(9 * MINUTE)
                .send(
                        Opcode.RETAIN,
                        RetainOp.newBuilder()
                                .setSettings(HistorySettings.newBuilder().setKeepMillis(60 * MINUTE))
                                .build());

        shard.at(59 * MINUTE).delete("a0");
        trim(0);
        assertThat(undo("a0", deletedAt)).isEqualTo(ErrorCode.KEY_EXISTS);
        assertThat(undo("a1", deletedAt)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void theEstimateOfADeletionCoversWhatItAddsToTheHistory() {
        shard.txn(Level2Shard.write("a" + "\0".repeat(200), "v").setLease(LEASE));
        fill("a", 3, 10);
        deletePrefix(1, "a", ROOM);

        assertThat(steps(all -> true).getSteps(0).getBytes())
                .isGreaterThan(shard.summary().counts().historyBytes());
    }

    @Test
    void lackOfRoomEndsOnlyThePinsThatTrimmingOvertakes() {
        shard.retain();
        pin(1L << 32, "forgetful");
        fill("a", 1, 100_000);
        fill("a", 1, 100_000);
        fill("a", 1, 10);
        shard.at(1_000);
        pin(2L << 32, "careful");
        fill("a", 1, 10);
        trim(1 << 20);
        assertThat(shard.summary().control().getReaderPinsList())
                .map(pin -> pin.getUser() + pin.getSinceMillis())
                .containsExactly("forgetful0", "careful1000");

        trim(64 << 10);
        assertThat(shard.summary().control().getReaderPinsList())
                .map(ControlRecord.Pin::getUser)
                .containsExactly("careful");
        assertThat(HistoryQueries.changes(
                                shard,
                                ChangesOp.newBuilder()
                                        .setRange(Level2Shard.RING)
                                        .setPrefix(true)
                                        .build(),
                                1,
                                0)
                        .sentence())
                .contains("drops even pinned history beyond");
    }

    @Test
    void everyRevisionThatTheVersionsOfADeletedKeyListCanBeRead() {
        long written = shard.put("a0", "v").revision();
        shard.put("other", "1");
        long deleted = deletePrefix(1, "a", ROOM);
        long unrecorded = shard.put("other", "2").revision();
        shard.put("other", "3");

        assertThat(((ScanResult) Objects.requireNonNull(get("a0", written).body())).getEntriesList())
                .map(entry -> entry.getValue().toStringUtf8())
                .containsExactly("v");
        assertThat(get("a0", deleted).body()).isEqualTo(ScanResult.getDefaultInstance());
        assertThat(get("a0", written - 1).code()).isEqualTo(ErrorCode.HISTORY_GONE);
        assertThat(get("a0", unrecorded).sentence())
                .contains("records deletions but no puts")
                .doesNotContain("MiB");
    }

    private QueryResult get(String key, long revision) {
        return HistoryQueries.scanAt(
                shard,
                ScanAtOp.newBuilder()
                        .setRange(Level2Shard.RING)
                        .setRevision(revision)
                        .build(),
                new ScanRange(key.getBytes(UTF_8), (key + "\0").getBytes(UTF_8), 1, 1 << 20, false));
    }

    @ParameterizedTest
    @CsvSource({"true, OK", "false, HISTORY_GONE"})
    void thePutsOfAnUndoDisplaceNoDeletionThatItHasPinned(boolean isUndo, ErrorCode last) {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(Feature.BRIEF_HISTORY.level()));
        fill("a", 20, 0);
        long before = shard.retain();
        long deletedAt = deletePrefix(1, "a", ROOM);
        trim(shard.summary().counts().historyBytes());
        shard.send(
                Opcode.RETAIN,
                RetainOp.newBuilder()
                        .setReader(1L << 32)
                        .setReaderRevision(before)
                        .setUndo(isUndo)
                        .build());

        IntStream.range(0, 19).forEach(i -> undo("a" + i, deletedAt));

        assertThat(undo("a19", deletedAt)).isEqualTo(last);
    }

    @ParameterizedTest
    @CsvSource({"3500000, OK", "3700000, HISTORY_GONE"})
    void anInterruptedUndoCanBeRepeatedForAnHour(long laterMillis, ErrorCode repeated) {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(Feature.BRIEF_HISTORY.level()));
        fill("a", 20, 0);
        long before = shard.retain();
        long deletedAt = deletePrefix(1, "a", ROOM);
        trim(shard.summary().counts().historyBytes());
        shard.send(
                Opcode.RETAIN,
                RetainOp.newBuilder()
                        .setReader(1L << 32)
                        .setReaderRevision(before)
                        .setUndo(true)
                        .setForMillis(Integer.MAX_VALUE)
                        .build());
        IntStream.range(0, 19).forEach(i -> undo("a" + i, deletedAt));

        shard.at(laterMillis);
        trim(0);

        assertThat(undo("a19", deletedAt)).isEqualTo(repeated);
    }

    private void pin(long reader, String user) {
        shard.send(
                Opcode.RETAIN,
                RetainOp.newBuilder()
                        .setReader(reader)
                        .setUser(user)
                        .setReaderRevision(shard.meta().revision())
                        .build());
    }

    @Test
    void theShardForgetsOnlySurplusStepsWithoutValuesAndSaysSo() {
        for (int i = 1; i <= 1_200; i++) {
            shard.at(i).put("a", "v");
            deletePrefix(i, "a", ROOM);
        }
        trim(0);
        assertThat(steps(all -> true).getStepsCount()).isEqualTo(1_200);
        assertThat(steps(all -> true).hasForgottenAgeMillis()).isFalse();

        shard.at(11 * MINUTE);
        trim(0);
        DeletionsResult left = steps(all -> true);
        assertThat(left.getStepsCount()).isEqualTo(1_000);
        assertThat(left.getSteps(999).getId()).isEqualTo(201);
        assertThat(left.getForgottenAgeMillis()).isEqualTo(11 * MINUTE - 200);
    }

    @Test
    void aReaderLearnsNothingOfRangesThatItMayNotRead() {
        shard.put("ab", "v");
        deletePrefix(1, "a", ROOM);

        assertThat(steps(span("ab")::covers).getStepsList()).isEmpty();
        assertThat(steps(span("ab")::covers).getHasHiddenSteps()).isFalse();
        assertThat(steps(span(""), 1, span("ab")::covers).getHasHiddenSteps()).isTrue();
        assertThat(steps(span("ab"), 0, span("ab")::covers).getStepsList())
                .singleElement()
                .satisfies(
                        step -> assertThat(Span.of(step)).isEqualTo(span("ab")),
                        step -> assertThat(step.getUser()).isEmpty());
    }

    private void fill(String prefix, int keys, int bytes) {
        for (int i = 0; i < keys; i++) {
            shard.put(prefix + i, "x".repeat(bytes));
        }
    }

    private void trim(long room) {
        for (int round = 0; round < 3; round++) {
            shard.send(Opcode.TRIM, TrimOp.newBuilder().setRoomBytes(room).build());
        }
    }

    private static Span span(String prefix) {
        return Span.ofPrefix(ShardFixture.bytes(prefix));
    }

    private static BulkDelete.Builder deletion(long id, String prefix, long room) {
        return BulkDelete.newBuilder()
                .setId(id)
                .setUser("ann")
                .setRoomBytes(room)
                .addRanges(span(prefix).toDeletionRange());
    }

    private long deletePrefix(long id, String prefix, long room) {
        return shard.send(
                        Opcode.DELETE_RANGE,
                        DeleteRangeOp.newBuilder()
                                .setSpan(span(prefix).toMessage(shard.meta().range()))
                                .setDeletion(deletion(id, prefix, room))
                                .build())
                .revision();
    }

    private static TxnWrite.Builder delete(String key) {
        return TxnWrite.newBuilder().setItem(ShardFixture.item(ShardFixture.delete(key)));
    }

    private static TxnWrite.Builder create(String key) {
        return TxnWrite.newBuilder()
                .setItem(BatchItem.newBuilder()
                        .setCompareAndSet(CompareAndSetOp.newBuilder()
                                .setKey(ShardFixture.bytes(key))
                                .setExpectedAbsent(true)
                                .setValue(ShardFixture.bytes("v"))));
    }

    private ErrorCode undo(String key, long deletedAt) {
        return shard.txn(create(key).setUndoesRevision(deletedAt)).code();
    }

    private DeletionsResult steps(Predicate<Span> mayRead) {
        return steps(span(""), 0, mayRead);
    }

    private DeletionsResult steps(Span wanted, long id, Predicate<Span> mayRead) {
        DeletionsOp query = DeletionsOp.newBuilder()
                .setId(id)
                .setSpan(wanted.toMessage(shard.meta().range()))
                .build();
        DeletionQueries.Leader leader = new DeletionQueries.Leader(
                shard.meta().shardTimeMillis(), 0, ROOM, new EngineStats(0, 0, 0, 0, 0, 0), false);
        return (DeletionsResult) Objects.requireNonNull(
                DeletionQueries.steps(shard, query, leader, mayRead, false).body());
    }

    private List<String> keysOf(DeletionStep step) {
        ChangesOp read = ChangesOp.newBuilder()
                .setRange(Level2Shard.RING)
                .setPrefix(true)
                .setDeletions(true)
                .setStep(step)
                .build();
        return ((ChangesResult) Objects.requireNonNull(HistoryQueries.changes(shard, read, step.getRevision() - 1, 0)
                        .body()))
                .getChangesList().stream()
                        .map(change -> change.getEntry().getKey().toStringUtf8())
                        .toList();
    }
}

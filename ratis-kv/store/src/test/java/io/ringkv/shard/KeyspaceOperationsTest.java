package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.EndSplit;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.SplitShard;
import io.ringkv.shard.keyspace.KeyspaceOperations;
import io.ringkv.shard.split.ChildState;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.shardlog.proto.SplitBeginOp;
import io.ringkv.shardlog.proto.TrimOp;
import io.ringkv.store.query.ExpiryQueries;
import io.ringkv.store.query.SplitQueries;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a comparison with etcd cannot check: retries, limits, time, splits and recovery. */
class KeyspaceOperationsTest {
    private static final String DELETE_ALL = "txn { then { delete { end: '\\0' } } }";
    private static final String CHANGES = " continued: true changes { span { end: '\\0' } with_former: true }";

    private final KeyspaceShard keyspaces = new KeyspaceShard();
    private final Level2Shard shard = keyspaces.shard;

    @AfterEach
    void theDescriptionsMatchTheRecords() {
        assertThat(shard.reloaded().keyspaces()).isEqualTo(shard.summary().keyspaces());
        assertThat(shard.fixture.recomputedDigest())
                .isEqualTo(shard.fixture.state().digest());
        assertThat(shard.fixture.records().tailMap(new byte[] {InternalKey.KEYSPACE_CONTENT}).entrySet().stream()
                        .mapToLong(each -> (long) each.getKey().length + each.getValue().length)
                        .sum())
                .isEqualTo(shard.summary().keyspaces().values().stream()
                        .mapToLong(KeyspaceRecord::getStoredBytes)
                        .sum());
    }

    @Test
    void keyspacesShareNeitherKeysNorLeasesNorHistory() {
        shard.put("k", "native");
        keyspaces.put("b", "k", "1", 0);
        keyspaces.put("b", "k", "2", 0);
        keyspaces.fill(3);
        assertThat(keyspaces.put("b", "k", "3", 7).code()).isEqualTo(ErrorCode.LEASE_ENDED);
        assertThat(keyspaces.write("a", DELETE_ALL).number()).isEqualTo(3);
        keyspaces.write("a", "compact: 3");
        keyspaces.expireAt(100_000);

        assertThat(keyspaces.keys("a", "")).isEmpty();
        assertThat(keyspaces.keys("b", "revision: 2")).containsExactly("k=1");
        assertThat(shard.value("k")).isEqualTo("native");
    }

    @Test
    void aRetryGetsTheFirstResultAndChangesNothing() {
        keyspaces.fill(3);
        OperationOutcome first = shard.send(50, Opcode.KEYSPACE_WRITE, KeyspaceShard.operation("a", DELETE_ALL));
        keyspaces.put("a", "later", "1", 0);
        OperationOutcome again = shard.send(50, Opcode.KEYSPACE_WRITE, KeyspaceShard.operation("a", DELETE_ALL));

        assertThat(again.number()).isEqualTo(first.number());
        assertThat(KeyspaceMessages.TxnResult.decode(again.failedIndex()))
                .isEqualTo(new KeyspaceMessages.TxnResult(true, true, 3));
        assertThat(keyspaces.keys("a", "")).containsExactly("later=1");
    }

    @Test
    void aRangeSeesTheEarlierOperationsOfItsEntry() {
        keyspaces.fill(3);
        long sequence = 50;
        for (String text : List.of(
                "txn { then { put { key: 'a' } } then { put { key: 'k0' } } then { delete { start: 'k1' } } then { put { key: 'z' } } }",
                DELETE_ALL)) {
            shard.fixture.in(
                    shard.session,
                    sequence++,
                    1,
                    Opcode.KEYSPACE_WRITE,
                    KeyspaceShard.operation("a", text).toByteArray());
        }
        shard.fixture.apply();

        assertThat(keyspaces.page("a", "revision: 3" + CHANGES).getChangesList())
                .extracting(change -> change.getEntry().getKey().toStringUtf8() + "@"
                        + change.getFormer().getModRevision())
                .containsExactly("a@3", "k0@3", "k2@2", "z@3");
    }

    @Test
    void aboveItsQuotaAKeyspaceOnlyShrinks() {
        keyspaces.put("a", "k", "x".repeat(100), 0);
        keyspaces.admin("name: 'a' id: 1 set_limits { quota_bytes: 50 }");

        assertThat(keyspaces.put("a", "l", "", 0).code()).isEqualTo(ErrorCode.KEYSPACE_FULL);
        assertThat(keyspaces.put("b", "l", "", 0).code()).isEqualTo(ErrorCode.OK);
        assertThat(keyspaces.write("a", DELETE_ALL).number()).isEqualTo(3);
        assertThat(keyspaces.put("a", "l", "", 0).code()).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aRaisedAlarmRefusesWritesOfItsKeyspaceUntilItIsDisarmed() {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(4));
        keyspaces.fill(3);
        keyspaces.admin("name: 'a' id: 1 raise { member: 5 }");
        keyspaces.admin("name: 'a' id: 1 raise { member: 5 corrupt: true }");
        assertThat(keyspaces.write("a", DELETE_ALL).code()).isEqualTo(ErrorCode.KEYSPACE_CORRUPT);
        assertThat(keyspaces.write("a", "renew: 7").code()).isEqualTo(ErrorCode.OK);
        assertThat(keyspaces.put("b", "k", "", 0).code()).isEqualTo(ErrorCode.OK);

        keyspaces.admin("name: 'a' id: 1 disarm { member: 5 corrupt: true }");
        keyspaces.admin("name: 'a' id: 1 disarm { member: 6 }");
        assertThat(keyspaces.put("a", "k", "", 0).code()).isEqualTo(ErrorCode.KEYSPACE_FULL);
        assertThat(keyspaces.write("a", "grant { lease: 8 ttl_seconds: 9 }").code())
                .isEqualTo(ErrorCode.KEYSPACE_FULL);
        assertThat(keyspaces.write("a", DELETE_ALL).code()).isEqualTo(ErrorCode.OK);

        keyspaces.admin("name: 'a' id: 1 disarm { member: 5 }");
        assertThat(keyspaces.put("a", "k", "", 0).code()).isEqualTo(ErrorCode.OK);
    }

    @Test
    void compactedHistoryStaysWhileAReaderRenewsItsPin() {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(4));
        for (int revision = 2; revision <= 40; revision++) {
            keyspaces.put("a", "k", "at " + revision, 0);
            keyspaces.admin("name: 'a' id: 1 pin: " + revision);
        }
        assertThat(keyspaces.record("a").getPinsCount()).isEqualTo(16);
        keyspaces.write("a", "compact: 40");

        for (long millis = 50_000; millis <= 500_000; millis += 50_000) {
            assertThat(keyspaces.admin("name: 'a' id: 1 pin: 3")).isEqualTo(ErrorCode.OK);
            keyspaces.expireAt(millis);
        }

        assertThat(keyspaces.keys("a", "revision: 3 continued: true")).containsExactly("k=at 3");
        assertThat(keyspaces.admin("name: 'a' id: 1 pin: 2")).isEqualTo(ErrorCode.HISTORY_GONE);
        keyspaces.expireAt(600_000);
        assertThat(keyspaces.record("a").getTrimmed()).isEqualTo(39);
    }

    @ParameterizedTest
    @ValueSource(strings = {"end", "disk", "day"})
    void thePinOfAnInterruptedUndoOutlastsOtherReadersUntilItEndsTheDiskIsFullOrADayHasPassed(String end) {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(7));
        for (int revision = 2; revision <= 40; revision++) {
            keyspaces.put("a", "k", "at " + revision, 0);
            keyspaces.admin("name: 'a' id: 1 pin: " + revision + (revision == 3 ? " pin_millis: 4000000000" : ""));
        }
        keyspaces.admin("name: 'a' id: 1 pin: 3");
        keyspaces.write("a", "compact: 39");
        long millis = 23 * 3_600_000;
        keyspaces.expireAt(millis);
        assertThat(keyspaces.keys("a", "revision: 3 continued: true")).containsExactly("k=at 3");

        switch (end) {
            case "end" -> keyspaces.admin("name: 'a' id: 1 pin: 3 pin_millis: 0");
            case "disk" ->
                shard.send(Opcode.TRIM, TrimOp.newBuilder().setAll(true).build());
            default -> millis += 3_600_000;
        }
        keyspaces.expireAt(millis + 200_000);

        assertThat(keyspaces.record("a").getTrimmed()).isGreaterThanOrEqualTo(38);
    }

    @Test
    void compactedHistoryStaysForAMinuteAndWhileACutPinsIt() {
        keyspaces.put("a", "k", "1", 0);
        keyspaces.put("a", "k", "2", 0);
        HoldOp hold = HoldOp.newBuilder()
                .setName(shard.send(Opcode.HOLD, HoldOp.getDefaultInstance()).revision())
                .setRange(Level2Shard.RING)
                .build();
        long pin = shard.send(Opcode.CUT, hold).revision();
        assertThat(keyspaces.put("a", "k", "paused", 0).code()).isEqualTo(ErrorCode.LOCKED);
        shard.send(Opcode.RELEASE, hold);
        keyspaces.put("a", "k", "3", 0);
        keyspaces.put("a", "k", "4", 0);
        keyspaces.write("a", "compact: 5");

        keyspaces.expireAt(59_000);
        assertThat(keyspaces.query("a", "revision: 4").code()).isEqualTo(ErrorCode.HISTORY_GONE);
        assertThat(keyspaces.keys("a", "revision: 2 continued: true")).containsExactly("k=1");
        keyspaces.expireAt(61_000);
        assertThat(keyspaces.query("a", "revision: 2 continued: true").code()).isEqualTo(ErrorCode.HISTORY_GONE);
        assertThat(keyspaces.keys("a", "revision: 3 continued: true")).containsExactly("k=2");
        shard.send(Opcode.RETAIN, RetainOp.newBuilder().setUnpin(pin).build());
        keyspaces.expireAt(122_000);
        assertThat(keyspaces.record("a").getTrimmed()).isEqualTo(4);
        assertThat(keyspaces.page("a", "revision: 4" + CHANGES).getChangesCount())
                .isOne();
        assertThat(shard.summary().counts().indexEntries()).isZero();
    }

    @Test
    void historyIsCompactedAboveItsLimitAndOnAFullDisk() {
        keyspaces.admin("name: 'a' id: 1 set_limits { history_bytes: 5000 }");
        for (int second = 0; second < 200; second++) {
            shard.at(1_000L * second);
            keyspaces.put("a", "k", "x".repeat(100), 0);
        }
        assertThat(keyspaces.record("a").getHistoryBytes()).isBetween(4_000L, 5_000L);
        assertThat(keyspaces.keys("a", "revision: " + keyspaces.record("a").getCompacted()))
                .hasSize(1);

        shard.send(Opcode.TRIM, TrimOp.newBuilder().setAll(true).build());
        keyspaces.expireAt(300_000);
        assertThat(keyspaces.record("a").getHistoryBytes()).isLessThan(200);
    }

    @Test
    void neitherLargeValuesNorABurstKeepHistoryAboveItsLimit() {
        keyspaces.admin("name: 'a' id: 1 set_limits { history_bytes: 20000 }");
        IntStream.range(0, 1_000).forEach(round -> keyspaces.put("a", "k", "", 0));
        assertThat(keyspaces.record("a").getHistoryBytes()).isGreaterThan(20_000);
        keyspaces.expireAt(61_000);
        assertThat(keyspaces.record("a").getHistoryBytes()).isBetween(19_000L, 20_000L);

        IntStream.range(0, 5).forEach(round -> keyspaces.put("a", "k", "x".repeat(3_000), 0));
        assertThat(keyspaces.record("a").getHistoryBytes()).isBetween(19_000L, 20_000L);
    }

    @Test
    void workThatFindsNothingIsBoundedToo() {
        assertThat(keyspaces
                        .write("a", "txn {" + "then { delete { end: 'z' } }".repeat(257) + "}")
                        .code())
                .isEqualTo(ErrorCode.TXN_TOO_LARGE);
        KeyspaceWriteOp.Builder write = KeyspaceWriteOp.newBuilder().setName("a");
        KeyspaceTxn.Put.Builder put =
                write.getTxnBuilder().addThenBuilder().getPutBuilder().setValue(ByteString.copyFrom(new byte[1 << 20]));
        for (int key = 10; key < 30; key++) {
            put.setKey(ByteString.copyFromUtf8("k" + key));
            shard.send(Opcode.KEYSPACE_WRITE, write.build());
        }
        assertThat(keyspaces
                        .page("a", "revision: 1 range { span { end: 'z' } }")
                        .getNext()
                        .toStringUtf8())
                .isBetween("k11", "k19");
    }

    @Test
    void aLateExpiryDoesNotEndALeaseThatWasRenewed() {
        keyspaces.fill(600);
        ExpireKeysOp late = ExpireKeysOp.newBuilder()
                .addAllKeys(ExpiryQueries.deadlines(shard, 0, 901_000).due())
                .build();
        shard.at(899_000).send(Opcode.KEYSPACE_RENEW, KeyspaceShard.operation("a", "renew: 7"));
        shard.at(901_000).send(Opcode.EXPIRE_KEYS, late);
        assertThat(keyspaces.record("a").getKeys()).isEqualTo(600);

        keyspaces.expireAt(1_800_000);
        assertThat(keyspaces.page("a", "revision: 2" + CHANGES).getChangesList())
                .hasSize(600)
                .allMatch(change -> change.getEntry().getModRevision() == 3);
    }

    @Test
    void beyondTheBoundsADeleteIsRefusedAndALeaseEndsInSteps() {
        keyspaces.fill(50_001);
        assertThat(keyspaces.write("a", DELETE_ALL).code()).isEqualTo(ErrorCode.TXN_TOO_LARGE);
        assertThat(keyspaces.record("a").getKeys()).isEqualTo(50_001);

        keyspaces.write("a", "revoke: 7");
        assertThat(keyspaces.put("a", "k", "", 7).code()).isEqualTo(ErrorCode.LEASE_ENDED);
        assertThat(keyspaces.write("a", "grant { lease: 7 ttl_seconds: 5 }").code())
                .isEqualTo(ErrorCode.LEASE_EXISTS);
        keyspaces.expireAt(10);
        assertThat(keyspaces.record("a").getKeys()).isZero();
        assertThat(keyspaces.record("a").getLeases()).isZero();
    }

    @Test
    void aNameReturnsEmptyAboveItsRevisionsAndIgnoresLateOperations() {
        keyspaces.fill(30_000);
        assertThat(keyspaces.admin("name: 'a' id: 1 delete_unused: true")).isEqualTo(ErrorCode.KEYSPACE_EXISTS);
        keyspaces.admin("name: 'a' id: 1 delete: true");
        assertThat(keyspaces.admin("name: 'a' id: 2 create { former_id: 1 }")).isEqualTo(ErrorCode.KEYSPACE_EXISTS);
        IntStream.rangeClosed(1, 9).forEach(step -> keyspaces.expireAt(10L * step));
        assertThat(shard.summary().counts().records()).isEqualTo(2);
        assertThat(keyspaces.admin("name: 'a' id: 3 create {}")).isEqualTo(ErrorCode.KEYSPACE_EXISTS);

        keyspaces.admin("name: 'a' id: 2 create { former_id: 1 load_revision: 2 }");
        String load = "name: 'a' id: 2 load { entries { key: 'k' create_revision: 2 mod_revision: 2 version: 1 } }";
        keyspaces.admin(load);
        assertThat(keyspaces.query("a", "").code()).isEqualTo(ErrorCode.KEYSPACE_NOT_FOUND);
        keyspaces.admin("name: 'a' id: 2 open_millis: 0");
        assertThat(keyspaces.write("a", DELETE_ALL).number()).isEqualTo(7);
        assertThat(keyspaces.admin(load)).isEqualTo(ErrorCode.KEYSPACE_NOT_FOUND);
        assertThat(keyspaces.admin("name: 'a' id: 1 delete: true")).isEqualTo(ErrorCode.KEYSPACE_NOT_FOUND);
        assertThat(keyspaces.query("a", "revision: 4" + CHANGES).code()).isEqualTo(ErrorCode.HISTORY_GONE);
        assertThat(keyspaces.keys("a", "")).isEmpty();
    }

    @Test
    void aRecoverySkipsRevisionsCompactsAndEndsLeases() {
        keyspaces.fill(1);
        shard.send(Opcode.RESTORE_MARK, RestoreMarkTest.mark(2, 9, 1_000_000));
        shard.fixture.ofIncarnation(2);

        assertThat(keyspaces.record("a").getCompacted()).isGreaterThan(900_000);
        assertThat(keyspaces.query("a", "revision: 2" + CHANGES).code()).isEqualTo(ErrorCode.HISTORY_GONE);
        assertThat(shard.send(Opcode.KEYSPACE_RENEW, KeyspaceShard.operation("a", "renew: 7"))
                        .code())
                .isEqualTo(ErrorCode.LEASE_ENDED);
        keyspaces.expireAt(901_000);
        assertThat(keyspaces.keys("a", "")).isEmpty();
    }

    @Test
    void aSplitHandsAKeyspaceOverUnchanged() {
        keyspaces.fill(3);
        keyspaces.write("a", "compact: 2");
        KeyspaceRecord before = keyspaces.record("a");
        ExpireKeysOp late = ExpireKeysOp.newBuilder()
                .addAllKeys(ExpiryQueries.deadlines(shard, 0, 901_000).due())
                .build();
        Token token = KeyspaceMessages.tokenOf("a");
        shard.send(Opcode.FENCE, ShardFixture.fence(5, 77));
        shard.send(
                Opcode.SPLIT_BEGIN,
                SplitBeginOp.newBuilder()
                        .setSplit(SplitShard.newBuilder().setToken(token.bits()).setChildShard(8))
                        .setReplicaEpoch(5)
                        .setOperation(77)
                        .setHold(shard.send(Opcode.HOLD, HoldOp.getDefaultInstance())
                                .revision())
                        .build());
        Digest early = child(1).digest();

        assertThat(keyspaces.put("a", "k", "", 0).code()).isEqualTo(ErrorCode.NOT_RESPONSIBLE);
        assertThat(keyspaces.query("a", "").code()).isEqualTo(ErrorCode.NOT_RESPONSIBLE);
        shard.at(901_000).send(Opcode.EXPIRE_KEYS, late);
        shard.send(Opcode.TRIM, TrimOp.newBuilder().setAll(true).build());
        assertThat(child(1).digest()).isEqualTo(early);
        assertThat(child(1).keyspaces()).containsEntry(token, before);
        assertThat(child(1).internalCounts().indexEntries()).isEqualTo(2);
        assertThat(child(2).keyspaces())
                .containsEntry(token, KeyspaceOperations.recovered(before, ShardMeta.SKIPPED_REVISIONS));

        shard.send(Opcode.SPLIT_END, EndSplit.newBuilder().setChildShard(8).build());
        while (shard.summary().control().hasSplit()) {
            shard.send(Opcode.PURGE, SplitQueries.nextPurge(shard));
        }
        assertThat(shard.summary().keyspaces()).doesNotContainKey(token);
    }

    private ShardState child(int incarnation) {
        ChildState child =
                new ChildState(shard.meta(), shard.summary().control().getSplit(), incarnation);
        ShardState state = new ShardState();
        shard.fixture
                .records()
                .forEach((key, record) -> state.countRecord(key, null, child.inherit(key, record, shard::record)));
        return state;
    }
}

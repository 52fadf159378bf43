package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Deletions and requests that exceed one log entry. A shard at level 3, which deletes at once, is the reference. */
class KeyspaceSweepsTest {
    private static final long SEED = Long.getLong("ringkv.seed", 1);
    private static final String DELETE_ALL = "txn { then { delete { end: '\\0' } } }";

    private final KeyspaceShard swept = new KeyspaceShard();
    private long now;

    KeyspaceSweepsTest() {
        swept.shard.send(Opcode.SET_LEVEL, ShardFixture.level(4));
    }

    @AfterEach
    void theDescriptionsMatchTheRecords() {
        assertThat(swept.shard.reloaded().keyspaces())
                .isEqualTo(swept.shard.summary().keyspaces());
        assertThat(swept.shard.fixture.records().tailMap(new byte[] {InternalKey.KEYSPACE_CONTENT}).entrySet().stream()
                        .mapToLong(each -> (long) each.getKey().length + each.getValue().length)
                        .sum())
                .isEqualTo(
                        swept.record("a").getStoredBytes() + swept.record("b").getStoredBytes());
    }

    private void step() {
        now += 10;
        swept.expireAt(now);
    }

    private void finishSweeps() {
        while (swept.record("a").getSweepsCount() > 0) {
            step();
        }
    }

    private static String quoted(ByteString key) {
        return "'" + TextFormat.escapeBytes(key) + "'";
    }

    private static List<Entry> entries(KeyspaceShard shard, Function<String, String> queryFrom) {
        List<Entry> all = new ArrayList<>();
        for (ByteString from = KeyspaceMessages.ZERO; !from.isEmpty(); ) {
            KeyspacePage page = shard.page("a", queryFrom.apply(quoted(from)));
            page.getEntriesList().stream()
                    .filter(entry -> !entry.getKey().isEmpty())
                    .forEach(all::add);
            from = page.getNext();
        }
        return all;
    }

    private static List<Entry> keysAt(KeyspaceShard shard, long revision) {
        return entries(
                shard,
                from -> "revision: %d range { span { start: %s end: '\\0' } limit: 9999 }".formatted(revision, from));
    }

    private static List<KeyspaceChange> changes(KeyspaceShard shard, String span) {
        List<KeyspaceChange> all = new ArrayList<>();
        KeyspacePage page = KeyspacePage.newBuilder().setThrough(1).build();
        while (page.getThrough() < shard.record("a").getRevision()) {
            page = shard.page(
                    "a",
                    "revision: %d changes { span { %s } with_former: true skip: %d swept_from: %s }"
                            .formatted(page.getThrough(), span, page.getSkip(), quoted(page.getNext())));
            all.addAll(page.getChangesList());
        }
        assertThat(all)
                .isSortedAccordingTo(
                        Comparator.comparing(change -> change.getEntry().getModRevision()));
        all.sort(Comparator.comparing(
                        (KeyspaceChange change) -> change.getEntry().getModRevision())
                .thenComparing(change -> change.getEntry().getKey(), KeyspaceMessages.KEY_ORDER));
        return all;
    }

    private static String randomWrite(SplittableRandom random) {
        String key = "'k" + random.nextInt(15_000) + "'";
        return switch (random.nextInt(6)) {
            case 0 -> "txn { then { put { key: %s keep_lease: true } } }".formatted(key);
            case 1 -> "txn { then { put { key: %s lease: 7 } } }".formatted(key);
            case 2 -> "txn { then { delete { start: %s } } }".formatted(key);
            case 3 -> "txn { conditions { span { start: %s end: 'k9' } } then { put { key: 'none' } } }".formatted(key);
            default -> "txn { then { put { key: %s value: 'new' } } }".formatted(key);
        };
    }

    @Test
    void noReadOrWriteCanTellHowFarASweepHasCome() {
        KeyspaceShard plain = new KeyspaceShard();
        plain.fill(15_000);
        swept.fill(15_000);
        SplittableRandom random = new SplittableRandom(SEED);

        for (String large : List.of(
                "txn { then { delete { start: 'k1' end: 'k3' } } then { put { key: 'z' } } }",
                "txn { then { delete { start: 'k10' end: 'k4' } } then { delete { start: 'k0' } } }",
                "revoke: 7",
                "grant { lease: 7 ttl_seconds: 900 }",
                "txn { then { delete { start: 'k' end: '\\0' } } }")) {
            for (int write = 0; write < 20; write++) {
                String text = write == 0 ? large : randomWrite(random);
                OperationOutcome expected = plain.write("a", text);
                OperationOutcome actual = swept.write("a", text);
                assertThat(List.of(actual.code(), actual.number(), actual.failedIndex() & 3))
                        .as("seed %d: %s", SEED, text)
                        .isEqualTo(List.of(expected.code(), expected.number(), expected.failedIndex() & 3));
            }
            assertThat(swept.record("a").getSweepsList()).isNotEmpty();
            long last = plain.record("a").getRevision();
            for (long revision : List.of(last, random.nextLong(2, last))) {
                assertThat(keysAt(swept, revision)).as("seed %d", SEED).isEqualTo(keysAt(plain, revision));
            }
            Function<String, String> attached = from -> "lease { id: 7 keys_from: " + from + " }";
            assertThat(entries(swept, attached)).isEqualTo(entries(plain, attached));
            if (large.startsWith("txn")) {
                step();
            }
        }
        finishSweeps();

        for (String span : List.of("end: '\\0'", "start: 'k2' end: 'k5'", "start: 'k11'")) {
            assertThat(changes(swept, span)).as("seed %d", SEED).isEqualTo(changes(plain, span));
        }
        assertThat(swept.record("a").getDataBytes()).isEqualTo(plain.record("a").getDataBytes());
    }

    @Test
    void aRangeBeyondTheBudgetGoesAtOneRevisionAndInSmallSteps() {
        swept.fill(50_001);
        long before = swept.record("a").getRevision();

        assertThat(swept.write("a", DELETE_ALL).number()).isEqualTo(before + 1);
        assertThat(swept.write("a", "txn { conditions { span { end: '\\0' } } }")
                        .code())
                .isEqualTo(ErrorCode.LOCKED);
        step();

        assertThat(swept.record("a").getKeys()).isBetween(45_000L, 47_000L);
        assertThat(keysAt(swept, before + 1)).isEmpty();
        String changes = "revision: " + before + " changes { span { start: '%s' } }";
        assertThat(swept.page("a", changes.formatted("k9")).getThrough()).isEqualTo(before);
        assertThat(swept.page("a", changes.formatted("k1")).getChangesCount()).isOne();
    }

    @Test
    void aCompactionDuringASweepFreesAllOfItsRecords() {
        swept.fill(9_000);
        swept.write("a", "revoke: 7");
        swept.write("a", "compact: " + swept.put("a", "z", "", 0).number());
        now = 61_000;

        for (int round = 0; round < 12; round++) {
            step();
        }

        assertThat(swept.record("a").getStoredBytes()).isLessThan(100);
        assertThat(swept.shard.summary().counts().indexEntries()).isZero();
    }

    @Test
    void aKeyspaceCanBeDeletedDuringASweep() {
        swept.fill(9_000);
        swept.write("a", DELETE_ALL);
        step();

        swept.admin("name: 'a' id: 1 delete: true");
        step();

        assertThat(swept.record("a").getState()).isEqualTo(KeyspaceRecord.State.DELETED);
        assertThat(swept.shard.summary().counts().indexEntries()).isZero();
    }

    private ErrorCode upload(int index, ByteString data, boolean isLast) {
        KeyspaceWriteOp.Builder write = KeyspaceWriteOp.newBuilder().setName("a");
        write.getUploadBuilder().setId(5).setIndex(index).setData(data).setLast(isLast);
        return swept.shard.send(Opcode.KEYSPACE_WRITE, write.build()).code();
    }

    @Test
    void anUploadTakesEffectWithItsLastPartOrLeavesNothing() {
        ByteString txn = KeyspaceShard.parse("then { put { key: 'k' value: 'whole' } }", KeyspaceTxn.class)
                .toByteString();
        upload(0, txn.substring(0, 5), false);
        swept.expireAt(121_000);
        assertThat(swept.record("a").getStoredBytes()).isZero();
        assertThat(upload(1, txn.substring(5), true)).isEqualTo(ErrorCode.ABANDONED);
        assertThat(upload(0, txn.substring(0, 5), true)).isEqualTo(ErrorCode.INVALID_ARGUMENT);
        assertThat(upload(
                        0,
                        KeyspaceShard.parse("then { put {} }", KeyspaceTxn.class)
                                .toByteString(),
                        true))
                .isNotEqualTo(ErrorCode.OK);

        upload(0, txn.substring(0, 5), false);
        assertThat(swept.keys("a", "")).isEmpty();
        upload(1, txn.substring(5), true);

        assertThat(swept.keys("a", "")).containsExactly("k=whole");
        assertThat(swept.shard.summary().counts().indexEntries()).isZero();
    }
}

package io.ringkv.shard;

import static io.ringkv.shard.Level2Shard.RING;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanResult;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.rpc.VersionsOp;
import io.ringkv.rpc.VersionsResult;
import io.ringkv.shardlog.proto.TrimOp;
import io.ringkv.store.query.HistoryQueries;
import io.ringkv.store.query.QueryResult;
import io.ringkv.store.read.ScanRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Invariants: for 10 minutes after a bulk deletion, a shard has every deletion since then with its value. And no other
 * reader is ever served from a history that lacks a put.
 */
class KeptDeletionsTest {
    private static final long MINUTE = 60_000;

    private final Level2Shard shard = new Level2Shard();
    private final Map<String, String> model = new TreeMap<>();

    /** By revision: all changes, and the deletions with their values. */
    private final NavigableMap<Long, List<String>> changes = new TreeMap<>();

    private final NavigableMap<Long, List<String>> deletions = new TreeMap<>();

    @BeforeEach
    void upgrade() {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(Feature.RANGES.level()));
    }

    @Test
    void putsStoreNothingAndTheDeletionStaysForTenMinutes() {
        put("a1", "precious");
        long before = shard.meta().revision();
        deletePrefix("a");
        assertThat(shard.summary().historyFloor(shard.meta())).isEqualTo(before);
        long bytes = shard.summary().counts().historyBytes();

        for (int i = 0; i < 3_000; i++) {
            put("b", "v" + i);
        }
        shard.at(9 * MINUTE).send(Opcode.TRIM, TrimOp.getDefaultInstance());

        assertThat(shard.summary().counts().historyBytes()).isEqualTo(bytes);
        assertThat(read(shard, before, true)).containsExactly("a1=precious");

        shard.at(11 * MINUTE).send(Opcode.TRIM, TrimOp.getDefaultInstance());
        assertThat(shard.summary().control().getHistoryOn()).isFalse();
        assertThat(shard.summary().counts().historyBytes()).isZero();
    }

    @Test
    void aDeletionThatIsAnnouncedCanBeReadFromThatRevision() {
        put("a1", "precious");
        long announced = shard.send(
                        Opcode.RETAIN, RetainOp.newBuilder().setDeletions(true).build())
                .revision();
        put("b", "meanwhile");
        shard.at(MINUTE).send(Opcode.TRIM, TrimOp.getDefaultInstance());
        assertThat(shard.summary().counts().historyBytes()).isZero();

        deletePrefix("a");

        assertThat(read(shard, announced, true)).containsExactly("a1=precious");
    }

    @Test
    void aDeletedValueCanBeReadAfterLaterPutsButNoOtherOldOne() {
        put("a1", "precious");
        put("b", "old");
        long before = shard.meta().revision();
        deletePrefix("a");
        put("a1", "new");
        put("b", "new");
        shard.delete("b");

        assertThat(((ScanResult) Objects.requireNonNull(
                                readAt("a1", "a1\0", before).body()))
                        .getEntriesList())
                .map(entry -> entry.getValue().toStringUtf8())
                .containsExactly("precious");
        assertThat(readAt("b", "b\0", before).code()).isEqualTo(ErrorCode.HISTORY_GONE);
        assertThat(readAt("a1", "c", before).code()).isEqualTo(ErrorCode.HISTORY_GONE);
        VersionsOp versions =
                VersionsOp.newBuilder().setKey(ByteString.copyFromUtf8("a1")).build();
        assertThat(((VersionsResult) Objects.requireNonNull(
                                HistoryQueries.versions(shard, versions).body()))
                        .getChangesList())
                .map(change -> change.getEntry().getValue().toStringUtf8())
                .containsExactly("new", "", "precious");
    }

    private QueryResult readAt(String start, String end, long revision) {
        return HistoryQueries.scanAt(
                shard,
                ScanAtOp.newBuilder().setRange(RING).setRevision(revision).build(),
                new ScanRange(ShardFixture.utf8(start), ShardFixture.utf8(end), 10, 1 << 20, false));
    }

    @Test
    void aTransactionThatDeletesARangeIsKeptToo() {
        put("a1", "precious");
        long before = shard.meta().revision();

        shard.send(
                Opcode.TXN,
                TxnOp.newBuilder()
                        .addSpans(SpanCheck.newBuilder()
                                .setKeys(1)
                                .setSpan(Span.ofPrefix(ByteString.copyFromUtf8("a"))
                                        .toMessage(shard.meta().range())))
                        .addWrites(deletionOf("a1"))
                        .build());

        assertThat(read(shard, before, true)).containsExactly("a1=precious");
    }

    private static TxnWrite.Builder deletionOf(String key) {
        return TxnWrite.newBuilder()
                .setItem(BatchItem.newBuilder().setDelete(DeleteOp.newBuilder().setKey(ByteString.copyFromUtf8(key))));
    }

    @Test
    void bothHistoriesAgreeWithAModelWhileReadersComeAndGo() {
        Random random = new Random(Long.getLong("ringkv.seed", 1));
        NavigableMap<Long, Long> bulkDeletions = new TreeMap<>();
        long now = 0;
        for (int step = 0; step < 3_000; step++) {
            shard.at(now += random.nextInt(40_000));
            String key = "" + (char) ('a' + random.nextInt(3)) + random.nextInt(4);
            long before = shard.meta().revision();
            int choice = random.nextInt(400);
            if (choice == 0) {
                shard.retain();
            } else if (choice < 15) {
                if (deletePrefix(key.substring(0, 1))) {
                    bulkDeletions.put(now, before);
                }
            } else if (choice < 60) {
                shard.send(Opcode.TRIM, TrimOp.getDefaultInstance());
            } else if (choice < 120 && model.containsKey(key)) {
                noteDeletion(shard.delete(key).revision(), key);
            } else if (choice < 160 && model.containsKey(key)) {
                long revision =
                        shard.txn(Level2Shard.write("x", "v"), deletionOf(key)).revision();
                changes.computeIfAbsent(revision, unused -> new ArrayList<>()).add("x");
                noteDeletion(revision, key);
            } else {
                put(key, "v" + step);
            }

            long floor = shard.summary().historyFloor(shard.meta());
            long deletionsFloor = shard.summary().deletionsFloor(shard.meta());
            assertThat(read(shard, floor, false)).containsExactlyInAnyOrderElementsOf(after(floor, changes));
            assertThat(read(shard, deletionsFloor, true)).isEqualTo(after(deletionsFloor, deletions));
            assertThat(bulkDeletions.tailMap(now - 10 * MINUTE, false).values())
                    .allMatch(revision -> revision >= deletionsFloor);
        }
        assertThat(shard.reloaded().internalCounts()).isEqualTo(shard.summary().counts());
        assertThat(shard.fixture.recomputedDigest())
                .isEqualTo(shard.fixture.state().digest());
    }

    private static List<String> after(long floor, NavigableMap<Long, List<String>> log) {
        return log.tailMap(floor, false).values().stream().flatMap(List::stream).toList();
    }

    private void put(String key, String value) {
        model.put(key, value);
        changes.put(shard.put(key, value).revision(), List.of(key));
    }

    private boolean deletePrefix(String prefix) {
        OperationOutcome outcome = deletePrefix(shard, prefix);
        List.copyOf(model.keySet()).stream()
                .filter(key -> key.startsWith(prefix))
                .forEach(key -> noteDeletion(outcome.revision(), key));
        return outcome.number() > 0;
    }

    static OperationOutcome deletePrefix(Level2Shard shard, String prefix) {
        return shard.send(
                Opcode.DELETE_RANGE,
                DeleteRangeOp.newBuilder()
                        .setSpan(Span.ofPrefix(ByteString.copyFromUtf8(prefix))
                                .toMessage(shard.meta().range()))
                        .build());
    }

    private void noteDeletion(long revision, String key) {
        changes.computeIfAbsent(revision, unused -> new ArrayList<>()).add(key);
        deletions.computeIfAbsent(revision, unused -> new ArrayList<>()).add(key + "=" + model.remove(key));
    }

    private static List<String> read(Level2Shard shard, long after, boolean deletions) {
        ChangesOp operation = ChangesOp.newBuilder()
                .setPrefix(true)
                .setRange(RING)
                .setDeletions(deletions)
                .setWithPrevious(deletions)
                .build();
        QueryResult result = HistoryQueries.changes(shard, operation, after, 0);
        ChangesResult page = (ChangesResult) Objects.requireNonNull(result.body(), result::toString);
        List<String> found = new ArrayList<>();
        page.getChangesList()
                .forEach(change -> found.add(change.getEntry().getKey().toStringUtf8()
                        + (deletions ? "=" + change.getPrevious().getValue().toStringUtf8() : "")));
        if (page.getMore()) {
            found.addAll(read(shard, result.revision(), deletions));
        }
        return found;
    }
}

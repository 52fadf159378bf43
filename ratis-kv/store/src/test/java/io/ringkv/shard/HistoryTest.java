package io.ringkv.shard;

import static io.ringkv.common.wire.Opcode.BATCH;
import static io.ringkv.common.wire.Opcode.CUT;
import static io.ringkv.common.wire.Opcode.EXPIRE_KEYS;
import static io.ringkv.common.wire.Opcode.HOLD;
import static io.ringkv.common.wire.Opcode.RELEASE;
import static io.ringkv.common.wire.Opcode.RETAIN;
import static io.ringkv.common.wire.Opcode.TRIM;
import static io.ringkv.shard.Level2Shard.RING;
import static io.ringkv.shard.Level2Shard.write;
import static io.ringkv.shard.ShardFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.HistorySettings;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanResult;
import io.ringkv.rpc.VersionsOp;
import io.ringkv.rpc.VersionsResult;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.shardlog.proto.TrimOp;
import io.ringkv.store.query.ExpiryQueries;
import io.ringkv.store.query.HistoryQueries;
import io.ringkv.store.query.QueryResult;
import io.ringkv.store.read.ScanRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HistoryTest {
    private static final long MINUTE = 60_000;

    /** Some are prefixes of others, and some have zero bytes, which the keys of old versions escape. */
    private static final List<String> KEYS = List.of("a", "a\0", "a\0\0", "a\0b", "a\1", "ab", "b", "\0", "c");

    private final Level2Shard shard = new Level2Shard();

    private QueryResult changesAfter(long revision) {
        return HistoryQueries.changes(
                shard, ChangesOp.newBuilder().setPrefix(true).setRange(RING).build(), revision, 0);
    }

    private List<String> events(long after) {
        return texts(((ChangesResult) Objects.requireNonNull(changesAfter(after).body())).getChangesList());
    }

    private static List<String> texts(List<Change> changes) {
        return changes.stream()
                .map(change -> change.getEntry().getModRevision() + " "
                        + change.getEntry().getKey().toStringUtf8()
                        + (change.getType() == ChangeType.CHANGE_TYPE_PUT
                                ? "=" + change.getEntry().getValue().toStringUtf8()
                                : " " + change.getType()))
                .toList();
    }

    /** Reads in pages of two. */
    private Map<String, String> stateAt(long revision) {
        Map<String, String> state = new LinkedHashMap<>();
        ScanResult page = ScanResult.getDefaultInstance();
        do {
            ScanAtOp scan =
                    ScanAtOp.newBuilder().setRange(RING).setRevision(revision).build();
            page = (ScanResult) Objects.requireNonNull(HistoryQueries.scanAt(
                            shard, scan, new ScanRange(page.getNextStart().toByteArray(), null, 2, 1 << 20, false))
                    .body());
            page.getEntriesList()
                    .forEach(entry -> state.put(
                            entry.getKey().toStringUtf8(), entry.getValue().toStringUtf8()));
        } while (page.getMore());
        return state;
    }

    private void trimAt(long millis) {
        shard.at(millis).send(TRIM, TrimOp.getDefaultInstance());
    }

    private long floor() {
        return shard.summary().historyFloor(shard.meta());
    }

    @Test
    void everyRetainedRevisionHasTheStateAndTheChangesOfAModel() {
        Random random = new Random(Long.getLong("ringkv.seed", 1));
        shard.put("a", "before history");
        Map<String, String> model = new TreeMap<>(Map.of("a", "before history"));
        NavigableMap<Long, Map<String, String>> states = new TreeMap<>(Map.of(shard.retain(), new TreeMap<>(model)));
        NavigableMap<Long, String> log = new TreeMap<>();
        for (int step = 0; step < 600; step++) {
            String key = KEYS.get(random.nextInt(KEYS.size()));
            shard.at(step * 3_000L);
            if (step % 50 == 0) {
                shard.fixture.openSession(10 + step, 0);
            } else if (random.nextInt(3) > 0) {
                long revision = shard.put(key, "v" + step).revision();
                model.put(key, "v" + step);
                log.put(revision, revision + " " + key + "=v" + step);
            } else if (model.remove(key) != null) {
                long revision = shard.delete(key).revision();
                log.put(revision, revision + " " + key + " CHANGE_TYPE_DELETE");
            }
            states.put(shard.meta().revision(), new TreeMap<>(model));
        }

        assertThat(floor())
                .as("writes trim what is older than 10 minutes")
                .isBetween(states.firstKey() + 100, states.lastKey() - 100);
        states.tailMap(floor()).forEach((revision, state) -> {
            assertThat(stateAt(revision)).as("revision %d", revision).containsExactlyEntriesOf(state);
            assertThat(events(revision))
                    .containsExactlyElementsOf(log.tailMap(revision, false).values());
        });
        assertThat(shard.reloaded().internalCounts()).isEqualTo(shard.summary().counts());
        assertThat(shard.fixture.recomputedDigest())
                .isEqualTo(shard.fixture.state().digest());
    }

    @Test
    void aWatchResumesAtTheFloorButNotBeforeADeletionThere() {
        shard.put("k", "1");
        shard.retain();
        long deletion = shard.delete("k").revision();
        long next = shard.at(9 * MINUTE).put("k", "2").revision();

        trimAt(11 * MINUTE);

        assertThat(changesAfter(deletion - 1))
                .extracting(QueryResult::code, QueryResult::revision)
                .containsExactly(ErrorCode.HISTORY_GONE, deletion);
        assertThat(events(deletion)).containsExactly(next + " k=2");
        assertThat(changesAfter(next + 1).code()).isEqualTo(ErrorCode.REVISION_NOT_REACHED);
    }

    @Test
    void historyEndsAnHourAfterTheLastRequestAndAWatchCannotBridgeTheGap() {
        shard.retain();
        shard.put("k", "1");
        long cursor = shard.put("k", "2").revision();

        trimAt(61 * MINUTE);
        assertThat(shard.summary().counts()).isEqualTo(InternalCounts.NONE);
        shard.put("k", "3");
        shard.retain();

        assertThat(changesAfter(cursor).code()).isEqualTo(ErrorCode.HISTORY_GONE);
    }

    @Test
    void historyThatIsAlwaysOnStaysOnAndUsesItsOwnRetention() {
        shard.send(
                RETAIN,
                RetainOp.newBuilder()
                        .setSettings(
                                HistorySettings.newBuilder().setAlways(true).setKeepMillis(120 * MINUTE))
                        .build());
        long revision = shard.put("k", "1").revision();

        trimAt(119 * MINUTE);
        assertThat(floor()).isEqualTo(revision - 1);
        trimAt(121 * MINUTE);

        assertThat(floor()).isEqualTo(revision);
        assertThat(shard.summary().control().getHistoryOn()).isTrue();
    }

    @Test
    void aPinKeepsItsRevisionOnlyWhileItIsRenewed() {
        shard.put("k", "at the cut");
        HoldOp hold = HoldOp.newBuilder()
                .setName(shard.send(HOLD, HoldOp.getDefaultInstance()).revision())
                .setRange(RING)
                .build();
        long cut = shard.send(CUT, hold).revision();
        shard.send(RELEASE, hold);
        shard.put("k", "later");
        RetainOp renew = RetainOp.newBuilder().setPin(cut).build();

        shard.at(9 * MINUTE).send(RETAIN, renew);
        trimAt(18 * MINUTE);
        assertThat(stateAt(cut)).isEqualTo(Map.of("k", "at the cut"));
        trimAt(20 * MINUTE);

        assertThat(floor()).isGreaterThan(cut);
        assertThat(shard.send(RETAIN, renew).code()).isEqualTo(ErrorCode.HISTORY_GONE);
    }

    @Test
    void versionsListPutsDeletionsAndExpiriesNewestFirst() {
        long start = shard.retain();
        shard.put("k", "1");
        shard.delete("k");
        shard.txn(write("k", "2").setTtlMillis(1_000));
        shard.at(2_000)
                .send(
                        EXPIRE_KEYS,
                        ExpireKeysOp.newBuilder()
                                .addAllKeys(
                                        ExpiryQueries.deadlines(shard, 0, 2_000).due())
                                .build());
        shard.put("k", "3");
        List<String> newestFirst = new ArrayList<>(events(start));
        Collections.reverse(newestFirst);

        assertThat(newestFirst).hasSize(5).contains((start + 4) + " k CHANGE_TYPE_EXPIRE");
        assertThat(versions(0)).isEqualTo(newestFirst);
        assertThat(versions(start + 3)).isEqualTo(newestFirst.subList(3, 5));
    }

    private List<String> versions(long before) {
        VersionsOp read = VersionsOp.newBuilder()
                .setKey(bytes("k"))
                .setBeforeRevision(before)
                .build();
        return texts(((VersionsResult) Objects.requireNonNull(
                        HistoryQueries.versions(shard, read).body()))
                .getChangesList());
    }

    @Test
    void aRangeThatTheShardDoesNotOwnIsRefused() {
        Level2Shard half = new Level2Shard(new TokenRange(new Token(0), new Token(Long.MAX_VALUE)));

        assertThat(HistoryQueries.changes(
                                half,
                                ChangesOp.newBuilder()
                                        .setPrefix(true)
                                        .setRange(RING)
                                        .build(),
                                half.retain(),
                                0)
                        .code())
                .isEqualTo(ErrorCode.RANGE_CHANGED);
        assertThat(half.send(RETAIN, RetainOp.newBuilder().setRange(RING).build())
                        .code())
                .isEqualTo(ErrorCode.RANGE_CHANGED);
    }

    @Test
    void largeOldVersionsAreBoundedPerEntryAndPerShard() {
        String large = "x".repeat(1 << 20);
        IntStream.range(0, 90).forEach(i -> shard.put("k" + i, large));
        long start = shard.retain();
        IntStream.range(0, 18).forEach(i -> shard.fixture.in(shard.session, 200 + i, ShardFixture.delete("k" + i)));

        assertThat(shard.fixture.apply())
                .extracting(OperationOutcome::code)
                .startsWith(ErrorCode.OK)
                .endsWith(ErrorCode.OK, ErrorCode.OVERLOADED, ErrorCode.OVERLOADED);
        assertThat(events(start)).hasSize(16);

        long revision = shard.send(
                        BATCH,
                        ShardFixture.batch(IntStream.range(16, 90)
                                .mapToObj(i -> ShardFixture.delete("k" + i))
                                .toArray(MessageLite[]::new)))
                .revision();

        assertThat(changesAfter(revision - 1).code()).isEqualTo(ErrorCode.HISTORY_GONE);
        assertThat(shard.summary().counts().historyBytes()).isZero();
    }
}

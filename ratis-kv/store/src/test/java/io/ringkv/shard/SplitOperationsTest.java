package io.ringkv.shard;

import static io.ringkv.common.wire.Opcode.ABORT;
import static io.ringkv.common.wire.Opcode.EXPIRE_KEYS;
import static io.ringkv.common.wire.Opcode.FENCE;
import static io.ringkv.common.wire.Opcode.GRANT;
import static io.ringkv.common.wire.Opcode.HOLD;
import static io.ringkv.common.wire.Opcode.IDEMPOTENT;
import static io.ringkv.common.wire.Opcode.PURGE;
import static io.ringkv.common.wire.Opcode.RESTORE_MARK;
import static io.ringkv.common.wire.Opcode.SPLIT_BEGIN;
import static io.ringkv.common.wire.Opcode.SPLIT_END;
import static io.ringkv.common.wire.Opcode.TRIM;
import static io.ringkv.shard.Level2Shard.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.EndSplit;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.IdempotentOp;
import io.ringkv.rpc.LeasesOp;
import io.ringkv.rpc.SplitShard;
import io.ringkv.rpc.TxnId;
import io.ringkv.shard.split.ChangedKeys;
import io.ringkv.shard.split.ChildState;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.shardlog.proto.PurgeOp;
import io.ringkv.shardlog.proto.RestoreMarkOp;
import io.ringkv.shardlog.proto.SplitBeginOp;
import io.ringkv.shardlog.proto.TrimOp;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.query.ExpiryQueries;
import io.ringkv.store.query.HistoryQueries;
import io.ringkv.store.query.SplitQueries;
import io.ringkv.store.split.ChildCopy;
import io.ringkv.store.storage.MemoryStoreProvider;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.snapshot.SnapshotSample;
import io.ringkv.store.storage.table.StoreCounters;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class SplitOperationsTest {
    private static final long MINUTE = 60_000;
    private static final Token MIDDLE = new Token(Long.MAX_VALUE);
    private static final TokenRange LOWER = new TokenRange(Token.MAX, MIDDLE);
    private static final SplitShard SPLIT =
            SplitShard.newBuilder().setToken(MIDDLE.bits()).setChildShard(8).build();
    private static final EndSplit END = EndSplit.newBuilder().setChildShard(8).build();

    private final Level2Shard parent = new Level2Shard();
    private final List<String> lower = keys(true);
    private final List<String> upper = keys(false);

    private static List<String> keys(boolean inLower) {
        return Stream.iterate(0, i -> i + 1)
                .map(i -> "k" + i)
                .filter(key -> LOWER.contains(KeyHash.token(ShardFixture.utf8(key))) == inLower)
                .limit(3)
                .toList();
    }

    private SplitBeginOp prepareSplit() {
        parent.send(FENCE, ShardFixture.fence(5, 77));
        return SplitBeginOp.newBuilder()
                .setSplit(SPLIT)
                .setReplicaEpoch(5)
                .setOperation(77)
                .setHold(parent.send(HOLD, HoldOp.getDefaultInstance()).revision())
                .build();
    }

    private void putOnce(String key, int bucket, int digest) {
        byte[] bytes = new byte[16];
        bytes[0] = (byte) bucket;
        bytes[15] = (byte) digest;
        parent.send(
                IDEMPOTENT,
                IdempotentOp.newBuilder()
                        .setPut(ShardFixture.put(key, "once"))
                        .setKeyDigest(ByteString.copyFrom(bytes))
                        .build());
    }

    /** Gives both halves records of every kind. */
    private void fill() {
        parent.retain();
        for (List<String> keys : List.of(lower, upper)) {
            long token = KeyHash.token(ShardFixture.utf8(keys.get(0))).bits();
            ByteString lease = TxnMessages.leaseId(
                    new Token(token),
                    parent.send(
                                    GRANT,
                                    GrantOp.newBuilder()
                                            .setToken(token)
                                            .setTtlMillis(5_000)
                                            .build())
                            .revision());
            parent.put(keys.get(0), "old");
            parent.txn(
                    write(keys.get(0), "new"),
                    write(keys.get(1), "ttl").setTtlMillis(1_000),
                    write(keys.get(2), "leased").setLease(lease));
        }
        putOnce(lower.get(0), 1, 1);
    }

    private ShardState child(int incarnation) {
        ChildState child =
                new ChildState(parent.meta(), parent.summary().control().getSplit(), incarnation);
        ShardState state = new ShardState();
        state.setMeta(child.meta(2));
        for (StoreCursor cursor = parent.cursor(new byte[0], null); cursor.next(); ) {
            if (cursor.key()[0] == InternalKey.SESSION) {
                SessionCodec.decode(new ByteReader(cursor.record()), state.sessions());
            }
            state.countRecord(cursor.key(), null, child.inherit(cursor.key(), cursor.record(), parent::record));
        }
        return state;
    }

    private void purge() {
        while (parent.summary().control().hasSplit()) {
            assertThat(parent.send(PURGE, SplitQueries.nextPurge(parent)).code())
                    .isEqualTo(ErrorCode.OK);
        }
    }

    @Test
    void aSplitNeedsItsFenceItsHoldAndNoParts() {
        TxnId id = parent.reserve();
        parent.prepare(id, List.of(), write(lower.get(0), "1"));
        SplitBeginOp begin = prepareSplit();

        assertThat(parent.send(SPLIT_BEGIN, begin).code()).isEqualTo(ErrorCode.LOCKED);
        parent.finish(ABORT, id, 0);
        assertThat(parent.send(
                                SPLIT_BEGIN,
                                begin.toBuilder().setHold(begin.getHold() - 1).build())
                        .code())
                .isEqualTo(ErrorCode.HOLD_ENDED);
        assertThat(parent.send(
                                SPLIT_BEGIN,
                                begin.toBuilder()
                                        .setSplit(SPLIT.toBuilder().setToken(-1))
                                        .build())
                        .code())
                .isEqualTo(ErrorCode.INVALID_ARGUMENT);
        parent.send(FENCE, ShardFixture.fence(6, 77));
        assertThat(parent.send(SPLIT_BEGIN, begin).code()).isEqualTo(ErrorCode.STALE_INSTRUCTION);

        assertThat(parent.meta().range().isFullCircle()).isTrue();
    }

    @Test
    void theChildIsTheSameWheneverItIsMade() {
        fill();
        long revision = parent.send(SPLIT_BEGIN, prepareSplit()).revision();
        ShardState early = child(1);

        assertThat(parent.put(lower.get(0), "late").code()).isEqualTo(ErrorCode.NOT_RESPONSIBLE);
        putOnce(upper.get(0), 1, 2);
        putOnce(upper.get(0), 2, 1);
        List<ByteString> everything = parent.fixture.records().keySet().stream()
                .map(ByteString::copyFrom)
                .toList();
        assertThat(ExpiryQueries.deadlines(parent, 0, MINUTE).due()).hasSize(2);
        parent.at(30 * MINUTE)
                .send(
                        EXPIRE_KEYS,
                        ExpireKeysOp.newBuilder()
                                .addAllKeys(everything)
                                .addAllEndedLeases(ExpiryQueries.attachments(parent, new byte[0]).stream()
                                        .map(ExpiryIndex::leaseOf)
                                        .distinct()
                                        .toList())
                                .build());
        parent.at(120 * MINUTE).send(TRIM, TrimOp.getDefaultInstance());
        assertThat(parent.send(
                                PURGE,
                                PurgeOp.newBuilder()
                                        .setRevision(revision)
                                        .addAllKeys(everything)
                                        .build())
                        .code())
                .isEqualTo(ErrorCode.STALE_INSTRUCTION);

        assertThat(parent.summary().control().getHistoryOn()).isFalse();
        assertThat(child(1).digest()).isEqualTo(early.digest());
        assertThat(early.meta())
                .extracting(ShardMeta::range, ShardMeta::rangeEpoch, ShardMeta::revision)
                .containsExactly(LOWER, 2L, revision);
        assertThat(early.keys() - early.internalCounts().records()).isEqualTo(3);
        assertThat(early.internalCounts())
                .extracting(InternalCounts::leases, InternalCounts::indexEntries)
                .containsExactly(1L, 3L);
        assertThat(early.sessions().find(parent.session))
                .extracting(ClientSession::resultCount)
                .isEqualTo(7);
        assertThat(early.control())
                .extracting(ControlRecord::getHistoryOn, ControlRecord::getHold)
                .containsExactly(true, 0L);
    }

    /**
     * Replicas copy the child at different times, so no later record of the parent may have a key that the child
     * inherits.
     */
    @Test
    void theChildDoesNotDependOnWhenTheParentEndsAGapInItsHistory() {
        parent.send(Opcode.SET_LEVEL, ShardFixture.level(Feature.RANGES.level()));
        parent.put(lower.get(0), "deleted");
        KeptDeletionsTest.deletePrefix(parent, "k");
        parent.put(upper.get(0), "not recorded");
        parent.send(SPLIT_BEGIN, prepareSplit());
        Digest atTheSplit = child(1).digest();

        parent.put(upper.get(1), "not recorded");
        parent.delete(upper.get(0));

        assertThat(child(1).digest()).isEqualTo(atTheSplit);
        assertThat(child(1).internalCounts().historyBytes()).isPositive();
    }

    @Test
    void thePurgeLeavesOnlyTheParentsHalfAndItsHistory() {
        fill();
        SplitBeginOp begin = prepareSplit();
        long revision = parent.send(SPLIT_BEGIN, begin).revision();
        putOnce(upper.get(0), 1, 2);
        assertThat(parent.send(SPLIT_BEGIN, begin).code()).isEqualTo(ErrorCode.STALE_INSTRUCTION);
        assertThat(parent.send(SPLIT_END, END.toBuilder().setChildShard(9).build())
                        .code())
                .isEqualTo(ErrorCode.STALE_INSTRUCTION);

        parent.send(SPLIT_END, END);
        purge();

        ChangesOp watch = ChangesOp.newBuilder()
                .setPrefix(true)
                .setRange(ShardMapMessages.toMessage(parent.meta().range()))
                .build();
        assertThat(((ChangesResult) Objects.requireNonNull(
                                HistoryQueries.changes(parent, watch, 1, 0).body()))
                        .getChangesCount())
                .isEqualTo(5);
        assertThat(HistoryQueries.changes(
                                parent,
                                watch.toBuilder().setRange(Level2Shard.RING).build(),
                                revision,
                                0)
                        .code())
                .isEqualTo(ErrorCode.RANGE_CHANGED);
        parent.at(120 * MINUTE).send(TRIM, TrimOp.getDefaultInstance());
        assertThat(lower.stream().map(parent::value)).containsOnly("absent");
        assertThat(upper.stream().map(parent::value)).containsExactly("once", "ttl", "leased");
        assertThat(parent.summary().counts())
                .as("a lease, three index entries and a bucket")
                .isEqualTo(new InternalCounts(5, 0, 3, 1));
    }

    /** Changes records of every kind, in the lower half only until the split. */
    private void change(Random random) {
        List<String> keys = parent.summary().control().hasSplit() || random.nextBoolean() ? upper : lower;
        String key = keys.get(random.nextInt(keys.size()));
        switch (random.nextInt(6)) {
            case 0 -> parent.delete(key);
            case 1 -> parent.txn(write(key, "ttl").setTtlMillis(1_000 + random.nextInt(1_000)));
            case 2 -> putOnce(key, random.nextInt(3), random.nextInt(100));
            case 3 -> parent.put(key, "x".repeat(random.nextInt(40_000)));
            default -> {}
        }
    }

    private ChildCopy.Parent source(Runnable beforeQuery) {
        return new ChildCopy.Parent(
                new CopiedParent(parent, Set.of(InternalKey.META, InternalKey.IDEMPOTENCY), beforeQuery), next -> {
                    ChangedKeys previous = parent.fixture.tracked;
                    parent.fixture.tracked = next;
                    return previous;
                });
    }

    /** Each table has one record, so the copy catches up after each. */
    private static ChildCopy.Target target(Path directory, String name) {
        return new ChildCopy.Target(
                new MemoryStoreProvider(),
                new EngineSettings(Long.MAX_VALUE, 0, 64),
                Runnable::run,
                new StoreCounters().pace(),
                directory.resolve(name + "-store"),
                directory.resolve(name));
    }

    private ChildState handedOver() {
        return new ChildState(parent.meta(), parent.summary().control().getSplit(), 1);
    }

    /** The split comes during the first copy, during a catch-up, or after them, depending on the seed. */
    @ParameterizedTest
    @MethodSource("seeds")
    void aCopyEndsAsTheChildWhateverIsWrittenMeanwhile(int seed, @TempDir Path directory) throws Exception {
        Random random = new Random(seed);
        fill();
        SplitBeginOp begin = prepareSplit();
        int[] queriesUntilSplit = {2 * seed};
        ChildCopy.Parent source = source(() -> {
            if (queriesUntilSplit[0]-- == 0) {
                parent.send(SPLIT_BEGIN, begin);
            }
            // A writer that adds more than a record for each query would keep ahead of these small tables.
            if (random.nextInt(4) == 0) {
                change(random);
            }
        });

        ChildCopy early = ChildCopy.beforeSplit(source, LOWER, target(directory, "early"));
        for (int round = 0; round < 3; round++) {
            assertThat(early.catchUp()).isNotNegative();
            change(random);
        }
        if (queriesUntilSplit[0] >= 0) {
            queriesUntilSplit[0] = -1;
            parent.send(SPLIT_BEGIN, begin);
        }
        ChildCopy late = ChildCopy.afterSplit(source, handedOver(), target(directory, "late"));

        for (Map.Entry<String, ChildCopy> copy :
                Map.of("early", early, "late", late).entrySet()) {
            assertThat(copy.getValue().finish(handedOver(), 2)).isTrue();
            // The flush of so small a store compares its records with this digest.
            StoredState built = new StoredState(
                    TableFiles.manifestIn(directory.resolve(copy.getKey() + "-store")), (key, record) -> {});
            assertThat(built.state().digest()).as(copy.getKey()).isEqualTo(child(1).digest());
            assertThat(SnapshotSample.Rebuilt.from(directory.resolve(copy.getKey()))
                            .state
                            .digest())
                    .isEqualTo(child(1).digest());
        }
        assertThat(parent.fixture.tracked).isNull();
    }

    static IntStream seeds() {
        return IntStream.range(0, 40);
    }

    @Test
    void aCopyIsUnusableIfItMissedChangesOrAPurgeHasBegun(@TempDir Path directory) throws IOException {
        fill();
        ChildCopy.Parent source = source(() -> {});
        ChildCopy replaced = ChildCopy.beforeSplit(source, LOWER, target(directory, "replaced"));
        parent.fixture.tracked = null;
        assertThat(replaced.catchUp()).isNegative();
        replaced.discard();

        ChildCopy overtaken = ChildCopy.beforeSplit(source, LOWER, target(directory, "overtaken"));
        parent.send(SPLIT_BEGIN, prepareSplit());
        ChildState child = handedOver();
        parent.send(SPLIT_END, END);
        assertThat(overtaken.finish(child, 2)).isFalse();
        overtaken.discard();

        assertThatThrownBy(() -> ChildCopy.beforeSplit(source, LOWER, target(directory, "late")))
                .hasMessageContaining("split already");
        assertThat(parent.fixture.tracked).isNull();
    }

    @Test
    void aCopyStopsOnceMoreHasChangedThanItCanFollow(@TempDir Path directory) throws IOException {
        fill();
        int[] queries = {0};
        ChildCopy.Parent source = source(() -> {
            queries[0]++;
            Objects.requireNonNull(parent.fixture.tracked).add(new byte[33 << 20]);
        });

        ChildCopy copy = ChildCopy.beforeSplit(source, LOWER, target(directory, "outdated"));

        assertThat(queries[0]).isOne();
        assertThat(copy.catchUp()).isNegative();
        copy.discard();
    }

    @Test
    void aCopyFollowsMoreChangesThanFitIntoMemoryAndLinksItsSnapshot(@TempDir Path directory) throws Exception {
        Random random = new Random(1);
        List<String> keys = IntStream.range(0, 24_000)
                .mapToObj(i -> i + "k".repeat(4_000))
                .filter(key -> LOWER.contains(KeyHash.token(key.getBytes(StandardCharsets.UTF_8))))
                .toList();
        parent.send(Opcode.SET_LEVEL, ShardFixture.level(FeatureLevel.HIGHEST));
        keys.forEach(key -> parent.put(key, "first"));
        SplitBeginOp begin = prepareSplit();
        ChangedKeys changed = new ChangedKeys(LOWER);
        int[] writesLeft = {2 * keys.size()};
        ChildCopy.Parent quiet = source(() -> {});
        ChildCopy.Parent busy = new ChildCopy.Parent(quiet.reader(), next -> {
            for (int i = 0; i < 600 && writesLeft[0]-- > 0; i++) {
                String key = keys.get(random.nextInt(keys.size()));
                changed.add(key.getBytes(StandardCharsets.UTF_8));
                if (i % 8 == 0) {
                    parent.delete(key);
                } else {
                    parent.put(key, "write " + writesLeft[0]);
                }
            }
            return quiet.tracker().apply(next);
        });
        MapDbStoreProvider stores = new MapDbStoreProvider(MapDbOptions.DEFAULTS);
        Path snapshot = directory.resolve("snapshot");

        ChildCopy copy = ChildCopy.beforeSplit(
                busy,
                LOWER,
                new ChildCopy.Target(
                        stores,
                        new EngineSettings(0, 0, 8 << 20),
                        Runnable::run,
                        new StoreCounters().pace(),
                        directory.resolve("store"),
                        snapshot));
        writesLeft[0] = 0;
        parent.send(SPLIT_BEGIN, begin);

        assertThat(changed.isFull()).isTrue();
        assertThat(copy.finish(handedOver(), 2)).isTrue();
        StoredState linked = new StoredState(snapshot, (key, record) -> {});
        assertThat(linked.tables()).isNotEmpty();
        assertThat(linked.state().digest()).isEqualTo(child(1).digest());
        TableFiles.verify(snapshot, linked, stores);
    }

    @Test
    void aListOfLeasesIsRefusedIfTheShardHasGivenSomeAway() {
        fill();
        LeasesOp all = LeasesOp.newBuilder().setRange(Level2Shard.RING).build();
        assertThat(ExpiryQueries.leases(parent, all, 0, 1, id -> true).code()).isEqualTo(ErrorCode.OK);

        parent.send(SPLIT_BEGIN, prepareSplit());

        assertThat(ExpiryQueries.leases(parent, all, 0, 1, id -> true).code()).isEqualTo(ErrorCode.RANGE_CHANGED);
    }

    private RestoreMarkOp.Builder mark(TokenRange published, long rangeEpoch) {
        return RestoreMarkOp.newBuilder()
                .setIncarnation(2)
                .setRevision(1_000)
                .setRange(ShardMapMessages.toMessage(published))
                .setRangeEpoch(rangeEpoch);
    }

    @Test
    void aRecoveryDropsASplitThatWasNeverPublished() {
        fill();
        parent.send(SPLIT_BEGIN, prepareSplit());

        parent.send(RESTORE_MARK, mark(TokenRange.fullCircle(), 1).build());
        parent.fixture.ofIncarnation(2);
        purge();

        assertThat(parent.meta().range().isFullCircle()).isTrue();
        assertThat(lower.stream().map(parent::value)).containsExactly("once", "ttl", "leased");
        assertThat(parent.fixture.records().keySet()).noneMatch(key -> key[0] == InternalKey.SESSION);
    }

    @Test
    void aRecoveryAppliesAPublishedSplitThatTheSurvivorLacks() {
        fill();

        parent.send(
                RESTORE_MARK,
                mark(new TokenRange(MIDDLE, Token.MAX), 2).setSplit(SPLIT).build());

        ShardState child = child(2);
        assertThat(child.meta())
                .extracting(ShardMeta::range, ShardMeta::rangeEpoch, ShardMeta::revision)
                .containsExactly(LOWER, 2L, 1_000 + ShardMeta.SKIPPED_REVISIONS);
        assertThat(child.keys() - child.internalCounts().records()).isEqualTo(3);
        assertThat(child.internalCounts().historyBytes()).isZero();
        assertThat(parent.meta().range()).isEqualTo(new TokenRange(MIDDLE, Token.MAX));
    }
}

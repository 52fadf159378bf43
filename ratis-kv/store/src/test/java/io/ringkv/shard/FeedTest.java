package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Feature;
import io.ringkv.common.Seeds;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.RetainOp;
import io.ringkv.shard.history.FeedPins;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.shardlog.proto.SplitBeginOp;
import io.ringkv.shardlog.proto.TrimOp;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.ReplicaEngines;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.feed.ReplicaFeed;
import io.ringkv.store.query.HistoryQueries;
import io.ringkv.store.query.QueryResult;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.table.FailingFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Invariant: a replica's feed gives exactly the changes that its history has, or nothing. It has all those after the
 * oldest pin, unless its files were damaged, exceeded their room, or lie before a snapshot that it has received.
 */
class FeedTest {
    private static final TokenRange RING = TokenRange.fullCircle();

    private final ReplicaEngines engines = new ReplicaEngines(new EngineServices(
            new MapDbStoreProvider(MapDbOptions.DEFAULTS),
            Runnable::run,
            new DiskReserve(),
            new WriteBufferBudget(1L << 30),
            EngineSettings.DEFAULTS));
    private final ShardFixture model = new ShardFixture();
    private final List<byte[]> log = new ArrayList<>();
    private final List<ShardEngine> opened = new ArrayList<>();

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set by start
    private AllWorkloads clients;

    @SuppressWarnings("NullAway.Init") // set by start
    private ShardEngine engine;

    private Path store = Path.of("");

    static long[] seeds() {
        return Seeds.of(30);
    }

    @AfterEach
    void close() {
        opened.forEach(ShardEngine::close);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void equalsTheHistoryThroughCrashesRestartsSnapshotsAndMoves(long seed) throws Exception {
        Random random = new Random(seed);
        start(seed);
        clients.send(Opcode.RETAIN, RetainOp.getDefaultInstance());
        long pinned = cut();
        long complete = pinned;
        SnapshotFile snapshot = snapshot();
        for (int round = 0; round < 12; round++) {
            run(random.nextInt(400));
            switch (random.nextInt(8)) {
                case 0 -> crash(snapshot);
                case 1 -> {
                    engine.close();
                    open(store);
                }
                case 2 -> snapshot = snapshot();
                case 3 -> {
                    crash(snapshot);
                    engine.load(snapshot);
                }
                case 4 -> {
                    open(newStore());
                    engine.load(snapshot);
                    complete = Math.max(pinned, meta().revision());
                }
                case 5 -> {
                    long next = cut();
                    run(50);
                    clients.send(
                            Opcode.RETAIN,
                            RetainOp.newBuilder().setFeed(true).setUnpin(pinned).build());
                    pinned = next;
                    complete = next;
                }
                case 6 -> {
                    engine.close();
                    complete = damage(random) ? model.meta().revision() : complete;
                    open(store);
                }
                default ->
                    clients.send(
                            Opcode.DELETE_RANGE,
                            DeleteRangeOp.class,
                            "span { start: 'k1' end: 'k2' tokens { start_exclusive: 1 end_inclusive: 1 } }");
            }
            catchUp();
            long end = meta().revision();
            assertThat(inFeed(complete)).as("round %d", round).isEqualTo(inHistory(complete, end));
            for (int i = 0; i < 5; i++) {
                long after = pinned + random.nextInt((int) (end - pinned + 1));
                QueryResult page = HistoryQueries.changesInFeed(engine.reader(), meta(), read(RING), after);
                if (page != null) {
                    assertThat(changesOf(page)).isEqualTo(inHistory(after, page.revision()));
                }
            }
        }
    }

    @Test
    void theChildOfASplitHasTheChangesFromBeforeIt() throws Exception {
        start(1);
        clients.send(Opcode.RETAIN, RetainOp.getDefaultInstance());
        long pinned = cut();
        run(1_000);
        long hold = hold();
        TokenRange half = new TokenRange(RING.startExclusive(), new Token(Long.MAX_VALUE));
        catchUp();
        List<Change> expected = readAll(pinned, hold, after -> history(half, after, hold));
        SplitBeginOp begin = KeyspaceShard.parse(
                "split { token: %d child_shard: 4 child_group_id: 'group-0000000004' } replica_epoch: 1 hold: %d"
                        .formatted(Long.MAX_VALUE, hold),
                SplitBeginOp.class);
        // The parent's next writes share the entry.
        model.control(Opcode.SPLIT_BEGIN, begin);
        for (int i = 0; i < 10; i++) {
            model.opening(77, i + 1, ShardFixture.put("later" + i, "v"));
        }
        clients.log.add(model.entry());
        long split = model.apply(clients.log.get(clients.log.size() - 1)).get(0).revision();
        catchUp();
        assertThat(meta().revision()).isGreaterThan(split + 1);

        Path inherited = directory.resolve("child");
        ReplicaFeed.inherit(ReplicaFeed.beside(store), split, inherited);
        ReplicaFeed child = new ReplicaFeed(inherited);

        List<Long> revisions = new ArrayList<>();
        for (long after = pinned; after < split; ) {
            ReplicaFeed.Page page = Objects.requireNonNull(child.read(after, split));
            page.changes().stream()
                    .filter(change -> half.contains(InternalKey.tokenOf(change.dataKey())))
                    .forEach(change -> revisions.add(change.revision()));
            after = page.through();
        }
        assertThat(revisions)
                .isNotEmpty()
                .isEqualTo(expected.stream()
                        .map(change -> change.getEntry().getModRevision())
                        .toList());
        assertThat(HistoryQueries.changesInFeed(engine.reader(), meta(), read(half), pinned))
                .isNull();
    }

    @Test
    void turnsOnNoHistoryAndEndsWithItsLastPin() throws Exception {
        start(1);
        long pinned = cut();
        run(3_000);
        assertThat(model.state().internalCounts().historyBytes()).isZero();
        assertThat(inFeed(pinned)).hasSizeGreaterThan(300);
        assertThat(files()).isNotEmpty();

        clients.expireAfter(76 * 60_000);
        catchUp();

        assertThat(model.state().control().getFeedPinsList()).isEmpty();
        assertThat(ReplicaFeed.beside(store)).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 500})
    void hasAllChangesAfterAnHourWithoutARenewal(int operations) throws Exception {
        start(1);
        long pinned = cut();
        run(operations);
        clients.expireAfter(61 * 60_000);
        run(operations);
        long next = cut();
        catchUp();

        assertThat(next).isGreaterThan(pinned);
        assertThat(inFeed(pinned)).hasSizeGreaterThanOrEqualTo(operations / 10);
    }

    @Test
    void aPinThatIsNotRenewedHoldsBackAKeyspaceForTenMinutes() throws Exception {
        start(1);
        cut();
        ControlRecord control = model.state().control();
        long since = control.getFeedPins(0).getSinceMillis();

        assertThat(FeedPins.holdingKeyspaces(control, since + 10 * 60_000)).hasSize(1);
        assertThat(FeedPins.holdingKeyspaces(control, since + 11 * 60_000)).isEmpty();
    }

    @Test
    void aDirectoryThatFailsWhileItIsListedFailsNeitherAReadNorASplit() throws Exception {
        start(1);
        long pinned = cut();
        run(3_000);
        long end = meta().revision();
        engine.close();
        FailingFileSystem disk = new FailingFileSystem();
        Path failing = disk.wrap(ReplicaFeed.beside(store));

        disk.breaksNextListing = true;
        ReplicaFeed.inherit(failing, end, directory.resolve("child"));
        assertThat(directory.resolve("child")).doesNotExist();
        disk.breaksNextListing = true;
        assertThat(new ReplicaFeed(failing).read(pinned, end)).isNull();
    }

    @Test
    void oneReadThatHasRoomReachesThePresentRevision() throws Exception {
        start(1);
        long pinned = cut();
        for (int i = 0; i < 20; i++) {
            clients.send(Opcode.PUT, ShardFixture.put("k", "v".repeat(10_000)));
        }
        catchUp();

        QueryResult page =
                Objects.requireNonNull(HistoryQueries.changesInFeed(engine.reader(), meta(), read(RING), pinned));

        assertThat(files()).isNotEmpty();
        assertThat(page.revision()).isEqualTo(meta().revision());
        assertThat(changesOf(page)).hasSize(20);
    }

    @Test
    void dropsItsOldestChangesBeyondItsRoom() throws Exception {
        int room = 300_000;
        start(1);
        long pinned = cut();
        clients.send(Opcode.TRIM, TrimOp.newBuilder().setRoomBytes(room).build());
        for (int i = 0; i < 300; i++) {
            clients.send(Opcode.PUT, ShardFixture.put("k", "v".repeat(10_000)));
        }
        catchUp();

        assertThat(files().stream().mapToLong(file -> file.toFile().length()).sum())
                .isBetween(1L, (long) room)
                .isEqualTo(engine.reader().feedBytes());
        assertThat(HistoryQueries.changesInFeed(engine.reader(), meta(), read(RING), pinned))
                .isNull();
        assertThat(inFeed(meta().revision() - 10)).hasSize(10);
    }

    @Test
    void aFeedThatCannotBeWrittenFailsNoEntryAndBeginsAgain() throws Exception {
        start(1);
        long pinned = cut();
        run(10);
        DurableFiles.deleteTree(ReplicaFeed.beside(store));
        Files.createFile(ReplicaFeed.beside(store));

        run(3_000);

        assertThat(HistoryQueries.changesInFeed(engine.reader(), meta(), read(RING), pinned))
                .isNull();
        assertThat(inFeed(meta().revision() - 50)).isNotEmpty();
    }

    private void start(long seed) throws IOException {
        log.add(model.control(Opcode.CREATE_SHARD, ShardFixture.createBody(RING))
                .entry());
        log.add(model.control(Opcode.SET_LEVEL, ShardFixture.level(Feature.FEEDS.level()))
                .entry());
        log.forEach(model::apply);
        clients = new AllWorkloads(model, seed);
        for (String name : AllWorkloads.KEYSPACES) {
            clients.send(Opcode.KEYSPACE_ADMIN, KeyspaceAdminOp.class, "name: '" + name + "' id: 1 create {}");
        }
        open(newStore());
    }

    private Path newStore() {
        return directory.resolve("replica-" + opened.size()).resolve("engine");
    }

    private void open(Path next) throws IOException {
        store = next;
        engine = engines.open(ShardFixture.SHARD, 1, store, position -> true);
        opened.add(engine);
    }

    /** Continues on a copy of the files as they are. */
    private void crash(SnapshotFile snapshot) throws IOException, EngineFailedException {
        Path from = store.resolveSibling("");
        Path copy = newStore();
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolveSibling("").resolve(from.relativize(file)));
            }
        }
        open(copy);
        if (engine.applied().index() < snapshot.position().index()) {
            engine.load(snapshot);
        }
    }

    /** As a power loss or a bad disk may. Returns false if there is no file. */
    private boolean damage(Random random) throws IOException {
        List<Path> files = files();
        if (files.isEmpty()) {
            return false;
        }
        Path file = files.get(random.nextInt(files.size()));
        byte[] bytes = Files.readAllBytes(file);
        int at = random.nextInt(Math.max(1, random.nextBoolean() ? bytes.length : Math.min(24, bytes.length)));
        if (random.nextBoolean() || bytes.length == 0) {
            Files.write(file, Arrays.copyOf(bytes, at));
        } else {
            bytes[at] ^= (byte) (1 << random.nextInt(8));
            Files.write(file, bytes);
        }
        return true;
    }

    private List<Path> files() throws IOException {
        if (Files.notExists(ReplicaFeed.beside(store))) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(ReplicaFeed.beside(store))) {
            return files.sorted().toList();
        }
    }

    private SnapshotFile snapshot() throws IOException, EngineFailedException {
        catchUp();
        return engine.snapshot(Files.createTempDirectory(directory, "snapshot"), false)
                .join();
    }

    private long hold() {
        while (!model.state().transactions().parts().isEmpty()) {
            clients.commitOne();
        }
        return clients.send(Opcode.HOLD, HoldOp.getDefaultInstance()).revision();
    }

    private long cut() {
        HoldOp.Builder hold = HoldOp.newBuilder().setName(hold()).setRange(ShardMapMessages.toMessage(RING));
        long revision = clients.send(Opcode.CUT, hold.setFeed(true).build()).revision();
        assertThat(clients.send(Opcode.RELEASE, hold.build()).code()).isEqualTo(ErrorCode.OK);
        return revision;
    }

    private void run(int operations) throws EngineFailedException {
        clients.run(operations);
        catchUp();
    }

    private void catchUp() throws EngineFailedException {
        log.addAll(clients.log);
        clients.log.clear();
        for (int index = (int) engine.applied().index() + 1; index < log.size(); index++) {
            engine.apply(new Position(1, index), log.get(index));
        }
        assertThat(meta().revision()).isEqualTo(model.meta().revision());
    }

    private ShardMeta meta() {
        return Objects.requireNonNull(engine.reader().meta());
    }

    private static ChangesOp read(TokenRange range) {
        return ChangesOp.newBuilder()
                .setPrefix(true)
                .setRange(ShardMapMessages.toMessage(range))
                .build();
    }

    private List<Change> inFeed(long from) {
        return readAll(
                from,
                meta().revision(),
                after -> HistoryQueries.changesInFeed(engine.reader(), meta(), read(RING), after));
    }

    private List<Change> inHistory(long from, long through) {
        return readAll(from, through, after -> history(RING, after, through));
    }

    private QueryResult history(TokenRange range, long after, long through) {
        ChangesOp read = read(range).toBuilder().setThroughRevision(through).build();
        return engine.reader().query(view -> HistoryQueries.changes(view, read, after, 0));
    }

    private static List<Change> readAll(long from, long through, LongFunction<@Nullable QueryResult> pages) {
        List<Change> changes = new ArrayList<>();
        for (long after = from; after < through; ) {
            QueryResult page = Objects.requireNonNull(pages.apply(after), "the page after revision " + after);
            changes.addAll(changesOf(page));
            after = page.revision();
        }
        return changes;
    }

    private static List<Change> changesOf(QueryResult page) {
        return ((ChangesResult) Objects.requireNonNull(page.body(), page.sentence())).getChangesList();
    }
}

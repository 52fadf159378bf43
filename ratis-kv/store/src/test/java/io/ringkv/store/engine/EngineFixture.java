package io.ringkv.store.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ShardId;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardFixture;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.table.StoreCounters;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** An engine beside the pure state machine over a plain map, both fed with the same log. */
public final class EngineFixture implements AutoCloseable {

    public static final ShardId SHARD = ShardFixture.SHARD;
    static final int INCARNATION = 1;

    /** A budget with room for everything. */
    static final long LARGE_BUDGET = 1L << 30;

    /** A budget with room for nothing: each entry first flushes the one before it. */
    static final long NO_BUDGET = 1;

    final Path store;
    final Path outbox;
    public final HeldExecutor held = new HeldExecutor();

    public final WriteBufferBudget budget;
    public final RandomLog log;

    /** Small, so that records are evicted and filled all the time. */
    final ReadCache cache = new ReadCache(16, 4, 64 << 10);

    ShardFixture model = new ShardFixture();
    public ReplicaEngines engines;
    public ShardEngine engine;
    long next;
    private CompletableFuture<?> running = CompletableFuture.completedFuture(null);

    public EngineFixture(Path directory, StoreProvider stores, long budgetBytes, long seed, int maxValueBytes)
            throws IOException {
        this(directory, stores, budgetBytes, seed, maxValueBytes, null);
    }

    EngineFixture(
            Path directory,
            StoreProvider stores,
            long budgetBytes,
            long seed,
            int maxValueBytes,
            @Nullable Executor background)
            throws IOException {
        this.store = directory.resolve("engine");
        this.outbox = directory.resolve("outbox");
        this.budget = new WriteBufferBudget(budgetBytes);
        this.log = new RandomLog(seed, maxValueBytes);
        this.engines = new ReplicaEngines(new EngineServices(
                stores,
                background == null ? held : background,
                new DiskReserve(),
                budget,
                EngineSettings.DEFAULTS,
                cache,
                task -> {},
                new StoreCounters()));
        this.engine = open(position -> true);
    }

    ShardEngine open(Predicate<Position> known) throws IOException {
        return engines.open(SHARD, INCARNATION, store, known);
    }

    /** Runs snapshots when the test says so. */
    public static final class HeldExecutor implements Executor {
        private final Queue<Runnable> tasks = new ArrayDeque<>();

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        int size() {
            return tasks.size();
        }

        boolean isIdle() {
            return tasks.isEmpty();
        }

        public void runAll() {
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
        }
    }

    /** Feeds engine and model up to this index, exclusive, and compares every outcome. */
    public void applyUpTo(long end) throws EngineFailedException {
        for (; next < end; next++) {
            Position position = log.position(next);
            if (log.isForeign(next)) {
                engine.advance(position);
            } else {
                List<OperationOutcome> expected = model.apply(log.entry(next));
                EntryOutcome outcome = Objects.requireNonNull(engine.apply(position, log.entry(next)));
                assertThat(outcome.position()).isEqualTo(position);
                assertThat(outcome.operations()).isEqualTo(expected);
                ShardMeta meta = engine.reader().meta();
                assertThat(outcome.revision()).isEqualTo(meta == null ? 0 : meta.revision());
            }
            assertThat(engine.applied()).isEqualTo(position);
        }
    }

    /** Feeds the engine alone, as the log does after a restart, from behind its position up to the model's. */
    public static void replay(ShardEngine engine, RandomLog log, long end) throws EngineFailedException {
        for (long index = engine.applied().index() + 1; index < end; index++) {
            if (log.isForeign(index)) {
                engine.advance(log.position(index));
            } else {
                engine.apply(log.position(index), log.entry(index));
            }
        }
    }

    /** A model at this index, exclusive. */
    static ShardFixture modelAt(RandomLog log, long end) {
        ShardFixture model = new ShardFixture();
        for (long index = 0; index < end; index++) {
            if (!log.isForeign(index)) {
                model.apply(log.entry(index));
            }
        }
        return model;
    }

    void assertEqualsModel() {
        assertEquals(engine, model);
    }

    /** Every record, by every way of reading, and the digest. */
    static void assertEquals(ShardEngine engine, ShardFixture model) {
        EngineStats stats = engine.stats();
        assertThat(stats.digestHigh()).isEqualTo(model.state().digest().high());
        assertThat(stats.digestLow()).isEqualTo(model.state().digest().low());
        assertThat(stats.keys()).isEqualTo(model.state().keys());
        assertThat(stats.dataBytes()).isEqualTo(model.state().dataBytes());
        assertThat(stats.sessions()).isEqualTo(model.state().sessions().size());
        assertThat(stats.sessionBytes()).isEqualTo(model.state().sessions().bytes());
        assertThat(engine.reader().meta()).isEqualTo(model.state().meta());
        Reads.assertSameRecords(engine.reader(), model);
    }

    /** Starts a snapshot, which is linked if the stores have files. */
    CompletableFuture<SnapshotFile> startSnapshot() throws EngineFailedException {
        return engine.snapshot(outbox, !(engines.stores() instanceof MapDbStoreProvider));
    }

    /** Starts a snapshot unless the previous one is unfinished. */
    public void keepTakingSnapshots() throws EngineFailedException {
        if (running.isDone()) {
            running = startSnapshot();
        }
    }

    public SnapshotFile snapshot() throws IOException, EngineFailedException {
        return await(startSnapshot());
    }

    SnapshotFile spare() throws IOException, EngineFailedException {
        return await(engine.snapshot(outbox, true));
    }

    /** Runs what is held back, and returns the snapshot. */
    SnapshotFile await(CompletableFuture<SnapshotFile> snapshot) throws IOException {
        held.runAll();
        try {
            return snapshot.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e);
        }
    }

    @Override
    public void close() {
        engine.close();
    }
}

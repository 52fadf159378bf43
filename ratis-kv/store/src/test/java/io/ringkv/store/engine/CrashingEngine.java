package io.ringkv.store.engine;

import io.ringkv.shard.Position;
import io.ringkv.shard.ShardFixture;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies a random log in an endless loop, taking snapshots, closing and opening again, until it is killed. Each time
 * it has opened an engine it compares the state with the pure state machine and says where the state came from.
 */
final class CrashingEngine {

    private static final int SNAPSHOT_EVERY = 23;

    private final Path directory;
    private final RandomLog log;
    private final Random random;
    private final PrintStream out;
    private final ExecutorService background = Executors.newFixedThreadPool(3);
    private final ReplicaEngines engines;

    /** Every second time, the store is refused, so that a snapshot is loaded. */
    private int opened;

    CrashingEngine(Path directory, long logSeed, long seed, PrintStream out) {
        this.directory = directory;
        this.log = new RandomLog(logSeed, 3_000);
        this.random = new Random(seed);
        this.out = out;
        this.engines = new ReplicaEngines(new EngineServices(
                new MapDbStoreProvider(new MapDbOptions(1 << 20, 0)),
                background,
                new DiskReserve(),
                new WriteBufferBudget(128 << 10),
                new EngineSettings(0, 10_000)));
    }

    /** Arguments: directory, seed of the log, seed of this run. */
    public static void main(String[] arguments) throws Exception {
        PrintStream out = new PrintStream(new java.io.FileOutputStream(java.io.FileDescriptor.out), true);
        CrashingEngine life = new CrashingEngine(
                Path.of(arguments[0]), Long.parseLong(arguments[1]), Long.parseLong(arguments[2]), out);
        while (true) {
            life.liveOnce();
        }
    }

    /** Opens, checks, applies for a while, closes cleanly. */
    void liveOnce() throws Exception {
        ShardEngine engine = open();
        CompletableFuture<?> snapshot = CompletableFuture.completedFuture(null);
        boolean hasSnapshot = newestSnapshot() != null;
        long end = engine.applied().index() + 50 + random.nextInt(200);
        for (long index = engine.applied().index() + 1; index < end; index++) {
            if (log.isForeign(index)) {
                engine.advance(log.position(index));
            } else {
                engine.apply(log.position(index), log.entry(index));
            }
            if (index % SNAPSHOT_EVERY == 0 && snapshot.isDone()) {
                snapshot = engine.snapshot(outbox(), false);
            }
        }
        // Closing cancels a snapshot, so on a slow disk none might ever be completed.
        if (!hasSnapshot) {
            engine.snapshot(outbox(), false).join();
        }
        engine.close();
    }

    /** An engine with the state that the files give, compared with what the log says it must be. */
    ShardEngine open() throws Exception {
        ShardEngine engine = engines.open(
                EngineFixture.SHARD,
                EngineFixture.INCARNATION,
                directory.resolve("engine"),
                position -> opened++ % 2 == 0);
        String source = "kept";
        if (engine.applied().equals(Position.NONE)) {
            SnapshotFile newest = newestSnapshot();
            source = newest == null ? "empty" : "snapshot";
            if (newest != null) {
                engine.load(newest);
            }
        }
        ShardFixture model = EngineFixture.modelAt(log, engine.applied().index() + 1);
        EngineFixture.assertEquals(engine, model);
        out.println("opened " + source + " " + engine.applied().index());
        return engine;
    }

    private @Nullable SnapshotFile newestSnapshot() throws IOException {
        SnapshotFile newest = null;
        for (Path file : snapshots()) {
            String name = file.getFileName().toString();
            if (name.endsWith(".new")) {
                Files.delete(file);
                continue;
            }
            long index = Long.parseLong(name.substring(name.lastIndexOf('-') + 1));
            if (newest == null || index > newest.position().index()) {
                newest = new SnapshotFile(file, log.position(index), Files.size(file));
            }
        }
        return newest;
    }

    private List<Path> snapshots() throws IOException {
        Files.createDirectories(outbox());
        try (Stream<Path> files = Files.list(outbox())) {
            return files.filter(file -> !file.toString().endsWith(".part")).toList();
        }
    }

    private Path outbox() {
        return directory.resolve("outbox");
    }

    void end() {
        background.shutdown();
    }
}

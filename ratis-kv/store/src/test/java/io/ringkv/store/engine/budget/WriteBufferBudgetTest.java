package io.ringkv.store.engine.budget;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.memory.MemoryBudget;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardFixture;
import io.ringkv.store.engine.EngineFixture;
import io.ringkv.store.engine.FaultyStores;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.storage.MemoryStoreProvider;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Invariant: the buffers of all replicas together stay within the budget, and give all of it back. */
class WriteBufferBudgetTest {

    private static final String VALUE = "v".repeat(128);

    @TempDir
    private Path directory;

    @Test
    void defaultBudgetOfOneGibibyteHolds100000Keys() throws Exception {
        long budget = new MemoryBudget(1L << 30, 1).writeBufferBytes();
        FaultyStores stores = new FaultyStores();
        stores.fault = FaultyStores.Fault.DISK_FULL; // Any write to the store fails the test.
        try (EngineFixture fixture = new EngineFixture(directory, stores, budget, 1, 10)) {
            fixture.applyUpTo(1);
            put(fixture.engine, 0, 100_000);
            long filled = fixture.budget.usedBytes();
            assertThat(filled).isBetween(100_000L * (16 + 128), 24L << 20);

            put(fixture.engine, 0, 20_000);

            assertThat(fixture.budget.usedBytes()).as("overwritten in place").isEqualTo(filled);
        }
    }

    @Test
    void manyReplicasExceedTheBudgetByAtMostOneEntry() throws Exception {
        try (EngineFixture fixture = new EngineFixture(directory, new MemoryStoreProvider(), 1 << 20, 1, 10)) {
            List<ShardEngine> engines = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                engines.add(open(fixture, "replica" + i));
            }
            for (int round = 0; round < 10; round++) {
                for (ShardEngine engine : engines) {
                    put(engine, 20 * round, 20);
                    assertThat(fixture.budget.usedBytes()).isBetween(1L, (1L << 20) + (64 << 10));
                }
                fixture.held.runAll();
            }
            for (ShardEngine engine : engines) {
                ScanRange all = new ScanRange(new byte[0], null, 1_000, 1 << 20, true);
                assertThat(engine.reader().scan(all).records()).hasSize(200);
                engine.close();
            }
            assertThat(fixture.budget.usedBytes()).isZero();
        }
    }

    @Test
    void idleReplicaGivesItsMemoryToABusyOne() throws Exception {
        try (EngineFixture fixture = new EngineFixture(directory, new MemoryStoreProvider(), 1 << 20, 1, 10)) {
            ShardEngine idle = open(fixture, "idle");
            put(idle, 0, 4_000);
            long full = fixture.budget.usedBytes();
            fixture.applyUpTo(1);
            for (int round = 0; round < 20; round++) {
                put(fixture.engine, 0, 2_000);
                fixture.held.runAll();
            }

            long before = fixture.budget.usedBytes();
            idle.close();
            assertThat(fixture.budget.usedBytes()).isEqualTo(before).isBetween(2_000L * 144, full + (1 << 18));
        }
    }

    @Test
    void loadingASnapshotReturnsTheMemoryOfAllBuffers() throws Exception {
        try (EngineFixture fixture = new EngineFixture(directory, new MemoryStoreProvider(), 1 << 20, 1, 10)) {
            fixture.applyUpTo(50);
            SnapshotFile snapshot = fixture.snapshot();
            fixture.applyUpTo(60);
            fixture.keepTakingSnapshots();
            fixture.applyUpTo(70);
            Path received = Files.copy(snapshot.path(), directory.resolve("received"));

            fixture.engine.load(new SnapshotFile(received, snapshot.position(), snapshot.sizeBytes()));

            assertThat(fixture.budget.usedBytes()).isZero();
        }
    }

    private ShardEngine open(EngineFixture fixture, String name) throws Exception {
        ShardEngine engine = fixture.engines.open(EngineFixture.SHARD, 1, directory.resolve(name), position -> false);
        EngineFixture.replay(engine, fixture.log, 1);
        return engine;
    }

    /** Puts keys of 16 bytes, at most 100 per entry. */
    private static void put(ShardEngine engine, int first, int count) throws Exception {
        ShardFixture writer = ShardFixture.created();
        for (int done = 0; done < count; ) {
            long index = engine.applied().index() + 1;
            for (int i = 0; i < 100 && done < count; i++, done++) {
                String key = Long.toString(1_000_000_000_000_000L + first + done);
                writer.opening(1, 100 * index + i, 100 * index, ShardFixture.put(key, VALUE));
            }
            engine.apply(new Position(1, index), writer.entry());
        }
    }
}

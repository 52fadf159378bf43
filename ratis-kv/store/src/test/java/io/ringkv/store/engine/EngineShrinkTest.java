package io.ringkv.store.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardFixture;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.TableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Invariant: a request to shrink the store changes no record, and is always answered. */
class EngineShrinkTest {
    private static final int KEYS = 50;
    private static final long EMPTY_BYTES = 2L << 20;

    private final ShardFixture writer = ShardFixture.created();

    @TempDir
    private Path directory;

    private EngineFixture fixture;
    private long index;

    @BeforeEach
    void fillTheStore() throws Exception {
        fixture = new EngineFixture(
                directory, new MapDbStoreProvider(MapDbOptions.DEFAULTS), EngineFixture.NO_BUDGET, 1, 10);
        fixture.applyUpTo(1);
        for (int key = 0; key < KEYS; key++) {
            apply(ShardFixture.put("key" + key, "v".repeat(100_000)));
        }
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private void apply(MessageLite operation) throws EngineFailedException {
        index++;
        writer.opening(1, index, index, operation);
        fixture.engine.apply(new Position(1, index), writer.entry());
    }

    private void deleteAllButOne() throws EngineFailedException {
        for (int key = 1; key < KEYS; key++) {
            apply(ShardFixture.delete("key" + key));
        }
    }

    private List<File> stores() {
        return List.of(Objects.requireNonNull(
                fixture.store.toFile().listFiles(file -> file.getName().startsWith("store-"))));
    }

    @Test
    void replacesAStoreOfDeletedKeysAndKeepsWhatIsWrittenMeanwhile() throws Exception {
        deleteAllButOne();
        CompletableFuture<Void> shrunk = fixture.engine.shrinkStore();

        apply(ShardFixture.put("late", "value"));
        assertThat(shrunk).isNotDone();
        fixture.held.runAll();

        assertThat(shrunk).isCompleted();
        assertThat(stores()).singleElement().extracting(File::length).isEqualTo(EMPTY_BYTES);
        assertThat(fixture.engine.reader().get(ShardFixture.utf8("key0"))).isNotNull();
        assertThat(fixture.engine.reader().get(ShardFixture.utf8("key1"))).isNull();
        assertThat(fixture.engine.reader().get(ShardFixture.utf8("late"))).isNotNull();
    }

    @Test
    void keepsAStoreThatIsFull() throws Exception {
        var unused = fixture.engine.shrinkStore();
        fixture.snapshot();
        List<File> before = stores();
        CompletableFuture<Void> shrunk = fixture.engine.shrinkStore();

        fixture.snapshot();

        assertThat(shrunk).isCompleted();
        assertThat(stores()).isEqualTo(before);
    }

    @Test
    void reportsARebuildThatWasCancelled() throws Exception {
        deleteAllButOne();
        List<File> before = stores();
        CompletableFuture<Void> shrunk = fixture.engine.shrinkStore();

        fixture.engine.giveUpSnapshot();
        assertThat(shrunk).isCompletedExceptionally();
        assertThat(stores()).isEqualTo(before);
    }

    @Test
    void aTickFreesTheSpaceOfDeletedKeysAndAsksForANewSnapshot() throws Exception {
        fixture.close();
        fixture = new EngineFixture(
                directory, new MapDbStoreProvider(MapDbOptions.DEFAULTS), EngineFixture.LARGE_BUDGET, 1, 10);
        fixture.engine.apply(new Position(1, ++index), fixture.log.entry(RandomLog.LEVEL_3_AT));
        for (int key = 0; key < 20; key++) {
            apply(ShardFixture.put("done" + key, "v".repeat(1_000_000)));
        }
        fixture.snapshot();
        List<File> before = stores();
        tick(1);
        assertThat(stores()).isEqualTo(before);
        assertThat(fixture.engine.storeStatus().replacedBytes()).isZero();

        for (int key = 0; key < 20; key++) {
            apply(ShardFixture.delete("done" + key));
        }
        tick(1);

        assertThat(stores().stream().mapToLong(File::length).sum()).isLessThan(8 << 20);
        assertThat(fixture.engine.storeStatus().replacedBytes())
                .isGreaterThan(fixture.engine.stats().dataBytes());
    }

    private void tick(int times) {
        for (int tick = 0; tick < times; tick++) {
            fixture.engine.tick();
            fixture.held.runAll();
        }
    }

    @Test
    void aTickRepeatsAMergeThatFailed() throws Exception {
        fixture.close();
        FaultyStores disk = new FaultyStores();
        fixture = new EngineFixture(directory.resolve("faulty"), disk, EngineFixture.NO_BUDGET, 1, 10);
        fixture.applyUpTo(1);
        for (int write = 0; write < 30; write++) {
            apply(ShardFixture.put("key" + write % 4, "v".repeat(1_000_000)));
        }
        disk.fault = FaultyStores.Fault.DISK_FULL;
        fixture.held.runAll();
        assertThat(tables()).isGreaterThan(1);

        disk.fault = FaultyStores.Fault.NONE;
        tick(40);

        assertThat(tables()).isOne();
    }

    private int tables() throws IOException {
        return new StoredState(TableFiles.manifestIn(fixture.store), (key, record) -> {})
                .tables()
                .size();
    }
}

package io.ringkv.store.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.Await;
import io.ringkv.file.SnapshotParts;
import io.ringkv.shard.Position;
import io.ringkv.store.storage.MemoryStoreProvider;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.snapshot.SnapshotCorruptException;
import io.ringkv.store.storage.table.SnapshotKind;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Invariant: a snapshot is the state at one position, whatever is applied meanwhile; and nothing applied is ever lost.
 */
class EngineSnapshotTest {

    @TempDir
    private Path directory;

    private EngineFixture fixture(long seed) throws Exception {
        return fixture("MapDb", seed, EngineFixture.LARGE_BUDGET);
    }

    private EngineFixture fixture(String store, long seed, long budgetBytes) throws Exception {
        return new EngineFixture(directory.resolve(store + seed), stores(store), budgetBytes, seed, 300);
    }

    private static StoreProvider stores(String name) {
        StoreProvider mapDb = new MapDbStoreProvider(new MapDbOptions(1 << 20, 0));
        return switch (name) {
            case "Memory" -> new MemoryStoreProvider();

            default -> mapDb;
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"Memory", "MapDb"})
    void holdsTheStateAtItsStart(String store) throws Exception {
        for (long seed = 0; seed < 4; seed++) {
            try (EngineFixture fixture = fixture(store, seed, EngineFixture.LARGE_BUDGET)) {
                fixture.applyUpTo(200);
                CompletableFuture<SnapshotFile> started = fixture.startSnapshot();
                fixture.applyUpTo(300);
                fixture.assertEqualsModel();
                assertThat(started).isNotDone();
                SnapshotFile snapshot = fixture.await(started);
                fixture.applyUpTo(330);

                assertThat(snapshot.position()).isEqualTo(fixture.log.position(199));
                assertThat(snapshot.sizeBytes()).isEqualTo(Files.size(snapshot.path()));
                assertLoadsAs(fixture, snapshot, 200);
                fixture.applyUpTo(400);
                fixture.assertEqualsModel();
            }
        }
    }

    /** Loads into another engine, compares, replays the rest, compares again. */
    private void assertLoadsAs(EngineFixture source, SnapshotFile snapshot, long end) throws Exception {
        Path other = directory.resolve("loaded-" + snapshot.path().getFileName());
        ShardEngine loaded =
                source.engines.open(EngineFixture.SHARD, EngineFixture.INCARNATION, other, position -> false);
        loaded.load(snapshot);
        assertThat(loaded.applied()).isEqualTo(snapshot.position());
        EngineFixture.assertEquals(loaded, EngineFixture.modelAt(source.log, end));
        EngineFixture.replay(loaded, source.log, source.next);
        EngineFixture.assertEquals(loaded, source.model);
        loaded.close();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aDiscardedSnapshotLeavesNoFile(boolean isSpare, boolean isWritten) throws Exception {
        try (EngineFixture fixture = fixture(3)) {
            fixture.applyUpTo(610);
            CompletableFuture<SnapshotFile> snapshot =
                    fixture.engine.snapshot(Files.createDirectories(fixture.outbox), isSpare);
            if (isWritten) {
                assertThat(fixture.await(snapshot).path()).exists();
            }

            SnapshotFile.discard(snapshot);
            fixture.held.runAll();

            assertThat(fixture.outbox).isEmptyDirectory();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"Memory", "MapDb"})
    void everyMixtureOfLayersReadsAsTheState(String store) throws Exception {
        try (EngineFixture fixture = fixture(store, 9, EngineFixture.LARGE_BUDGET)) {
            for (int round = 0; round < 12; round++) {
                fixture.keepTakingSnapshots();
                fixture.applyUpTo(fixture.next + 20 + round);
                fixture.assertEqualsModel();
                if (round % 3 == 2) {
                    fixture.held.runAll();
                }
            }
        }
    }

    @Test
    void closingDuringASnapshotLosesNothing() throws Exception {
        EngineFixture fixture = fixture(5);
        fixture.applyUpTo(50);
        fixture.keepTakingSnapshots();
        fixture.applyUpTo(250);
        fixture.engine.close();

        ShardEngine reopened = fixture.open(position -> true);

        assertThat(reopened.applied()).isEqualTo(fixture.log.position(249));
        EngineFixture.assertEquals(reopened, fixture.model);
        reopened.close();
    }

    @Test
    void snapshotsFollowOneAnother() throws Exception {
        try (EngineFixture fixture = fixture(6)) {
            for (long end = 100; end <= 900; end += 200) {
                fixture.applyUpTo(end);
                SnapshotFile snapshot = fixture.snapshot();
                assertThat(snapshot.position()).isEqualTo(fixture.log.position(end - 1));
                assertLoadsAs(fixture, snapshot, end);
            }
        }
    }

    @Test
    void nothingBeginsWithoutAShardAndOneSnapshotIsWrittenAtATime() throws Exception {
        try (EngineFixture fixture = fixture(7)) {
            assertThat(fixture.startSnapshot()).isCancelled();
            assertThat(fixture.held.isIdle()).isTrue();
            fixture.applyUpTo(10);

            CompletableFuture<SnapshotFile> first = fixture.startSnapshot();
            CompletableFuture<SnapshotFile> second = fixture.startSnapshot();
            assertThat(fixture.held.size()).as("threads that are asked for").isOne();
            fixture.held.runAll();

            SnapshotFile.discard(first);
            assertLoadsAs(fixture, second.join(), 10);
        }
    }

    @Test
    void applyingWaitsForAFlushWhenTheBudgetIsFull() throws Exception {
        FaultyStores stores = new FaultyStores();
        try (EngineFixture fixture = new EngineFixture(directory, stores, EngineFixture.NO_BUDGET, 8, 10)) {
            fixture.applyUpTo(40);
            stores.newStores.drainPermits();
            FutureTask<Boolean> applied = new FutureTask<>(() -> {
                fixture.applyUpTo(60);
                return true;
            });
            new Thread(applied).start();
            Await.until(stores.newStores::hasQueuedThreads);
            Await.until(fixture.engine::isHeldUp);

            stores.newStores.release(1_000);
            applied.get();
            assertThat(fixture.engine.isHeldUp()).isFalse();
            fixture.assertEqualsModel();
        }
    }

    @Test
    void aSpareSharesNoFileWithTheStoreThatWroteOrLoadedIt() throws Exception {
        try (EngineFixture fixture = fixture(8)) {
            fixture.applyUpTo(RandomLog.LEVEL_3_AT);
            assertThat(SnapshotKind.of(fixture.snapshot().path()))
                    .as("below level 3")
                    .isEqualTo(SnapshotKind.OTHER);
            fixture.applyUpTo(610);
            SnapshotFile spare = fixture.spare();
            assertThat(SnapshotKind.of(spare.path())).isEqualTo(SnapshotKind.SPARE);
            assertLoadsAs(fixture, spare, 610);

            fixture.engine.loadVerified(spare);

            fixture.assertEqualsModel();
            assertThat(SnapshotParts.list(spare.path()))
                    .isNotEmpty()
                    .allSatisfy(part ->
                            assertThat(Files.getAttribute(part, "unix:nlink")).isEqualTo(1));
        }
    }

    @Test
    void damageInTheStoreNeverReachesASpare() throws Exception {
        try (EngineFixture fixture = fixture(8)) {
            fixture.applyUpTo(620);
            var unused = fixture.engine.shrinkStore();
            SnapshotFile linked = fixture.snapshot();
            try (RandomAccessFile file = new RandomAccessFile(
                    SnapshotParts.list(linked.path()).get(0).toFile(), "rw")) {
                file.seek((1 << 20) + 5_000);
                file.writeLong(-1);
            }
            SnapshotParts.delete(linked.path());

            assertThatThrownBy(fixture::spare).isInstanceOf(CancellationException.class);

            assertThat(fixture.engine.isDamaged()).isTrue();
            assertThat(fixture.outbox).isEmptyDirectory();
        }
    }

    @Test
    void aLinkedSnapshotSharesTheTablesAndTheirDamage() throws Exception {
        try (EngineFixture fixture = fixture(8)) {
            fixture.applyUpTo(620);
            // Afterwards, no merge replaces the table that the snapshot shares.
            var unused = fixture.engine.shrinkStore();
            SnapshotFile linked = fixture.snapshot();
            assertThat(SnapshotKind.of(linked.path())).isEqualTo(SnapshotKind.LINKED);
            File part =
                    Objects.requireNonNull(fixture.outbox.toFile().listFiles((in, name) -> name.endsWith(".part")))[0];
            assertThat(Files.getAttribute(part.toPath(), "unix:nlink")).isEqualTo(2);
            assertLoadsAs(fixture, linked, 620);

            try (RandomAccessFile file = new RandomAccessFile(part, "rw")) {
                file.seek((1 << 20) + 5_000);
                file.writeLong(-1);
            }
            assertThatThrownBy(() -> fixture.engines.verify(EngineFixture.SHARD, 1, linked))
                    .isInstanceOf(SnapshotCorruptException.class);
            fixture.engine.scrub();
            fixture.held.runAll();
            assertThat(fixture.engine.failure()).contains("STORE_CORRUPT");
            assertThat(fixture.engine.isDamaged()).isTrue();
            fixture.engine.close();
            assertThat(fixture.store).isEmptyDirectory();
            assertThat(TableFiles.manifestIn(TableFiles.damagedOf(fixture.store)))
                    .exists();
        }
    }

    @Test
    void diskThatRefusesASnapshotDoesNotFailTheReplica() throws Exception {
        try (EngineFixture fixture = fixture(10)) {
            fixture.applyUpTo(50);
            Path blocked = directory.resolve("blocked");
            Files.writeString(blocked, "a file where a directory should be");
            CompletableFuture<SnapshotFile> refused = fixture.engine.snapshot(blocked, false);
            fixture.applyUpTo(80);
            // The caller must be told, or the snapshot would be retried immediately and endlessly.
            assertThatThrownBy(() -> fixture.await(refused)).isInstanceOf(IOException.class);
            assertThat(fixture.engine.failure()).isNull();
            assertThat(fixture.held.isIdle()).as("nothing is begun with it").isTrue();

            fixture.applyUpTo(120);
            assertThat(fixture.snapshot().position()).isEqualTo(fixture.log.position(119));
            fixture.assertEqualsModel();
        }
    }

    @Test
    void backgroundThatTakesNoMoreTasksDoesNotFailTheReplica() throws Exception {
        ExecutorService gone = Executors.newSingleThreadExecutor();
        gone.shutdown();
        try (EngineFixture fixture =
                new EngineFixture(directory, stores("MapDb"), EngineFixture.LARGE_BUDGET, 1, 10, gone)) {
            fixture.applyUpTo(50);
            CompletableFuture<SnapshotFile> snapshot = fixture.startSnapshot();
            fixture.applyUpTo(90);
            fixture.assertEqualsModel();
            fixture.engine.close();
            assertThat(snapshot).isCancelled();
        }
    }

    @Test
    void receivedSnapshotReplacesTheStateEvenWhileOneIsWritten() throws Exception {
        try (EngineFixture source = fixture(11);
                EngineFixture target = fixture("Memory", 11, EngineFixture.LARGE_BUDGET)) {
            source.applyUpTo(300);
            SnapshotFile snapshot = source.snapshot();
            target.applyUpTo(100);
            target.keepTakingSnapshots();
            target.applyUpTo(120);

            target.engine.pause();
            target.engine.load(snapshot);

            assertThat(target.engine.applied()).isEqualTo(snapshot.position());
            target.held.runAll();
            EngineFixture.assertEquals(target.engine, source.model);
            target.model = source.model;
            target.next = 300;
            target.applyUpTo(400);
            target.assertEqualsModel();
            assertThat(target.snapshot().position()).isEqualTo(target.log.position(399));
            source.model = EngineFixture.modelAt(source.log, 300);
        }
    }

    @Test
    void configurationTravelsWithSnapshotsAndReplacesTheOneBefore() throws Exception {
        try (EngineFixture fixture = fixture(12)) {
            fixture.applyUpTo(20);
            fixture.engine.configure(new byte[] {1, 2, 3});
            SnapshotFile snapshot = fixture.snapshot();

            StoredState loaded = new StoredState(snapshot.path(), (key, record) -> {});
            assertThat(loaded.configuration()).containsExactly(1, 2, 3);
        }
    }

    @Test
    void unusableSnapshotIsRefusedAndAnotherMayFollow() throws Exception {
        try (EngineFixture source = fixture(13);
                EngineFixture target = fixture(14)) {
            source.applyUpTo(300);
            SnapshotFile good = source.snapshot();
            byte[] bytes = Files.readAllBytes(good.path());
            bytes[bytes.length / 2] ^= 4;
            Path damaged = directory.resolve("damaged");
            Files.write(damaged, bytes);
            target.applyUpTo(10);
            target.engine.pause();

            for (SnapshotFile bad : new SnapshotFile[] {
                new SnapshotFile(damaged, good.position(), bytes.length),
                new SnapshotFile(good.path(), new Position(1, 1), bytes.length),
                new SnapshotFile(directory.resolve("missing"), good.position(), bytes.length)
            }) {
                assertThatThrownBy(() -> target.engine.load(bad)).isInstanceOf(IOException.class);
                assertThat(target.engine.applied())
                        .as("empty, not as it was before")
                        .isEqualTo(Position.NONE);
                assertThatThrownBy(() -> target.engine.reader().meta()).isInstanceOf(EngineClosedException.class);
            }
            assertThat(target.engine.failure()).isNull();

            target.engine.load(good);
            EngineFixture.assertEquals(target.engine, source.model);
            assertThat(ReplicaEngineContract.files(target.store)).hasSize(2);
        }
    }

    @Test
    void snapshotOfAnotherShardOrIncarnationIsRefused() throws Exception {
        try (EngineFixture fixture = fixture(15)) {
            fixture.applyUpTo(30);
            SnapshotFile snapshot = fixture.snapshot();
            fixture.engines.verify(EngineFixture.SHARD, 1, snapshot);
            assertThatThrownBy(() -> fixture.engines.verify(EngineFixture.SHARD, 2, snapshot))
                    .isInstanceOf(SnapshotCorruptException.class)
                    .hasMessageContaining("it belongs to shard 3, incarnation 1");
            assertThatThrownBy(() -> fixture.engines.verify(new io.ringkv.common.id.ShardId(4), 1, snapshot))
                    .isInstanceOf(SnapshotCorruptException.class);
            SnapshotFile elsewhere = new SnapshotFile(snapshot.path(), new Position(2, 29), 0);
            assertThatThrownBy(() -> fixture.engines.verify(EngineFixture.SHARD, 1, elsewhere))
                    .isInstanceOf(SnapshotCorruptException.class)
                    .hasMessageContaining("it holds (t:1, i:29), not (t:2, i:29)");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSnapshotHoldsItsPositionAlthoughLaterEntriesAreFlushedFirst(boolean isSpare, @TempDir Path own)
            throws Exception {
        try (EngineFixture fixture = new EngineFixture(
                own, new MapDbStoreProvider(MapDbOptions.DEFAULTS), EngineFixture.LARGE_BUDGET, 3, 100)) {
            fixture.applyUpTo(630);
            CompletableFuture<SnapshotFile> first = fixture.engine.snapshot(fixture.outbox, isSpare);
            fixture.applyUpTo(640);
            CompletableFuture<SnapshotFile> second = fixture.engine.snapshot(fixture.outbox, isSpare);
            fixture.applyUpTo(650);
            fixture.budget.add(EngineFixture.LARGE_BUDGET - 1);
            fixture.applyUpTo(652);
            fixture.budget.add(1 - EngineFixture.LARGE_BUDGET);
            assertThat(StoredTables.read(TableFiles.manifestIn(fixture.store))
                            .stored()
                            .header()
                            .position()
                            .index())
                    .isGreaterThan(640);

            assertLoadsAs(fixture, fixture.await(first), 630);
            assertLoadsAs(fixture, fixture.await(second), 640);
            fixture.assertEqualsModel();
        }
    }
}

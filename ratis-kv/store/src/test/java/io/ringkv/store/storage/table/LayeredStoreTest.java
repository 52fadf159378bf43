package io.ringkv.store.storage.table;

import static io.ringkv.store.storage.table.ModelledStore.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.ringkv.store.storage.MemoryStoreProvider;
import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Invariant: buffers and tables read as one map after every step, and merges bound their number, their size and what is
 * written.
 */
class LayeredStoreTest {
    private static final int KEYS = 20_000;

    /** The smallest table. All sizes are a 64th of those in a server. */
    private static final long UNIT = 128 << 10;

    private static final byte[] RECORD = new byte[150];

    @TempDir
    private Path directory;

    private ModelledStore inMemory(int level) throws IOException {
        return new ModelledStore(directory, new MemoryStoreProvider(), level, 8 * UNIT);
    }

    /** Writes 3 MiB in the order of the keys. */
    private static void fill(ModelledStore store) throws IOException {
        for (int number = 0; number < KEYS; number++) {
            store.set(number, RECORD);
            if (number % 2_500 == 2_499) {
                store.flush();
                store.mergeAll(false);
            }
        }
    }

    private static void overwrite(ModelledStore store, int count, Random random) throws IOException {
        byte[] record = new byte[RECORD.length];
        random.nextBytes(record);
        for (int write = 0; write < count; write++) {
            store.set(random.nextInt(KEYS), record);
        }
        store.flush();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void readsAsOneMapWhileFlushesInterruptItsMerges(int level) throws IOException {
        Random random = new Random(level);
        try (ModelledStore store = inMemory(level)) {
            for (int round = 1; round <= 50; round++) {
                byte[] record = new byte[80 + round];
                int from = random.nextInt(3) == 0 ? random.nextInt(KEYS) : 0;
                int span = from == 0 ? KEYS : 1_500;
                boolean deletes = round > 42 || (from > 0 && random.nextBoolean());
                for (int write = 0; write < 1_500; write++) {
                    int number = from + random.nextInt(span);
                    assertArrayEquals(store.model.get(key(number)), store.store.get(key(number)));
                    store.set(number, deletes || random.nextInt(8) == 0 ? null : record);
                }
                store.store.freeze();
                try (Layers earlier = store.store.acquire()) {
                    store.flush();
                    for (int steps = random.nextInt(8); steps > 0; steps--) {
                        store.step(random.nextInt(9) == 0, bytes -> {});
                    }
                    ModelledStore.assertReads(earlier.cursor(KeyRange.ALL), store.model);
                }
                store.assertEqualsModel();
            }
            store.mergeAll(false);
            assertThat(store.runs()).isLessThanOrEqualTo(MergePolicy.RUNS_MAX);
            assertThat(store.tableBytes()).isLessThan(store.state.dataBytes() * 3 / 2 + 2 * UNIT);

            store.model.keySet().stream().toList().forEach(key -> store.set(ModelledStore.numberOf(key), null));
            store.flush();
            store.mergeAll(true);
            assertThat(store.tableBytes()).isZero();
            assertThat(store.manifest().tables()).hasSize(1);
        }
    }

    @Test
    void opensWithItsRecordsAfterEveryStepOfAMerge() throws IOException {
        Random random = new Random(1);
        try (ModelledStore store =
                new ModelledStore(directory, new MapDbStoreProvider(new MapDbOptions(1 << 20, 0)), 3, 8 * UNIT)) {
            overwrite(store, 4_000, random);
            store.reopen();
            store.setLevel(4);
            overwrite(store, 4_000, random);
            for (int number = 0; number < KEYS; number += 3) {
                store.set(number, null);
            }
            store.flush();
            int steps = 0;
            for (; store.step(true, bytes -> {}); steps++) {
                assertThat(steps).isLessThan(50);
                store.reopen();
                store.assertEqualsModel();
            }
            assertThat(steps).isGreaterThan(2);
            assertThat(store.tableBytes()).isLessThan(store.state.dataBytes() * 17 / 16);
        }
    }

    @Test
    void mergesReplaceThePlainTablesOnlyFromLevel5() throws IOException {
        try (ModelledStore store = inMemory(4)) {
            fill(store);
            assertThat(formatsOf(store)).containsOnly(TableFormat.PLAIN);

            store.setLevel(5);
            store.flush();
            long written = store.writtenBytes;
            store.mergeAll(false);

            assertThat(formatsOf(store)).containsOnly(TableFormat.COMPRESSED);
            assertThat(store.writtenBytes - written).isEqualTo(store.tableBytes());
            store.assertEqualsModel();
        }
    }

    private static List<TableFormat> formatsOf(ModelledStore store) {
        try (Layers layers = store.store.acquire()) {
            return layers.tables.stream().map(table -> table.store.format()).toList();
        }
    }

    @Test
    void neverMergesKeysThatAreWrittenInOrder() throws IOException {
        try (ModelledStore store = inMemory(4)) {
            fill(store);

            assertThat(store.writtenBytes).isEqualTo(store.state.dataBytes());
            assertThat(store.runs()).isOne();
        }
    }

    @Test
    void boundsSpaceRunsAndWrittenBytesUnderRandomOverwrites() throws IOException {
        Random random = new Random(1);
        try (ModelledStore store = inMemory(4)) {
            fill(store);
            long live = store.state.dataBytes();
            for (int round = 0; round < 60; round++) {
                overwrite(store, KEYS / 40, random);
                while (store.step(false, bytes -> {})) {
                    assertThat(store.tableBytes()).isLessThan(live * 3 / 2 + 5 * UNIT);
                }
                assertThat(store.runs()).isLessThanOrEqualTo(MergePolicy.RUNS_MAX);
            }
            assertThat(store.writtenBytes - live).isLessThan(5 * (live * 60 / 40));
            store.assertEqualsModel();
        }
    }

    @Test
    void writersWaitEvenlyForMergesThatAreBehind() {
        MergePolicy policy = new MergePolicy(64 << 20, TableFormat.COMPRESSED);
        long second = 1_000_000_000;

        assertThat(policy.writeDelayNanos(1 << 20, second, 8L << 30)).isEqualTo(second / 8);
        assertThat(policy.writeDelayNanos(128, second, 8L << 30)).isBetween(15_000L, 16_000L);
        assertThat(policy.writeDelayNanos(4 << 20, 3_600 * second, 8L << 30)).isEqualTo(second / 2);
    }

    @Test
    void overwritesCanPutTheMergesBehindButDeletionsCannot() throws IOException {
        try (ModelledStore store = inMemory(4)) {
            fill(store);
            for (int number = KEYS / 4; number < KEYS; number++) {
                store.set(number, null);
            }
            store.flush();
            assertThat(store.store.areMergesBehind()).isFalse();

            store.mergeAll(false);
            for (int round = 1; round <= 3; round++) {
                for (int number = 0; number < KEYS / 4; number++) {
                    store.set(number, new byte[RECORD.length + round]);
                }
                store.flush();
            }
            assertThat(store.store.areMergesBehind()).isTrue();
        }
    }

    @Test
    void aQueueRewritesNoneOfTheOtherData() throws IOException {
        try (ModelledStore store = inMemory(4)) {
            fill(store);
            long before = store.writtenBytes;
            byte[] job = new byte[10];
            for (int item = 0; item < 50_000; item++) {
                store.set(KEYS + item, job);
                if (item >= 2_000) {
                    store.set(KEYS + item - 2_000, null);
                }
                if (item % 1_000 == 0) {
                    store.flush();
                    store.mergeAll(false);
                }
            }
            assertThat(store.writtenBytes - before).isLessThan(4 * 50_000 * 30);
            store.assertEqualsModel();
        }
    }

    @Test
    void removesADeletedRangeWithoutRewritingTheRest() throws IOException {
        try (ModelledStore store = inMemory(4)) {
            fill(store);
            long before = store.writtenBytes;
            for (int number = 5_000; number < 8_000; number++) {
                store.set(number, null);
            }
            store.flush();
            store.mergeAll(false);

            assertThat(store.tableBytes()).isLessThan(store.state.dataBytes() + 3 * UNIT);
            assertThat(store.writtenBytes - before).isLessThan(5 * UNIT);
            store.assertEqualsModel();
        }
    }

    @Test
    void freesDeletedKeysWithRoomForOneTable() throws IOException {
        Random random = new Random(1);
        try (ModelledStore store = inMemory(4)) {
            for (int run = 0; run < 6; run++) {
                overwrite(store, 4_000, random);
            }
            for (int number = 0; number < KEYS; number += 2) {
                store.set(number, null);
            }
            store.flush();
            long diskBytes = store.tableBytes() + 3 * UNIT / 2;
            Merger.SpaceCheck disk = bytes -> {
                if (store.tableBytes() + bytes > diskBytes) {
                    throw new IOException("no room");
                }
            };

            while (store.step(true, disk)) {
                assertThat(store.tableBytes()).isLessThanOrEqualTo(diskBytes);
            }

            assertThat(store.tableBytes()).isLessThan(store.state.dataBytes() * 17 / 16);
            store.assertEqualsModel();
        }
    }

    @Test
    void aMergeThatRunsOutOfRoomGivesWayToOneThatFreesSpace() throws IOException {
        try (ModelledStore store = inMemory(4)) {
            for (int run = 0; run < 10; run++) {
                overwrite(store, 4_000, new Random(run));
            }
            assertThat(store.step(true, bytes -> {})).isTrue();
            for (int number = 0; number < KEYS; number++) {
                store.set(number, null);
            }
            store.set(0, new byte[2 * (int) UNIT]);
            store.flush();
            long before = store.tableBytes();
            Merger.SpaceCheck disk = bytes -> {
                if (bytes > UNIT / 4) {
                    throw new IOException("no room");
                }
            };
            assertThatThrownBy(() -> store.step(true, disk)).hasMessage("no room");

            assertThat(store.step(true, disk)).isTrue();

            assertThat(store.tableBytes()).isLessThan(before);
            store.assertEqualsModel();
        }
    }

    @Test
    void aStepThatDoesNotFitChangesNothing() throws IOException {
        try (ModelledStore store = inMemory(4)) {
            for (int run = 0; run < 10; run++) {
                overwrite(store, 1_000, new Random(run));
            }

            assertThatThrownBy(() -> store.step(false, bytes -> {
                        throw new IOException("no room");
                    }))
                    .hasMessage("no room");

            assertThat(store.merger.waitsForRoom()).isTrue();
            assertThat(store.runs()).isEqualTo(10);
            store.mergeAll(false);
            assertThat(store.merger.waitsForRoom()).isFalse();
            store.assertEqualsModel();
        }
    }
}

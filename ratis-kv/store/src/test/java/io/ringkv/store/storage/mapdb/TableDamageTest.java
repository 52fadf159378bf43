package io.ringkv.store.storage.mapdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mapdb.DataIO;

/**
 * Damage to a block or to MapDB's own structures gives an error in bounded time and memory, and costs only the records
 * behind it.
 */
class TableDamageTest {
    private static final StoreProvider STORES = new MapDbStoreProvider(new MapDbOptions(1 << 20, 0));

    /** MapDB's link to its second index page, which the entries of the first one follow. */
    private static final long INDEX_LINK_AT = 32_864;

    private final Map<String, byte[]> records = new TreeMap<>();
    private Path file;

    @BeforeEach
    void write(@TempDir Path directory) throws IOException {
        byte[] large = new byte[200_000];
        new Random(1).nextBytes(large);
        records.put("a large one", large);
        for (int i = 1_000; i < 1_400; i++) {
            records.put("key" + i, ("value " + i).repeat(20).getBytes(UTF_8));
        }
        file = directory.resolve("store");
        MapDbStoreTest.write(file, records).close();
    }

    @Test
    void aDamagedCompressedBlockCostsOnlyItsRecords() throws IOException {
        long at = MapDbStoreProvider.offsetOfBlock(file, "key1200".getBytes(UTF_8));
        put(at, get(at) ^ 1);

        assertThat(unreadable()).contains("key1200").hasSizeLessThan(40);
    }

    @Test
    void anyValueOfAnIndexEntryCostsOnlyItsRecords() throws IOException {
        long at = entryOf(4);
        long intact = get(at);
        Random random = new Random(1);
        List<Long> values = new ArrayList<>(List.of(0L, -1L, get(entryOf(5))));
        for (int bit = 4; bit < Long.SIZE; bit++) {
            values.add(DataIO.parity1Set((intact ^ (1L << bit)) & ~1L));
            values.add(DataIO.parity1Set(random.nextLong() & 0xffff_0000_001f_fffeL));
        }
        for (long value : values) {
            put(at, value);
            assertThat(unreadable()).as("%x", value).hasSizeBetween(1, 40);
        }
    }

    @Test
    void aCycleInThePiecesOfALargeRecordEnds() throws IOException {
        long first = get(entryOf(2));
        long offset = first & 0xffff_ffff_fff0L;
        for (long size : new long[] {8, 9, 0xffff}) {
            put(offset, DataIO.parity3Set(size << 48 | offset | 8));
            assertThat(unreadable()).containsExactly("a large one");
        }
    }

    @Test
    void aCycleInTheIndexPagesEnds() throws IOException {
        put(INDEX_LINK_AT, DataIO.parity16Set(1 << 20));
        put((1 << 20) + 8, DataIO.parity16Set(1 << 20));

        assertThatThrownBy(() -> STORES.open(file))
                .isInstanceOf(StoreException.class)
                .hasMessageContaining("STORE_CORRUPT");
    }

    @Test
    void damageToTheListsOfFreeSpaceCostsNoRecordButAScrubFindsIt() throws IOException {
        put(8_000, 77);

        assertThat(unreadable()).isEmpty();
        assertThatThrownBy(() -> STORES.openUncached(file)).isInstanceOf(StoreException.class);
    }

    private static long entryOf(int recid) {
        return INDEX_LINK_AT + Long.BYTES * (recid + 1L);
    }

    private List<String> unreadable() throws IOException {
        List<String> keys = new ArrayList<>();
        ShardStore store = STORES.open(file);
        records.forEach((key, record) -> {
            try {
                assertArrayEquals(record, store.get(key.getBytes(UTF_8)));
            } catch (StoreException e) {
                assertThat(e).hasMessageStartingWith("STORE_CORRUPT");
                assertThat(e.readError()).isEmpty();
                keys.add(key);
            }
        });
        store.close();
        return keys;
    }

    private long get(long at) throws IOException {
        try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "r")) {
            access.seek(at);
            return access.readLong();
        }
    }

    private void put(long at, long value) throws IOException {
        try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
            access.seek(at);
            access.writeLong(value);
        }
    }
}

package io.ringkv.store.storage.mapdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import com.google.common.primitives.Longs;
import io.ringkv.common.FeatureLevel;
import io.ringkv.store.storage.BloomFilter;
import io.ringkv.store.storage.IndexCache;
import io.ringkv.store.storage.NotInMemoryException;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.Tier;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MapDbStoreTest {
    private static final StoreProvider STORES = new MapDbStoreProvider(new MapDbOptions(1 << 20, 0));

    @TempDir
    private Path directory;

    private static byte[] bytes(String key) {
        return key.getBytes(StandardCharsets.ISO_8859_1);
    }

    static ShardStore write(Path file, Map<String, byte[]> sorted) throws IOException {
        StoreProvider.Loader loader = STORES.load(file, TableFormat.COMPRESSED);
        for (Map.Entry<String, byte[]> each : sorted.entrySet()) {
            loader.add(bytes(each.getKey()), each.getValue());
        }
        return loader.finish(new byte[100_000]);
    }

    private static byte[] random(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 1", "1, 1, 1", "20000, 3, 40", "300, 8300, 10", "20, 10, 2200000"})
    void readsAsASortedMapAndNeverChangesItsFile(int count, int keyBytes, int recordBytes) throws IOException {
        Random random = new Random(count);
        Supplier<String> keys =
                () -> new String(random(random, 1 + random.nextInt(keyBytes)), StandardCharsets.ISO_8859_1);
        NavigableMap<String, byte[]> model = new TreeMap<>();
        Stream.generate(keys).limit(count).forEach(key -> model.put(key, random(random, random.nextInt(recordBytes))));
        Path file = directory.resolve("store");
        write(file, model).close();
        byte[] written = Files.readAllBytes(file);

        ShardStore store = STORES.open(file);
        model.forEach((key, record) -> assertArrayEquals(record, store.get(bytes(key))));
        Stream.concat(Stream.of(""), Stream.generate(keys).limit(20)).forEach(from -> {
            assertArrayEquals(model.get(from), store.get(bytes(from)));
            StoreCursor cursor = store.cursor(bytes(from));
            model.tailMap(from).forEach((key, record) -> {
                assertArrayEquals(bytes(key), cursor.next() ? cursor.key() : null);
                assertArrayEquals(record, cursor.record());
            });
            assertThat(cursor.next()).isFalse();
        });
        assertThat(store.summary()).hasSize(100_000);
        store.close();
        assertArrayEquals(written, Files.readAllBytes(file));
    }

    @Test
    void aClosedTableLeavesTheIndexCacheToTheOthers() throws IOException {
        IndexCache cache = new IndexCache(1 << 20);
        ShardStore kept = tableThatWasRead("kept", cache);
        long keptBytes = cache.bytes();
        ShardStore merged = tableThatWasRead("merged", cache);
        assertThat(cache.bytes()).isGreaterThan(keptBytes);

        merged.close();

        long misses = cache.misses();
        assertThat(cache.bytes()).isEqualTo(keptBytes);
        assertThat(kept.get(bytes("key"))).isNotNull();
        assertThat(cache.misses()).isEqualTo(misses);
        kept.close();
        assertThat(cache.bytes()).isZero();
    }

    private ShardStore tableThatWasRead(String name, IndexCache cache) throws IOException {
        StoreProvider.Loader loader =
                new MapDbStoreProvider(MapDbOptions.DEFAULTS, cache).load(directory.resolve(name), TableFormat.PLAIN);
        loader.add(bytes("key"), bytes("value"));
        ShardStore store = loader.finish(new byte[0]);
        assertThat(store.mayHave(BloomFilter.hash(bytes("key")), Tier.DISK)).isTrue();
        return store;
    }

    /** It has more blocks than fit into MapDB's first index page. */
    @Test
    void readsALargeTableWithinTheLimitOfTheIndexCache() throws IOException {
        IndexCache cache = new IndexCache(64 << 10);
        StoreProvider.Loader loader = new MapDbStoreProvider(new MapDbOptions(1 << 20, 0), cache)
                .load(directory.resolve("store"), TableFormat.PLAIN);
        byte[] record = new byte[1_030];
        for (long number = 1; number <= 135_000; number++) {
            loader.add(Longs.toByteArray(2 * number), record);
        }
        ShardStore store = loader.finish(new byte[0]);

        int falsePositives = 0;
        for (long number = 1; number <= 135_000; number += 7) {
            byte[] key = Longs.toByteArray(2 * number);
            assertThat(store.mayHave(BloomFilter.hash(key), Tier.DISK)).isTrue();
            assertArrayEquals(record, store.get(key));
            falsePositives += store.mayHave(BloomFilter.hash(Longs.toByteArray(2 * number + 1)), Tier.DISK) ? 1 : 0;
        }
        assertThat(falsePositives).isLessThan(135_000 / 7 / 60);
        assertThat(cache.bytes()).isBetween(32L << 10, 64L << 10);
        store.close();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void readsForAnEventLoopOnlySmallBlocksThatAreInThePageCache() throws IOException {
        Path file = directory.resolve("store");
        Map<String, byte[]> records = new TreeMap<>(Map.of("large", new byte[100_000]));
        IntStream.range(1_000, 3_000).forEach(i -> records.put("key" + i, new byte[1_000]));
        ShardStore store = write(file, records);
        byte[] key = bytes("key2000");

        assertThatThrownBy(() -> store.get(key, Tier.HEAP)).isInstanceOf(NotInMemoryException.class);
        assertThatThrownBy(() -> store.get(bytes("large"), Tier.PAGE_CACHE)).isInstanceOf(NotInMemoryException.class);
        assertThat(store.get(key, Tier.PAGE_CACHE)).hasSize(1_000);

        // A hole is in no page cache, on any file system.
        try (RandomAccessFile emptied = new RandomAccessFile(file.toFile(), "rw")) {
            long length = emptied.length();
            emptied.setLength(0);
            emptied.setLength(length);
        }
        assertThatThrownBy(() -> store.get(key, Tier.PAGE_CACHE)).isInstanceOf(NotInMemoryException.class);
        store.close();
    }

    @Test
    void anInterruptedReaderLeavesTheStoreOpen() throws IOException {
        ShardStore store = write(directory.resolve("store"), Map.of("key", new byte[5]));

        Thread.currentThread().interrupt();
        assertThat(store.summary()).hasSize(100_000);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(store.summary()).hasSize(100_000);
        store.close();
    }

    @Test
    void refusesFilesThatAreNotFinishedStoresAndKeysThatDoNotAscend() throws IOException {
        Path file = directory.resolve("store");
        StoreProvider.Loader loader = STORES.load(file, TableFormat.COMPRESSED);
        loader.add(bytes("b"), bytes("1"));

        assertThatThrownBy(() -> loader.add(bytes("b"), bytes("2"))).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> STORES.open(file)).isInstanceOf(StoreException.class);
        loader.abort();
        assertThat(file).doesNotExist();
        for (int length : new int[] {0, 100, 3 << 20}) {
            assertThatThrownBy(() -> STORES.open(Files.write(file, random(new Random(1), length))))
                    .isInstanceOf(StoreException.class);
        }
    }

    @Test
    void growthStopsBeforeTheReserveOfTheDisk() throws IOException {
        StoreProvider.Loader loader = new MapDbStoreProvider(new MapDbOptions(1 << 20, Long.MAX_VALUE))
                .load(directory.resolve("full"), TableFormat.COMPRESSED);

        assertThatThrownBy(() -> loader.finish(new byte[0]))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("DISK_FULL: ");
        loader.abort();
    }

    /** A server would end when its stores have used up the mappings that the kernel allows. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void needsOneMappingAndLittleMoreSpaceThanItsRecords() throws IOException {
        Path file = directory.toRealPath().resolve("store");
        Map<String, byte[]> records = new TreeMap<>();
        IntStream.range(0, 80).forEach(i -> records.put("key" + i, random(new Random(i), 500_000)));
        ShardStore store = write(file, records);

        assertThat(Files.size(file)).isBetween(38L << 20, 44L << 20);
        assertThat(Files.readString(Path.of("/proc/self/maps"))).containsOnlyOnce(file.toString());
        store.close();
        assertThat(Files.readString(Path.of("/proc/self/maps"))).doesNotContain(file.toString());
    }

    @Test
    void compressesFromLevel5AndOnlyTheBlocksThatShrink() throws IOException {
        byte[] text = bytes("Package: ringkv\n".repeat(300));
        byte[] noise = random(new Random(1), text.length);
        for (int level = 4; level <= FeatureLevel.HIGHEST; level++) {
            Path file = directory.resolve("store" + level);
            StoreProvider.Loader loader = STORES.load(file, TableFormat.at(level));
            loader.add(bytes("noise"), noise);
            loader.add(bytes("text"), text);
            ShardStore store = loader.finish(new byte[0]);

            assertThat(store.format()).isEqualTo(level == 4 ? TableFormat.PLAIN : TableFormat.COMPRESSED);
            assertArrayEquals(text, store.get(bytes("text")));
            String stored = Files.readString(file, StandardCharsets.ISO_8859_1);
            assertThat(stored.contains(new String(text, StandardCharsets.ISO_8859_1)))
                    .isEqualTo(level == 4);
            assertThat(stored.contains(new String(noise, StandardCharsets.ISO_8859_1)))
                    .isTrue();
            store.close();
        }
    }

    @Test
    void needsNoSecondCopyOfAVeryLargeValueToCompressIt() throws IOException {
        Path file = directory.resolve("store");
        write(file, Map.of("large", new byte[10 << 20])).close();

        assertThat(Files.size(file)).isGreaterThan(10 << 20);
    }

    @Test
    void compressesAgainAfterManyBlocksThatDidNotShrink() throws IOException {
        Map<String, byte[]> records = new TreeMap<>();
        IntStream.range(100, 150).forEach(i -> records.put("a" + i, random(new Random(i), 4_000)));
        IntStream.range(100, 600).forEach(i -> records.put("b" + i, new byte[4_000]));
        Path file = directory.resolve("store");
        write(file, records).close();

        assertThat(MapDbStoreProvider.offsetOfBlock(file, bytes("b599"))).isLessThan((1 << 20) + 100 * 4_000L);
    }

    @ParameterizedTest
    @CsvSource({"2000, 2004, 2048", "2000, 1600, 2048", "3000, 2000, 6000", "8000, 3600, 8000", "1000000, 4000, 8000"})
    void leavesGrowAsFarAsTheyStayWithinOnePageOfTheDisk(int plainBytes, int storedBytes, int next) {
        assertThat(MapDbLoader.nextLeafBytes(plainBytes, storedBytes)).isEqualTo(next);
    }

    @Test
    void optionsAreChecked() {
        assertThatThrownBy(() -> new MapDbOptions(3 << 20, 0)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new MapDbOptions(1 << 19, 0)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new MapDbOptions(1 << 20, -1)).isInstanceOf(IllegalArgumentException.class);
    }
}

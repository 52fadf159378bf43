package io.ringkv.server.storage.mapdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.StoreProvider;
import java.io.IOException;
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
        StoreProvider.Loader loader = STORES.load(file);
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
    void refusesFilesThatAreNotFinishedStoresAndKeysThatDoNotAscend() throws IOException {
        Path file = directory.resolve("store");
        StoreProvider.Loader loader = STORES.load(file);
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
        StoreProvider.Loader loader =
                new MapDbStoreProvider(new MapDbOptions(1 << 20, Long.MAX_VALUE)).load(directory.resolve("full"));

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
        IntStream.range(0, 80).forEach(i -> records.put("key" + i, new byte[500_000]));
        ShardStore store = write(file, records);

        assertThat(Files.size(file)).isBetween(38L << 20, 44L << 20);
        assertThat(Files.readString(Path.of("/proc/self/maps"))).containsOnlyOnce(file.toString());
        store.close();
        assertThat(Files.readString(Path.of("/proc/self/maps"))).doesNotContain(file.toString());
    }

    @Test
    void optionsAreChecked() {
        assertThatThrownBy(() -> new MapDbOptions(3 << 20, 0)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new MapDbOptions(1 << 19, 0)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new MapDbOptions(1 << 20, -1)).isInstanceOf(IllegalArgumentException.class);
    }
}

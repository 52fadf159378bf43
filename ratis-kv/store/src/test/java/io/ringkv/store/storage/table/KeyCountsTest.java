package io.ringkv.store.storage.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.store.storage.KeyCounts;
import io.ringkv.store.storage.MemoryStoreProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Invariant: a count equals that of a sorted map, whatever was counted and changed before. */
class KeyCountsTest {
    private static final int KEYS = 20_000;
    private static final byte[] RECORD = {1};

    private final KeyCounts counts = new KeyCounts();
    private ModelledStore store;
    private Object state = new Object();
    private int cursors;

    @BeforeEach
    void fill(@TempDir Path directory) throws IOException {
        store = new ModelledStore(directory, new MemoryStoreProvider(), 5, TableFiles.TABLE_BYTES_MAX);
        IntStream.range(0, KEYS).forEach(this::toggle);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void toggle(int number) {
        List<byte[]> key = List.of(ModelledStore.key(number));
        boolean existed = store.model.containsKey(key.get(0));
        state = new Object();
        counts.advance(state, existed ? List.of() : key, existed ? key : List.of());
        store.set(number, existed ? null : RECORD);
    }

    private long count(int from, int end) {
        long keys = 0;
        try (Layers layers = store.store.acquire()) {
            for (byte[] at = ModelledStore.key(from); at != null; ) {
                KeyCounts.Counted counted = counts.count(state, at, ModelledStore.key(end), (first, stop) -> {
                    cursors++;
                    return layers.cursor(new KeyRange(first, stop));
                });
                keys += counted.keys();
                at = counted.next();
            }
        }
        return keys;
    }

    @Test
    void countsFollowRandomChanges() {
        Random random = new Random(Long.getLong("ringkv.seed", 1));
        for (int round = 0; round < 200; round++) {
            int first = random.nextInt(KEYS);
            IntStream.range(first, first + random.nextInt(1_200)).forEach(this::toggle);
            int from = random.nextInt(KEYS);
            int end = from + random.nextInt(KEYS);
            assertThat(count(from, end))
                    .isEqualTo(store.model
                            .subMap(ModelledStore.key(from), ModelledStore.key(end))
                            .size());
        }
    }

    @Test
    void aRepeatedCountReadsOnlyAtItsBounds() {
        count(0, KEYS);
        toggle(5_000);
        cursors = 0;
        assertThat(count(7, KEYS)).isEqualTo(KEYS - 8);
        assertThat(cursors).isEqualTo(2);
    }

    @Test
    void aCountThatAnEntryHasOvertakenTeachesNothing() {
        try (Layers earlier = store.store.acquire()) {
            Object before = state;
            store.store.freeze();
            toggle(5);
            counts.count(
                    before,
                    ModelledStore.key(0),
                    ModelledStore.key(KEYS),
                    (first, stop) -> earlier.cursor(new KeyRange(first, stop)));
        }
        assertThat(count(0, KEYS)).isEqualTo(KEYS - 1);
    }
}

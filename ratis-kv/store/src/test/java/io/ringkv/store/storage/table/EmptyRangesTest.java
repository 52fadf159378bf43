package io.ringkv.store.storage.table;

import static io.ringkv.store.storage.table.ModelledStore.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.ringkv.store.storage.MemoryStoreProvider;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreProvider;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Invariant: jumping over a known range of tombstones never hides a record, whenever that was put. */
class EmptyRangesTest {
    private static final int KEYS = 5_000;
    private static final byte[] RECORD = {1};

    private ModelledStore store;
    private long tableSteps;
    private Runnable atEachStep = () -> {};

    @BeforeEach
    void fill(@TempDir Path directory) throws IOException {
        store = new ModelledStore(
                directory, observed(StoreProvider.class, new MemoryStoreProvider()), 4, TableFiles.TABLE_BYTES_MAX);
        for (int number = 0; number <= KEYS; number++) {
            store.set(number, RECORD);
        }
        store.flush();
    }

    @AfterEach
    void close() {
        store.close();
    }

    /** Wraps the object and what it returns, down to the cursors of tables. */
    private <T> T observed(Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            if (method.getName().equals("next")) {
                tableSteps++;
                atEachStep.run();
            }
            Object result = method.invoke(real, args);
            if (result instanceof StoreProvider.Loader loader) {
                return observed(StoreProvider.Loader.class, loader);
            } else if (result instanceof StoreCursor cursor) {
                return observed(StoreCursor.class, cursor);
            }
            return result instanceof ShardStore table ? observed(ShardStore.class, table) : result;
        }));
    }

    private byte @Nullable [] firstFrom(int number) {
        try (Layers layers = store.store.acquire()) {
            StoreCursor cursor = store.store.cursor(layers, new KeyRange(key(number), KeyRange.ALL.end()));
            return cursor.next() ? cursor.key() : null;
        }
    }

    private byte @Nullable [] lastBelow(int number) {
        try (Layers layers = store.store.acquire()) {
            StoreCursor cursor = store.store.cursor(layers, new KeyRange(key(0), key(number)), true);
            return cursor.next() ? cursor.key() : null;
        }
    }

    @Test
    void theConsumerOfAStackPaysTheSameForEveryItem() {
        for (int number = KEYS; number >= 0; number--) {
            tableSteps = 0;
            assertArrayEquals(key(number), lastBelow(KEYS + 1));
            assertThat(tableSteps).isLessThan(70);
            store.set(number, null);
        }
    }

    @Test
    void aPutBehindARunningReverseScanIsFoundByTheNext() {
        deleteAllButTheLast();
        tableSteps = 0;
        atEachStep = () -> {
            if (tableSteps == 3_000) {
                store.set(4_000, RECORD);
            }
        };
        assertArrayEquals(null, lastBelow(KEYS));
        assertArrayEquals(key(4_000), lastBelow(KEYS));
    }

    private void deleteAllButTheLast() {
        for (int number = 0; number < KEYS; number++) {
            store.set(number, null);
        }
    }

    @Test
    void theConsumerOfAQueuePaysTheSameForEveryItem() {
        for (int number = 0; number < KEYS; number++) {
            tableSteps = 0;
            assertArrayEquals(key(number), firstFrom(0));
            assertThat(tableSteps).isLessThan(70);
            store.set(number, null);
        }
    }

    @Test
    void scansFindWhatIsPutIntoDeletedRanges() throws IOException {
        Random random = new Random(1);
        deleteAllButTheLast();
        for (int step = 0; step < 3_000; step++) {
            int number = random.nextInt(KEYS);
            assertArrayEquals(store.model.lowerKey(key(number)), lastBelow(number));
            byte[] first = firstFrom(number);
            assertArrayEquals(store.model.ceilingKey(key(number)), first);
            if (random.nextInt(3) == 0) {
                store.set(random.nextInt(KEYS), RECORD);
            } else if (first != null) {
                store.set(ModelledStore.numberOf(first), null);
            }
            if (step % 1_000 == 999) {
                store.flush();
            }
        }
    }

    @Test
    void aPutBehindARunningScanIsFoundByTheNext() {
        deleteAllButTheLast();
        tableSteps = 0;
        atEachStep = () -> {
            if (tableSteps == 3_000) {
                store.set(1_000, RECORD);
            }
        };
        assertArrayEquals(key(KEYS), firstFrom(0));

        assertArrayEquals(key(1_000), firstFrom(0));
    }

    @Test
    void aScanOfEarlierLayersHidesNoLaterPut() {
        deleteAllButTheLast();
        try (Layers earlier = store.store.acquire()) {
            store.store.freeze();
            store.set(1_000, RECORD);
            assertThat(store.store.cursor(earlier, KeyRange.ALL).next()).isTrue();
        }

        assertArrayEquals(key(1_000), firstFrom(0));
    }
}

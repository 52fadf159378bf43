package io.ringkv.server.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardFixture;
import io.ringkv.server.shard.ShardState;
import io.ringkv.server.storage.MemoryStoreProvider;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The layers must read as one map at every step of a snapshot or flush, for the writer and for every view. */
class LayeredStoreTest {

    private final ShardStore store = new MemoryStoreProvider().create(Path.of("unused"));
    private final StoreHandle handle = new StoreHandle(store, Path.of("unused"), Runnable::run, ReadCache.OFF);
    private final WriteBufferBudget budget = new WriteBufferBudget(1 << 20);
    private final LayeredStore layers = new LayeredStore(handle, budget, () -> {});
    private final NavigableMap<String, String> expected = new TreeMap<>();

    @Test
    void readsAsOneMapAtEveryStep() {
        for (long seed = 0; seed < 60; seed++) {
            Random random = new Random(seed);
            for (int step = 0; step < 120; step++) {
                switch (random.nextInt(6)) {
                    case 0 -> {
                        if (layers.layers().overlay() == null) {
                            layers.freeze();
                        } else if (random.nextInt(3) == 0) {
                            layers.unfreeze();
                        }
                    }
                    case 1, 2 -> layers.drain(1 + random.nextInt(20));
                    case 3 -> {
                        if (random.nextInt(5) == 0) {
                            requestFlush();
                        }
                        // Other replicas use up the budget, or give it back.
                        long others = budget.usedBytes() >= budget.limitBytes() ? -1 : 1;
                        budget.reserve(others * budget.limitBytes());
                    }
                    default -> write(random, seed);
                }
                assertReadsAsExpected(ChangeSet.EMPTY, seed);
            }
        }
    }

    private void write(Random random, long seed) {
        ShardFixture.Changes changes = new ShardFixture.Changes();
        for (int i = random.nextInt(6); i >= 0; i--) {
            byte[] key = {1, 0, (byte) random.nextInt(40)};
            if (random.nextInt(3) == 0) {
                changes.remove(key);
                expected.remove(hex(key));
            } else {
                byte[] record = new byte[1 + random.nextInt(100)];
                random.nextBytes(record);
                changes.put(key, record);
                expected.put(hex(key), hex(record));
            }
        }
        // Visible at once as pending, before anything is written, and just the same afterwards.
        assertReadsAsExpected(changes.set(), seed);
        layers.write(changes.set());
        assertReadsAsExpected(changes.set(), seed);
    }

    private void assertReadsAsExpected(ChangeSet pending, long seed) {
        StateView view = view(pending);
        NavigableMap<String, String> scanned = new TreeMap<>();
        StoreCursor cursor = view.cursor(new byte[0]);
        byte[] previous = new byte[0];
        while (cursor.next()) {
            assertThat(Arrays.compareUnsigned(previous, cursor.key())).isNegative();
            previous = cursor.key();
            scanned.put(hex(cursor.key()), hex(cursor.record()));
        }
        assertThat(scanned).as("seed %d", seed).isEqualTo(expected);
        for (int i = 0; i < 40; i++) {
            byte[] key = {1, 0, (byte) i};
            assertThat(text(view.record(key))).as("seed %d", seed).isEqualTo(expected.get(hex(key)));
            if (pending.isEmpty()) {
                assertThat(text(layers.get(key))).as("seed %d", seed).isEqualTo(expected.get(hex(key)));
            }
        }
    }

    private StateView view(ChangeSet pending) {
        return new StateView(layers.layers(), pending, Position.NONE, null, StateView.Counts.of(new ShardState()));
    }

    private void requestFlush() {
        budget.noteRefused(Integer.MAX_VALUE);
    }

    private void put(int keys, int value) {
        ShardFixture.Changes changes = new ShardFixture.Changes();
        for (int i = 0; i < keys; i++) {
            changes.put(new byte[] {1, 0, (byte) i}, new byte[] {(byte) value});
        }
        layers.write(changes.set());
    }

    @Test
    void flushesInBoundedSlicesAndReturnsTheMemory() {
        put(95, 1);
        assertThat(count()).isZero();
        requestFlush();
        for (int slice = 1; slice < 10; slice++) {
            layers.drain(10);
            assertThat(count()).isEqualTo(10 * slice);
            assertThat(budget.usedBytes()).isPositive();
        }
        layers.drain(10);
        assertThat(layers.isDraining()).isFalse();
        assertThat(count()).isEqualTo(95);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void snapshotLeavesBufferedRecordsInTheBuffer() {
        put(50, 1);
        Layers frozen = layers.freeze();
        put(100, 2);
        assertThat(frozen.get(new byte[] {1, 0, 0})).containsExactly(1);
        layers.unfreeze();
        layers.drain(1_000);

        assertThat(layers.layers().overlay()).isNull();
        assertThat(layers.get(new byte[] {1, 0, 0})).containsExactly(2);
        assertThat(count()).isZero();
    }

    /** Guards against: a slow reader no longer finds the key in the overlay, and reads it from a retired store. */
    @Test
    void readIsRepeatedWhenItsLayersWereExchanged() {
        byte[] key = {1, 0, 0};
        store.put(key, new byte[] {1});
        layers.freeze();
        put(1, 2);
        VisibleState visible = new VisibleState();
        visible.publish(view(ChangeSet.EMPTY));

        String seen = visible.readOne(view -> {
            if (layers.layers().store().equals(handle)) {
                ShardStore rebuilt = new MemoryStoreProvider().create(Path.of("unused"));
                layers.unfreeze();
                layers.exchangeStore(new StoreHandle(rebuilt, Path.of("unused"), Runnable::run, ReadCache.OFF));
                visible.rearrange(view(ChangeSet.EMPTY));
                budget.reserve(budget.limitBytes());
                put(1, 3);
            }
            return String.valueOf(text(view.record(key)));
        });

        assertThat(seen).isEqualTo("03");
    }

    @Test
    void storeIsFrozenOnce() {
        layers.freeze();
        assertThatThrownBy(layers::freeze).isInstanceOf(IllegalStateException.class);
    }

    private int count() {
        int count = 0;
        StoreCursor cursor = store.cursor(new byte[0]);
        while (cursor.next()) {
            count++;
        }
        return count;
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    private static @org.jspecify.annotations.Nullable String text(byte @org.jspecify.annotations.Nullable [] bytes) {
        return bytes == null ? null : hex(bytes);
    }
}

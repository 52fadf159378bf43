package io.ringkv.store.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class ReadCacheTest {
    private static final byte[] KEY = {1};
    private static final byte[] OLD = {2};

    private final ReadCache cache = new ReadCache(4, 2, 1 << 20);

    /** Each runs after one read of a store, before the cache gets its result. */
    private final Queue<Runnable> afterRead = new ArrayDeque<>();

    private ReadCache.CachedStore storeWithOldRecord(ReadCache in) throws IOException {
        StoreProvider.Loader loader = new MemoryStoreProvider().load(Path.of("unused"), TableFormat.PLAIN);
        loader.add(KEY, OLD);
        ShardStore real = loader.finish(new byte[0]);
        return in.inFrontOf((ShardStore) Proxy.newProxyInstance(
                ShardStore.class.getClassLoader(), new Class<?>[] {ShardStore.class}, (proxy, method, args) -> {
                    Object result = real.get((byte[]) args[0], (Tier) args[1]);
                    if (!afterRead.isEmpty()) {
                        afterRead.remove().run();
                    }
                    return result;
                }));
    }

    private static byte @Nullable [] cached(ReadCache.CachedStore store) {
        try {
            return store.get(KEY, Tier.HEAP);
        } catch (NotInMemoryException e) {
            return null;
        }
    }

    @Test
    void readsFillIt() throws IOException {
        ReadCache.CachedStore store = storeWithOldRecord(cache);
        assertThat(cached(store)).isNull();
        assertThat(store.get(KEY, Tier.DISK)).isEqualTo(OLD);
        assertThat(cached(storeWithOldRecord(cache))).as("another store").isNull();

        assertThat(cached(store)).isEqualTo(OLD);
        assertThat(cache.hits()).isEqualTo(1);
        assertThat(cache.misses()).isEqualTo(1);
    }

    @Test
    void aFailedReadIsNotCached() throws IOException {
        ReadCache.CachedStore store = storeWithOldRecord(cache);
        afterRead.add(() -> {
            throw new StoreException("damaged");
        });
        assertThatThrownBy(() -> store.get(KEY, Tier.DISK)).isInstanceOf(StoreException.class);

        assertThat(store.get(KEY, Tier.DISK)).isEqualTo(OLD);
        assertThat(cached(store)).isEqualTo(OLD);
    }

    @Test
    void noWaysTurnItOff() throws IOException {
        ReadCache.CachedStore store = storeWithOldRecord(new ReadCache(4, 0, 1 << 20));

        assertThat(store.get(KEY, Tier.DISK)).isEqualTo(OLD);
        assertThat(cached(store)).isNull();
    }

    @Test
    void admitsFewRecordsWhileNoneIsReadAgain() throws IOException {
        ReadCache small = new ReadCache(1, 8, 1 << 20);
        for (int read = 0; read < 10; read++) {
            assertThat(storeWithOldRecord(small).get(KEY, Tier.DISK)).isEqualTo(OLD);
        }
        ReadCache.CachedStore popular = storeWithOldRecord(small);
        for (int read = 0; read < 100; read++) {
            assertThat(popular.get(KEY, Tier.DISK)).isEqualTo(OLD);
        }
        assertThat(small.misses()).isEqualTo(32);

        ReadCache.CachedStore next = storeWithOldRecord(small);
        assertThat(next.get(KEY, Tier.DISK)).isEqualTo(OLD);
        assertThat(cached(next)).as("after hits").isEqualTo(OLD);
    }
}

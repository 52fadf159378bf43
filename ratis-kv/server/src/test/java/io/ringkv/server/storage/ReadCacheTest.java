package io.ringkv.server.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

final class ReadCacheTest {
    private static final byte[] KEY = {1};
    private static final byte[] OLD = {2};

    private final ReadCache cache = new ReadCache(4, 2, 1 << 20);

    /** Each runs after one read of a store, before the cache gets its result. */
    private final Queue<Runnable> afterRead = new ArrayDeque<>();

    private ReadCache.CachedStore storeWithOldRecord(ReadCache in) throws IOException {
        StoreProvider.Loader loader = new MemoryStoreProvider().load(Path.of("unused"));
        loader.add(KEY, OLD);
        ShardStore real = loader.finish(new byte[0]);
        return in.inFrontOf((ShardStore) Proxy.newProxyInstance(
                ShardStore.class.getClassLoader(), new Class<?>[] {ShardStore.class}, (proxy, method, args) -> {
                    Object result = method.invoke(real, args);
                    if (method.getName().equals("get") && !afterRead.isEmpty()) {
                        afterRead.remove().run();
                    }
                    return result;
                }));
    }

    @Test
    void readsFillIt() throws IOException {
        ReadCache.CachedStore store = storeWithOldRecord(cache);
        assertThat(store.getIfCached(KEY)).isNull();
        assertThat(store.get(KEY)).isEqualTo(OLD);
        assertThat(storeWithOldRecord(cache).getIfCached(KEY))
                .as("another store")
                .isNull();

        assertThat(store.getIfCached(KEY)).isEqualTo(OLD);
        assertThat(cache.hits()).isEqualTo(1);
        assertThat(cache.misses()).isEqualTo(1);
    }

    @Test
    void aFailedReadIsNotCached() throws IOException {
        ReadCache.CachedStore store = storeWithOldRecord(cache);
        afterRead.add(() -> {
            throw new StoreException("damaged");
        });
        assertThatThrownBy(() -> store.get(KEY)).isInstanceOf(StoreException.class);

        assertThat(store.get(KEY)).isEqualTo(OLD);
        assertThat(store.getIfCached(KEY)).isEqualTo(OLD);
    }

    @Test
    void noWaysTurnItOff() throws IOException {
        ReadCache.CachedStore store = storeWithOldRecord(new ReadCache(4, 0, 1 << 20));

        assertThat(store.get(KEY)).isEqualTo(OLD);
        assertThat(store.getIfCached(KEY)).isNull();
    }

    @Test
    void admitsFewRecordsWhileNoneIsReadAgain() throws IOException {
        ReadCache small = new ReadCache(1, 8, 1 << 20);
        for (int read = 0; read < 10; read++) {
            assertThat(storeWithOldRecord(small).get(KEY)).isEqualTo(OLD);
        }
        ReadCache.CachedStore popular = storeWithOldRecord(small);
        for (int read = 0; read < 100; read++) {
            assertThat(popular.get(KEY)).isEqualTo(OLD);
        }
        assertThat(small.misses()).isEqualTo(32);

        ReadCache.CachedStore next = storeWithOldRecord(small);
        assertThat(next.get(KEY)).isEqualTo(OLD);
        assertThat(next.getIfCached(KEY)).as("after hits").isEqualTo(OLD);
    }
}

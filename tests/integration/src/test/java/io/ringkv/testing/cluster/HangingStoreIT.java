package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.GetResult;
import io.ringkv.client.ReadOptions;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.shard.InternalKey;
import io.ringkv.store.engine.ReplicaEngines;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.storage.NotInMemoryException;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.Tier;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * A get hangs inside the store of a real server. Two servers hold every shard, so each write needs that server's log,
 * and each linearizable read needs its one event loop, either for the barrier or to confirm the other server's term.
 */
final class HangingStoreIT {
    private static final Duration WAIT = Duration.ofMinutes(2);
    private static final Bytes HANGING_KEY = Bytes.utf8("hangs");

    private final CountDownLatch entered = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);

    @Test
    void readsAndWritesOfOtherShardsGoOn() throws InterruptedException {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(2)
                .withReplicationFactor(2)
                .withManagers(1)
                .withShards(4);
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(options, config -> ServerProcess.start(config, new Parts()))) {
            // Without room in the write buffers, each write flushes the one before it to a table.
            // The hanging key lies between these keys.
            IntStream.range(0, 80)
                    .forEach(i -> cluster.client()
                            .blocking()
                            .put(Bytes.utf8((i % 2 == 0 ? "first " : "last ") + i), HANGING_KEY, LongTimeouts.WRITE));
            CompletableFuture<GetResult> hanging =
                    cluster.client().get(HANGING_KEY, ReadOptions.defaults().withTimeout(WAIT));
            try (BlockingRingKvClient other = cluster.newClient().blocking()) {
                assertThat(entered.await(WAIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
                useOtherShards(other);
                assertThat(hanging).isNotDone();
            } finally {
                released.countDown();
            }
            assertThat(hanging.join().value()).isEmpty();
        }
    }

    private static void useOtherShards(BlockingRingKvClient client) {
        var hangingShard = client.locate(HANGING_KEY).shard();
        for (int i = 0; i < 40; i++) {
            Bytes key = Bytes.utf8("key " + i);
            if (!client.locate(key).shard().equals(hangingShard)) {
                // Only the store can tell that a key is absent.
                assertThat(client.get(key, LongTimeouts.READ).value()).isEmpty();
                client.put(key, key, LongTimeouts.WRITE);
                assertThat(client.get(key, LongTimeouts.READ).value()).contains(key);
            }
        }
    }

    private final class Parts implements ServerParts {
        @Override
        public ShardEngines engines(EngineServices real) {
            return new ReplicaEngines(new EngineServices(
                    hanging(StoreProvider.class, real.stores()),
                    real.background(),
                    real.reserve(),
                    new WriteBufferBudget(1),
                    real.settings()));
        }
    }

    /** Wraps the object, and the loaders and stores that it returns, so that a get of the hanging key waits. */
    private <T> T hanging(Class<T> type, T real) {
        byte[] internalKey = InternalKey.data(HANGING_KEY.toByteArray());
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            if (method.getName().equals("mayHave")) {
                return true;
            } else if (method.getName().equals("get") && Arrays.equals((byte[]) args[0], internalKey)) {
                if (args[1] != Tier.DISK) {
                    throw new NotInMemoryException();
                }
                entered.countDown();
                released.await();
            }
            Object result;
            try {
                result = method.invoke(real, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
            if (result instanceof StoreProvider.Loader loader) {
                return hanging(StoreProvider.Loader.class, loader);
            }
            return result instanceof ShardStore store ? hanging(ShardStore.class, store) : result;
        }));
    }
}

package io.ringkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Ring;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ReplicaRole;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class ConnectionsTest {
    private static final int SHARDS = 6;
    private static final BenchData DATA = new BenchData(1000, 16, 8);
    private static final ShardMap MAP = map();

    private final Set<String> answered = ConcurrentHashMap.newKeySet();
    private final AtomicInteger opened = new AtomicInteger();
    private final AtomicInteger closed = new AtomicInteger();

    @Test
    void everyClientHasWrittenAndReadOnEveryShardBeforeAMeasurement() {
        try (Connections all = Connections.open(client(true), 3, DATA, loops -> client(true))) {
            assertThat(all.clients()).hasSize(3);
            assertThat(answered).hasSize(3 * 2 * SHARDS);
        }
    }

    @Test
    void closesItsClientsIfOneCannotConnect() {
        assertThatThrownBy(() -> Connections.open(client(true), 5, DATA, loops -> client(opened.get() < 2)))
                .hasRootCauseInstanceOf(RingKvException.class);

        assertThat(closed).hasValue(2);
    }

    /** A client whose replies come later, from another thread. */
    private RingKvClient client(boolean connects) {
        int number = opened.getAndIncrement();
        return (RingKvClient) Proxy.newProxyInstance(
                RingKvClient.class.getClassLoader(),
                new Class<?>[] {RingKvClient.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "shardMap" -> CompletableFuture.completedFuture(MAP);
                    case "close" -> closed.incrementAndGet();
                    default ->
                        CompletableFuture.runAsync(
                                () -> {
                                    if (!connects) {
                                        throw new RingKvException(ErrorCode.UNAVAILABLE, "No connection");
                                    }
                                    answered.add(number
                                            + method.getName()
                                            + MAP.shardFor(KeyHash.token(((Bytes) arguments[0]).toByteArray())));
                                },
                                CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS, Runnable::run));
                });
    }

    private static ShardMap map() {
        List<ShardRecord> shards = Ring.equalArcs(SHARDS).arcs().stream()
                .map(arc -> new ShardRecord(
                        arc.shard(),
                        new GroupId(new UUID(1, arc.shard().value())),
                        1,
                        arc.range(),
                        1,
                        1,
                        List.of(new ReplicaRecord(new ServerId(1), ReplicaRole.VOTER)),
                        null))
                .toList();
        return new ShardMap(new ClusterId(new UUID(7, 7)), 1, 1, shards, List.of(), List.of(), 1);
    }
}

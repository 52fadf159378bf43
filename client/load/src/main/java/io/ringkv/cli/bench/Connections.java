package io.ringkv.cli.bench;

import io.ringkv.client.RingKvClient;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.support.EventLoops;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The clients that benchmark callers share: the command's own client, plus others that share one event loop. */
final class Connections implements AutoCloseable {
    private final EventLoops loops;
    private final List<RingKvClient> clients = new ArrayList<>();

    private Connections(RingKvClient first, EventLoops loops) {
        this.loops = loops;
        clients.add(first);
    }

    /**
     * Opens additional clients until there are {@code count}, and returns when each has written and read on every
     * shard. A client connects and opens its sessions only then, which would otherwise be measured.
     *
     * @param first the existing client, which {@link #close} leaves open
     * @param count total number of clients, at least 1
     * @param data the keys, which have been loaded
     * @param opening creates another client
     */
    static Connections open(RingKvClient first, int count, BenchData data, Function<EventLoops, RingKvClient> opening) {
        Connections all = new Connections(first, EventLoops.start(1, "bench-loop"));
        try {
            Collection<Integer> keyNumbers = oneKeyPerShard(first.shardMap().join(), data);
            connect(first, keyNumbers, data);
            while (all.clients.size() < count) {
                RingKvClient client = opening.apply(all.loops);
                all.clients.add(client);
                connect(client, keyNumbers, data);
            }
            return all;
        } catch (RuntimeException e) {
            all.close();
            throw e;
        }
    }

    private static Collection<Integer> oneKeyPerShard(ShardMap map, BenchData data) {
        Map<@Nullable ShardRecord, Integer> numbers = new HashMap<>();
        for (int number = 0;
                number < data.keys() && numbers.size() < map.shards().size();
                number++) {
            numbers.putIfAbsent(
                    map.shardFor(KeyHash.token(data.keyNumber(number).toByteArray())), number);
        }
        return numbers.values();
    }

    private static void connect(RingKvClient client, Collection<Integer> keyNumbers, BenchData data) {
        CompletableFuture.allOf(keyNumbers.stream()
                        .map(number -> client.put(data.keyNumber(number), data.value(number))
                                .thenCompose(written -> client.get(data.keyNumber(number))))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    List<RingKvClient> clients() {
        return clients;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public void close() {
        RingKvClient first = clients.get(0);
        // Where commands share a client, all of these are the same one.
        clients.stream().filter(client -> client != first).forEach(RingKvClient::close);
        loops.close();
    }
}

package io.ringkv.bench;

import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchRequest;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.shardmap.ShardMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** RingKV with its transactions and watches, through one client with default options. */
final class RingKvTarget implements FeatureTarget {
    private final RingKvClient client;
    private final Target plain;

    private RingKvTarget(RingKvClient client) {
        this.client = client;
        this.plain = Target.of(client);
    }

    /** @param history whether all shards are to keep history */
    static Target connect(String endpoints, boolean history) {
        RingKvClient client = RingKvClient.connect(ClientOptions.of(endpoints));
        try {
            if (history) {
                // Shards keep history for an hour after a watch has begun. The script's watches renew that.
                client.blocking().watch(WatchRequest.prefix(Bytes.empty())).close();
            }
            return new RingKvTarget(client);
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
    }

    @Override
    public CompletableFuture<?> put(Bytes key, Bytes value) {
        return plain.put(key, value);
    }

    @Override
    public CompletableFuture<?> get(Bytes key) {
        return plain.get(key);
    }

    /** Returns a transaction that puts the given key and a random one, of the same shard or of another. */
    BiFunction<Bytes, Bytes, CompletableFuture<?>> twoPuts(BenchData data, boolean sameShard) {
        ShardMap map = client.blocking().shardMap();
        if (map.shards().size() == 1 && !sameShard) {
            throw new IllegalStateException("the cluster has only one shard");
        }
        return (key, value) -> {
            Object shard = map.shardFor(KeyHash.token(key.toByteArray()));
            Bytes other;
            do {
                other = data.keyNumber(ThreadLocalRandom.current().nextInt(data.keys()));
            } while (other.equals(key)
                    || Objects.equals(shard, map.shardFor(KeyHash.token(other.toByteArray()))) != sameShard);
            Bytes second = other;
            return client.transact(transaction -> CompletableFuture.completedFuture(
                    transaction.put(key, value).put(second, value)));
        };
    }

    @Override
    public CompletableFuture<?> transfer(Bytes from, Bytes to) {
        return client.transact(transaction -> transaction
                .getAll(List.of(from, to))
                .thenAccept(balances -> {
                    for (Bytes account : List.of(from, to)) {
                        long balance = Long.parseLong(
                                Objects.requireNonNull(balances.get(account)).toUtf8());
                        transaction.put(account, Bytes.utf8(Long.toString(balance + (account.equals(from) ? -1 : 1))));
                    }
                }));
    }

    @Override
    public Runnable watch(Bytes key, int watchers, Runnable onEvent) {
        List<CompletableFuture<Watch>> starting = Stream.generate(() -> client.watch(WatchRequest.key(key)))
                .limit(watchers)
                .toList();
        List<Watch> watches = starting.stream().map(CompletableFuture::join).toList();
        watches.forEach(watch -> follow(watch, onEvent));
        return () -> watches.forEach(Watch::close);
    }

    /** Ends at a failure: either the watchers were stopped, or the measurement will miss their events. */
    private static void follow(Watch watch, Runnable onEvent) {
        var unused = watch.next().thenAccept(batch -> {
            batch.events().forEach(event -> onEvent.run());
            follow(watch, onEvent);
        });
    }
}

package io.ringkv.bench;

import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Credentials;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.Lease;
import io.ringkv.client.LockOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchRequest;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.shardmap.ShardMap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** RingKV with its transactions and watches, through one client with default options. */
final class RingKvTarget implements FeatureTarget {
    private static final int STARTING_MAX = 1_000;

    private final RingKvClient client;
    private final Target plain;
    private @Nullable CompletableFuture<Lease> lease;

    private RingKvTarget(RingKvClient client) {
        this.client = client;
        this.plain = Target.of(client);
    }

    /** @param secrets a directory with {@code ca.crt} and {@code token}, or null for plaintext */
    static Target connect(String endpoints, @Nullable Path secrets) {
        ClientOptions.Builder options = ClientOptions.builder().endpoints(endpoints);
        if (secrets != null) {
            try {
                options.tls(TlsOptions.trusting(secrets.resolve("ca.crt")))
                        .credentials(Credentials.token(
                                Files.readString(secrets.resolve("token")).strip()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return new RingKvTarget(RingKvClient.connect(options.build()));
    }

    RingKvClient client() {
        return client;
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

    /**
     * Fills a queue, takes an eighth of its items by scanning for the first key and deleting it, and returns their
     * number.
     */
    int runQueue(String prefix, int items) {
        for (int first = 0; first < items; first += STARTING_MAX) {
            IntStream.range(first, Math.min(items, first + STARTING_MAX))
                    .mapToObj(item -> client.put(Bytes.utf8(prefix + (items * 10 + item)), Bytes.utf8("job")))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        int taken = items / 8;
        for (int item = 0; item < taken; item++) {
            try (Scan first = client.blocking().scan(ScanRequest.prefix(prefix).withLimit(1))) {
                client.blocking().delete(first.next().key());
            }
        }
        return taken;
    }

    @Override
    public CompletableFuture<?> add(Map<Bytes, Integer> amounts) {
        return client.transact(transaction -> transaction
                .getAll(amounts.keySet())
                .thenAccept(balances -> amounts.forEach((account, amount) -> {
                    long balance = Long.parseLong(
                            Objects.requireNonNull(balances.get(account)).toUtf8());
                    transaction.put(account, Bytes.utf8(Long.toString(balance + amount)));
                })));
    }

    @Override
    public CompletableFuture<?> lockAndRelease(Bytes name) {
        return lease().thenCompose(
                        shared -> client.lock(name, LockOptions.defaults().withLease(shared)))
                .thenCompose(DistributedLock::release);
    }

    private synchronized CompletableFuture<Lease> lease() {
        if (lease == null) {
            lease = client.leases().open(Duration.ofHours(1));
        }
        return lease;
    }

    @Override
    public Runnable watch(List<Bytes> keys, boolean prefixes, Runnable onEvent) {
        List<Watch> watches = new ArrayList<>();
        for (int from = 0; from < keys.size(); from += STARTING_MAX) {
            keys.stream()
                    .skip(from)
                    .limit(STARTING_MAX)
                    .map(key -> client.watch(prefixes ? WatchRequest.prefix(key) : WatchRequest.key(key)))
                    .toList()
                    .forEach(starting -> watches.add(starting.join()));
        }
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

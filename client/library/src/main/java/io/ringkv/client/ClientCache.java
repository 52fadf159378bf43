package io.ringkv.client;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.ringkv.common.cache.CacheKey;
import io.ringkv.common.cache.SetAssociativeCache;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.time.NanoClock;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a client caches and when it may use it. It belongs to one client, and so to one cluster and one user.
 *
 * <p>Invariants: an entry's value is the one that its key had at the entry's mod revision, which is all that validation
 * needs. An entry is used without validation only if it was read at the leader during the current watch, and that watch
 * has yet to report every later change of the key. Thread-safe.
 */
final class ClientCache {
    /** A watch delivers a batch every second, unless this process was paused. */
    private static final long BATCH_NANOS_MAX = 2_000_000_000L;

    private static final long NO_WATCH = 0;

    /** Sends a get. The reply has no value if the key's mod revision is the cached one, which is 0 for none. */
    interface Source {
        CompletableFuture<GetResult> get(Consistency consistency, long cachedRevision);
    }

    /**
     * @param entry its create revision is unknown after a put; validation supplies it
     * @param watch the watch that covers it
     */
    private record Cached(KeyValue entry, ReadFreshness freshness, long watch) {
        long revision() {
            return entry.modRevision();
        }
    }

    private final SetAssociativeCache<Cached> entries;
    private final Optional<Bytes> watchedPrefix;
    private final NanoClock clock;
    private final Counter hits;
    private final Counter misses;
    private long watchesStarted;
    private volatile long watch = NO_WATCH;
    private volatile long heardUntilNanos;

    ClientCache(CacheOptions options, MeterRegistry registry, NanoClock clock) {
        this.entries = new SetAssociativeCache<>(
                options.sets(),
                options.ways(),
                options.maxBytes(),
                cached -> cached.entry.value().size());
        this.watchedPrefix = options.watchedPrefix();
        this.clock = clock;
        this.hits = Counter.builder("ringkv_client_cache_hits_total")
                .description("Gets whose value came from the cache")
                .register(registry);
        this.misses = Counter.builder("ringkv_client_cache_misses_total")
                .description("Gets that the cache had no current value for")
                .register(registry);
        registerRatio(registry, hits, misses);
    }

    /** Static, so that the registry does not keep the entries of a closed client. */
    private static void registerRatio(MeterRegistry registry, Counter hits, Counter misses) {
        String name = "ringkv_client_cache_hit_ratio";
        if (registry.find(name).gauge() != null) {
            // Clients of one registry share the counters.
            return;
        }
        Gauge.builder(name, () -> hits.count() / Math.max(1, hits.count() + misses.count()))
                .description("Hits among all gets through the cache")
                .register(registry);
    }

    CompletableFuture<GetResult> get(Bytes key, Consistency consistency, Source source) {
        long covering = watchedPrefix.filter(key::startsWith).isPresent() ? watch : NO_WATCH;
        boolean mayUseWatch =
                consistency == Consistency.STALE && covering != NO_WATCH && heardUntilNanos - clock.nanos() > 0;
        CacheKey slot = keyOf(key);
        Cached sent = entries.get(slot);
        if (mayUseWatch && sent != null && sent.watch == covering) {
            hits.increment();
            return ClientFuture.of(new GetResult(Optional.of(sent.entry), as(consistency, sent.freshness)));
        }
        // A follower could return a value whose successor the watch has already reported.
        Consistency level = mayUseWatch ? Consistency.LINEARIZABLE : levelAtServer(key, consistency);
        entries.reserve(slot);
        Runnable failed = () -> entries.fill(slot, (cached, isReserved) -> null);
        CompletableFuture<GetResult> reply;
        try {
            reply = source.get(level, sent == null ? 0 : sent.revision());
        } catch (RuntimeException e) {
            failed.run();
            throw e;
        }
        return after(reply, failed, result -> {
            Optional<KeyValue> entry = withValue(result.entry(), sent);
            fill(slot, sent, entry, result.freshness(), covering);
            return new GetResult(
                    entry, level != consistency ? as(consistency, result.freshness()) : result.freshness());
        });
    }

    /**
     * A get under the watched prefix reflects the client's own writes, even if the cache or the watch cannot answer it.
     */
    Consistency levelAtServer(Bytes key, Consistency requested) {
        return requested == Consistency.STALE
                        && watchedPrefix.filter(key::startsWith).isPresent()
                ? Consistency.SESSION
                : requested;
    }

    /** Takes the value from the entry that was sent for validation, whatever the cache holds by now. */
    private Optional<KeyValue> withValue(Optional<KeyValue> replied, @Nullable Cached sent) {
        if (sent == null || replied.isEmpty() || replied.get().modRevision() != sent.revision()) {
            misses.increment();
            return replied;
        }
        hits.increment();
        return replied.map(found -> new KeyValue(
                found.key(), sent.entry.value(), found.createRevision(), found.modRevision(), found.version()));
    }

    @SuppressWarnings("ReferenceEquality") // Whether the entry has been replaced since it was sent.
    private void fill(
            CacheKey slot, @Nullable Cached sent, Optional<KeyValue> read, ReadFreshness freshness, long covering) {
        boolean isLatest = freshness.consistency() == Consistency.LINEARIZABLE;
        entries.fill(slot, (cached, isReserved) -> {
            if (read.isEmpty()) {
                return null;
            }
            Cached filled = new Cached(read.orElseThrow(), freshness, isLatest && isReserved ? covering : NO_WATCH);
            if (cached == null || cached.revision() < filled.revision()) {
                return filled;
            }
            if (cached.revision() == filled.revision()) {
                return filled.watch == NO_WATCH ? cached : filled;
            }
            // The leader is behind an entry that was cached before the read began: the shard was restored.
            return isLatest && cached == sent ? filled : cached;
        });
    }

    /** Stores the value of a plain put when it is acknowledged, and evicts the key on any other outcome. */
    CompletableFuture<PutResult> storeAfter(Bytes key, Bytes value, CompletableFuture<PutResult> put) {
        return after(put, () -> evict(key), result -> {
            Cached written = new Cached(
                    new KeyValue(key, value, 0, result.revision(), result.version()),
                    new ReadFreshness(
                            result.shard(), Consistency.LINEARIZABLE, result.revision(), OptionalLong.empty()),
                    NO_WATCH);
            entries.write(
                    keyOf(key), cached -> cached != null && cached.revision() >= result.revision() ? cached : written);
            return result;
        });
    }

    /** Evicts the keys of a write before its caller learns the outcome. */
    <T> CompletableFuture<T> evictAfter(List<Bytes> keys, CompletableFuture<T> write) {
        Runnable evict = () -> keys.forEach(this::evict);
        return after(write, evict, result -> {
            evict.run();
            return result;
        });
    }

    /** The same for a write whose keys the client does not know. */
    <T> CompletableFuture<T> clearAfter(CompletableFuture<T> write) {
        return after(write, entries::clear, result -> {
            entries.clear();
            return result;
        });
    }

    private void evict(Bytes key) {
        entries.write(keyOf(key), cached -> null);
    }

    /** A watch now reports every change. The calls for watches must not overlap. */
    void watchStarted() {
        heardUntilNanos = clock.nanos() + BATCH_NANOS_MAX;
        watch = ++watchesStarted;
    }

    void watchDelivered(WatchBatch batch) {
        for (WatchEvent event : batch.events()) {
            switch (event) {
                case WatchEvent.Put put ->
                    changed(put.entry().key(), put.entry().modRevision());
                case WatchEvent.Delete delete -> changed(delete.key(), delete.revision());
                case WatchEvent.HistoryGone _ -> watchEnded();
                case WatchEvent.Listed _, WatchEvent.Synced _ -> {}
            }
        }
        heardUntilNanos = clock.nanos() + (batch.connected() ? BATCH_NANOS_MAX : 0);
    }

    void watchEnded() {
        watch = NO_WATCH;
        entries.clear();
    }

    private void changed(Bytes key, long revision) {
        entries.write(keyOf(key), cached -> cached != null && cached.revision() >= revision ? cached : null);
    }

    private static CacheKey keyOf(Bytes key) {
        return new CacheKey(0, key.array());
    }

    private static ReadFreshness as(Consistency requested, ReadFreshness read) {
        return new ReadFreshness(read.shard(), requested, read.revision(), OptionalLong.empty());
    }

    /** Not a dependent stage of the request, because cancelling such a stage would skip the update of the cache. */
    private static <T> CompletableFuture<T> after(
            CompletableFuture<T> request, Runnable failed, UnaryOperator<T> succeeded) {
        CompletableFuture<T> outcome = new ClientFuture<>();
        var unused = request.thenApply(succeeded).whenComplete((result, failure) -> {
            if (failure == null) {
                outcome.complete(result);
            } else {
                failed.run();
                outcome.completeExceptionally(Futures.cause(failure));
            }
        });
        return outcome;
    }
}

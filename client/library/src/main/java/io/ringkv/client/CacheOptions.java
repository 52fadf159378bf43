package io.ringkv.client;

import io.ringkv.common.cache.SetAssociativeCache;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import java.util.Optional;

/**
 * The options of a client's cache for {@code get}; see docs/guide/cache.md. Immutable; each {@code with} method returns
 * a modified copy.
 *
 * @param watchedPrefix the keys that are watched; empty in validated mode
 * @param sets the number of sets, 1 to 2^24; default 1024
 * @param ways the entries per set, 1 to 64; default 8
 * @param maxBytes the limit of the cache's heap, 1 KiB or more; default 64 MiB
 */
public record CacheOptions(Optional<Bytes> watchedPrefix, int sets, int ways, long maxBytes) {
    private static final long MIN_BYTES = 1 << 10;

    /** @throws RingKvException INVALID_ARGUMENT if a number is out of bounds, or KEY_TOO_LARGE */
    public CacheOptions {
        watchedPrefix
                .filter(prefix -> !prefix.isEmpty())
                .ifPresent(prefix -> LimitChecks.checkKeyLength(prefix.size()));
        checkCount("sets", sets, SetAssociativeCache.MAX_SETS);
        checkCount("ways", ways, SetAssociativeCache.MAX_WAYS);
        if (maxBytes < MIN_BYTES) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The size of the cache is " + maxBytes + " bytes; the minimum is " + MIN_BYTES);
        }
    }

    private static void checkCount(String name, int count, int max) {
        if (count < 1 || count > max) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "The cache has " + count + " " + name + "; it must have 1 to " + max);
        }
    }

    /**
     * Every get goes to a server, which omits the value if the cached one is current. This saves bytes, not the round
     * trip, and changes no guarantee.
     */
    public static CacheOptions validated() {
        return new CacheOptions(Optional.empty(), 1024, 8, 64L << 20);
    }

    /**
     * Like {@link #validated}, but a {@link Consistency#STALE} get of a cached key with this prefix needs no round
     * trip. A watch evicts the keys that change. The empty prefix watches all keys.
     */
    public static CacheOptions watched(Bytes prefix) {
        CacheOptions defaults = validated();
        return new CacheOptions(Optional.of(prefix), defaults.sets, defaults.ways, defaults.maxBytes);
    }

    /** See {@link #watched(Bytes)}. */
    public static CacheOptions watched(String prefix) {
        return watched(Bytes.ofText(prefix));
    }

    /** Returns a copy with this number of sets. */
    public CacheOptions withSets(int changed) {
        return new CacheOptions(watchedPrefix, changed, ways, maxBytes);
    }

    /** Returns a copy with this number of entries per set. */
    public CacheOptions withWays(int changed) {
        return new CacheOptions(watchedPrefix, sets, changed, maxBytes);
    }

    /** Returns a copy with this size limit. */
    public CacheOptions withMaxBytes(long changed) {
        return new CacheOptions(watchedPrefix, sets, ways, changed);
    }
}

package io.ringkv.store.storage;

import io.ringkv.common.cache.CacheKey;
import io.ringkv.common.cache.SetAssociativeCache;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The cache in front of all stores of a server. Only reads add records to it. Thread-safe.
 *
 * <p>A store never changes, so no record can be outdated. The records of a discarded store are unreachable, and are
 * evicted like any others.
 */
public final class ReadCache {
    /** Caches nothing. */
    public static final ReadCache OFF = new ReadCache(1, 0, 0);

    /** Even a cache without hits admits one of this many records, so that it finds keys that have become popular. */
    private static final int MISSES_PER_ADMISSION = 32;

    private final SetAssociativeCache<byte[]> records;
    private final boolean isOn;
    private final AtomicLong stores = new AtomicLong();
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final long creditMax;

    /**
     * Pays for admissions, and is earned by hits. Records that are evicted unread only keep the garbage collector busy.
     */
    private final AtomicLong credit;

    /** @param ways the records per set; 0 turns the cache off */
    public ReadCache(int sets, int ways, long maxBytes) {
        this.isOn = ways > 0;
        this.creditMax = (long) sets * ways * MISSES_PER_ADMISSION;
        this.credit = new AtomicLong(creditMax);
        this.records = new SetAssociativeCache<>(sets, ways, isOn ? maxBytes : 0, record -> record.length);
    }

    /** Puts the cache in front of a store. */
    public CachedStore inFrontOf(ShardStore store) {
        return new CachedStore(store, stores.incrementAndGet());
    }

    /** Lookups that the cache answered. */
    public long hits() {
        return hits.sum();
    }

    /** Lookups that went to a store. */
    public long misses() {
        return misses.sum();
    }

    /** The estimated heap of the cached records. */
    public long bytes() {
        return records.bytes();
    }

    /** Reads single records of one store, under the contract of {@link ShardStore}. */
    public final class CachedStore {
        private final ShardStore store;
        private final long id;

        private CachedStore(ShardStore store, long id) {
            this.store = store;
            this.id = id;
        }

        /** See {@link ShardStore#get(byte[], Tier)}. */
        public byte @Nullable [] get(byte[] key, Tier tier) {
            if (!isOn) {
                return store.get(key, tier);
            }
            CacheKey slot = new CacheKey(id, key);
            byte[] record = lookUp(slot);
            if (record != null) {
                return record;
            }
            byte[] read = store.get(key, tier);
            misses.increment();
            if (read != null && credit.incrementAndGet() >= MISSES_PER_ADMISSION) {
                credit.addAndGet(-MISSES_PER_ADMISSION);
                records.write(slot, cached -> read);
            }
            return read;
        }

        private byte @Nullable [] lookUp(CacheKey slot) {
            byte[] record = records.get(slot);
            if (record != null) {
                hits.increment();
                if (credit.get() < creditMax) {
                    credit.addAndGet(MISSES_PER_ADMISSION);
                }
            }
            return record;
        }
    }
}

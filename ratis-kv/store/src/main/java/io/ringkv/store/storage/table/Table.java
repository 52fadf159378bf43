package io.ringkv.store.storage.table;

import io.ringkv.shard.Digest;
import io.ringkv.store.storage.BloomFilter;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.Tier;
import io.ringkv.store.storage.snapshot.TableList;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** An open file of sorted records and tombstones. It is closed when no {@link Layers} hold it. Thread-safe. */
public final class Table {
    public final ShardStore store;
    final ReadCache.CachedStore cached;
    final AtomicInteger holders = new AtomicInteger();
    public final Digest digest;

    /** The number of records and tombstones. */
    final long entries;

    /** The bytes of their keys and records. */
    final long bytes;

    /**
     * An estimate of the entries that a newer table hides, or that a merge has moved elsewhere. It only guides
     * {@link MergePolicy}, and may be wrong in either direction.
     */
    final AtomicLong obsoleteEntries = new AtomicLong();

    private final long number;

    /** The filter that release 0.3 kept in the summary; empty in any other table. */
    private final LongBuffer legacyFilter;

    Table(long number, ShardStore store, ReadCache cache) {
        this.number = number;
        this.store = store;
        this.cached = cache.inFrontOf(store);
        ByteBuffer summary = ByteBuffer.wrap(store.summary());
        this.digest = new Digest(summary.getLong(), summary.getLong());
        this.entries = summary.getLong();
        this.bytes = summary.getLong();
        this.legacyFilter = summary.asLongBuffer();
    }

    static byte[] summary(Digest digest, long entries, long bytes) {
        return ByteBuffer.allocate(4 * Long.BYTES)
                .putLong(digest.high())
                .putLong(digest.low())
                .putLong(entries)
                .putLong(bytes)
                .array();
    }

    /** See {@link ShardStore#mayHave}. */
    public boolean mayHave(long hash, Tier tier) {
        int words = legacyFilter.capacity();
        return words == 0
                ? store.mayHave(hash, tier)
                : BloomFilter.passes(hash, legacyFilter.get(BloomFilter.wordOf(hash, words)));
    }

    /** The estimated fraction of the table that is obsolete, from 0 to 1. */
    double waste() {
        return Math.min(1, (double) obsoleteEntries.get() / Math.max(1, entries));
    }

    /** The estimated bytes that are not obsolete. */
    long usefulBytes() {
        return (long) (bytes * (1 - waste()));
    }

    TableList.Name name() {
        return new TableList.Name(number, digest.low());
    }

    /** Checksums cannot tell that a record is missing or outdated, but the digest can. */
    static void requireDigest(Digest found, Digest expected) {
        if (!found.equals(expected)) {
            throw new StoreException("STORE_CORRUPT: the records have the digest " + found
                    + ", but those that were written have " + expected);
        }
    }
}

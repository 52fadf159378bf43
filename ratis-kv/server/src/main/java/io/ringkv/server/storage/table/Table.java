package io.ringkv.server.storage.table;

import com.google.common.primitives.Longs;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.shard.Digest;
import io.ringkv.server.shard.DigestSum;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.StoreProvider;
import io.ringkv.server.storage.snapshot.TableList;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** An open file of sorted records and tombstones, with its Bloom filter. It is closed when no {@link Layers} hold it. Thread-safe. */
public final class Table {

    /** A filter takes 11 bits of heap for each key. Larger tables are few, so looking into them costs little. */
    private static final long FILTERED_KEYS_MAX = 4_000_000;

    final ShardStore store;
    final ReadCache.CachedStore cached;
    final Residency residency;
    final AtomicInteger holders = new AtomicInteger();
    final Digest digest;
    final MergePolicy.Size size;
    private final long number;
    final BloomFilter filter;

    Table(long number, ShardStore store, ReadCache cache) {
        this.number = number;
        this.store = store;
        this.cached = cache.inFrontOf(store);
        ByteBuffer summary = ByteBuffer.wrap(store.summary());
        this.digest = new Digest(summary.getLong(), summary.getLong());
        this.size = new MergePolicy.Size(summary.getLong(), summary.getLong());
        this.filter = new BloomFilter(summary);
        this.residency = new Residency(store::tryMakeResident, size, NanoClock.system());
    }

    /** The record or tombstone of a key, through the read cache; null if there is none. May wait for the disk. */
    byte @Nullable [] get(byte[] key) {
        residency.countBlockingRead();
        return cached.get(key);
    }

    TableList.Name name() {
        return new TableList.Name(number, digest.low());
    }

    /** Fills a new table. Closing it deletes the file, unless it was finished. */
    public static final class Writer implements AutoCloseable {
        private final long number;
        private final StoreProvider.Loader loader;
        private final ReadCache cache;
        private final BloomFilter filter;
        private final DigestSum digest = new DigestSum();
        private long entries;
        private long bytes;
        private boolean isFinished;

        /** @param filteredKeys the most keys that it will get; 0 for the oldest table, which needs no filter */
        Writer(long number, StoreProvider.Loader loader, ReadCache cache, long filteredKeys) {
            this.number = number;
            this.loader = loader;
            this.cache = cache;
            this.filter = new BloomFilter(filteredKeys > FILTERED_KEYS_MAX ? 0 : filteredKeys);
        }

        /** Keys must ascend. */
        public void add(byte[] key, byte[] record) throws IOException {
            loader.add(key, record);
            digest.add(key, record);
            entries++;
            bytes += key.length + record.length;
            filter.add(key);
        }

        /** @param expected the digest that the records must have; null if it is not known */
        Table finish(@Nullable Digest expected) throws IOException {
            if (expected != null) {
                requireDigest(digest, expected);
            }
            ByteArrayOutputStream summary = new ByteArrayOutputStream();
            LongStream.of(digest.value().high(), digest.value().low(), entries, bytes)
                    .forEach(field -> summary.writeBytes(Longs.toByteArray(field)));
            summary.writeBytes(filter.toBytes());
            Table table = new Table(number, loader.finish(summary.toByteArray()), cache);
            isFinished = true;
            return table;
        }

        @Override
        public void close() {
            if (!isFinished) {
                loader.abort();
            }
        }
    }

    /** Checksums cannot tell that a record is missing or outdated, but the digest can. */
    static void requireDigest(DigestSum found, Digest expected) {
        if (!found.value().equals(expected)) {
            throw new StoreException("STORE_CORRUPT: the records have the digest " + found.value()
                    + ", but those that were written have " + expected);
        }
    }
}

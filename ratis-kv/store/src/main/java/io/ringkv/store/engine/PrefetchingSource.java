package io.ringkv.store.engine;

import io.ringkv.common.time.NanoClock;
import io.ringkv.shard.RecordSource;
import io.ringkv.shard.keys.EntryKeys;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.table.LayeredStore;
import java.util.Collection;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Gives the apply thread its records. When one of them has to come from the disk, other threads read the rest of the
 * entry's records in parallel, so that the apply thread finds them in the page cache. Their results are dropped, so
 * they cannot change what is applied. An entry whose records are in memory pays only for reading the clock. Used by the
 * apply thread.
 */
public final class PrefetchingSource implements RecordSource {
    /** How many reads an entry keeps in flight. A server needs no more prefetch threads to keep its disk busy. */
    public static final int PARALLEL_READS = 16;

    /** A read from the page cache takes a few microseconds, and one from the fastest disks about this long. */
    private static final long SLOW_READ_NANOS = 40_000;

    private final LayeredStore store;
    private final Executor threads;
    private final NanoClock clock;
    private final Queue<byte[]> wanted = new ConcurrentLinkedQueue<>();

    /** Null once the prefetch of the current entry has started. */
    private @Nullable LogEntry entry;

    PrefetchingSource(LayeredStore store, Executor threads, NanoClock clock) {
        this.store = store;
        this.threads = threads;
        this.clock = clock;
    }

    /** @param next the entry that is about to be applied; null after it */
    void setEntry(@Nullable LogEntry next) {
        entry = next;
        wanted.clear();
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        LogEntry current = entry;
        if (current == null) {
            return store.get(key);
        }
        long beganNanos = clock.nanos();
        byte[] record = store.get(key);
        if (clock.nanos() - beganNanos > SLOW_READ_NANOS) {
            entry = null;
            prefetch(store, EntryKeys.of(current), wanted, threads);
        }
        return record;
    }

    /**
     * Reads those of the keys in parallel that are not in memory.
     *
     * @param wanted an empty, thread-safe queue; clearing it cancels the reads that have not started
     */
    public static void prefetch(LayeredStore store, Collection<byte[]> keys, Queue<byte[]> wanted, Executor threads) {
        keys.stream().filter(store::mayWaitFor).forEach(wanted::add);
        try {
            // The caller is about to read the first key itself.
            wanted.poll();
            for (int count = Math.min(PARALLEL_READS, wanted.size()); count > 0; count--) {
                threads.execute(() -> readWanted(store, wanted));
            }
        } catch (RejectedExecutionException stopping) {
            wanted.clear();
        }
    }

    private static void readWanted(LayeredStore store, Queue<byte[]> wanted) {
        try {
            for (byte[] key = wanted.poll(); key != null; key = wanted.poll()) {
                var unused = store.get(key);
            }
        } catch (StoreException | CancellationException leftToTheCaller) {
            wanted.clear();
        }
    }

    @Override
    public void scan(byte[] from, byte[] end, BiPredicate<byte[], byte[]> visitor) {
        store.scan(from, end, visitor);
    }
}

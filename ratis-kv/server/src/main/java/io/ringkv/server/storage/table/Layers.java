package io.ringkv.server.storage.table;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.buffer.MergedCursor;
import io.ringkv.server.storage.buffer.WriteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The places that hold a replica's records, from the newest to the oldest. The first that has a key decides its record. Only the first
 * buffer changes. Thread-safe.
 *
 * <p>Invariant: the tables stay mapped until everybody who has acquired these layers has closed them, because touching unmapped memory
 * crashes the process.
 */
public final class Layers implements AutoCloseable {
    /** The records that are in no table yet. */
    final List<WriteBuffer> buffers;

    /** A buffer that was flushed last, and is kept because it answers faster than its table. */
    final @Nullable WriteBuffer flushed;

    final List<Table> tables;
    private final Executor background;

    /** The store counts as a user until it replaces these layers. */
    private final AtomicInteger users = new AtomicInteger(1);

    Layers(List<WriteBuffer> buffers, @Nullable WriteBuffer flushed, List<Table> tables, Executor background) {
        this.buffers = List.copyOf(buffers);
        this.flushed = flushed;
        this.tables = List.copyOf(tables);
        this.background = background;
        tables.forEach(table -> table.holders.incrementAndGet());
    }

    /** The record of an internal key, or null. */
    public byte @Nullable [] get(byte[] key) {
        return get(key, 0, true);
    }

    /** @param caches false for applying entries, which should neither pay for filling the read cache nor displace what is read */
    byte @Nullable [] get(byte[] key, int firstBuffer, boolean caches) {
        byte[] found = buffered(key, firstBuffer);
        long hash = found == null ? BloomFilter.hash(key) : 0;
        for (int at = 0; found == null && at < tables.size(); at++) {
            Table table = tables.get(at);
            if (table.filter.mayHave(hash)) {
                found = caches ? table.get(key) : table.store.get(key);
            }
        }
        return found == null || ChangeSet.isTombstone(found) ? null : found;
    }

    /** The record or tombstone of an internal key; null if reading it could wait for the disk. */
    public byte @Nullable [] inMemory(byte[] key) {
        return withoutWaiting(key, true);
    }

    /** Like {@link #inMemory}, but reads no table. */
    public byte @Nullable [] onHeap(byte[] key) {
        return withoutWaiting(key, false);
    }

    private byte @Nullable [] withoutWaiting(byte[] key, boolean readsTables) {
        byte[] found = buffered(key, 0);
        long hash = found == null ? BloomFilter.hash(key) : 0;
        for (int at = 0; found == null && at < tables.size(); at++) {
            Table table = tables.get(at);
            if (!table.filter.mayHave(hash)) {
                continue;
            }
            if (!readsTables || !table.residency.isResident()) {
                return table.cached.getIfCached(key);
            }
            try {
                found = table.cached.get(key);
            } catch (StoreException damaged) {
                // Failing the replica may block, so that is left to the read thread, which meets the same damage.
                return null;
            }
        }
        return found == null ? ChangeSet.tombstone() : found;
    }

    private byte @Nullable [] buffered(byte[] key, int first) {
        for (int at = first; at < buffers.size(); at++) {
            byte[] found = buffers.get(at).get(key);
            if (found != null) {
                return found;
            }
        }
        return flushed == null ? null : flushed.get(key);
    }

    /** A cursor over the records from a key up to, and without, another; to the last one if that is null. */
    public StoreCursor cursor(byte[] from, byte @Nullable [] end) {
        return new MergedCursor(cursors(from), end, false);
    }

    /** A cursor for each layer, with its tombstones. */
    public List<StoreCursor> cursors(byte[] from) {
        List<StoreCursor> cursors = new ArrayList<>();
        buffers.forEach(buffer -> cursors.add(buffer.cursor(from)));
        tables.forEach(table -> cursors.add(table.store.cursor(from)));
        return cursors;
    }

    List<MergePolicy.Size> sizes() {
        return tables.stream().map(table -> table.size).toList();
    }

    /** Returns false if they have been replaced and closed. */
    boolean tryAcquire() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    @Override
    public void close() {
        release(background);
    }

    /** @param unmapping unmaps the tables that nothing else holds, which is slow for a large file that has been deleted */
    void release(Executor unmapping) {
        if (users.decrementAndGet() > 0) {
            return;
        }
        for (Table table : tables) {
            if (table.holders.decrementAndGet() == 0) {
                try {
                    unmapping.execute(table.store::close);
                } catch (RejectedExecutionException stopping) {
                    table.store.close();
                }
            }
        }
    }
}

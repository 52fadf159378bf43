package io.ringkv.store.storage.table;

import io.ringkv.shard.ChangeSet;
import io.ringkv.store.storage.BloomFilter;
import io.ringkv.store.storage.NotInMemoryException;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.Tier;
import io.ringkv.store.storage.buffer.MergedCursor;
import io.ringkv.store.storage.buffer.WriteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The places that hold a replica's records, from the newest to the oldest. The first that has a key decides its record.
 * Only the first buffer changes. Thread-safe.
 *
 * <p>Invariant: the tables stay open until every reader that has acquired these layers has closed them.
 */
public final class Layers implements AutoCloseable {
    /** The records that are in no table yet. */
    final List<WriteBuffer> buffers;

    /** A buffer that was flushed last, and is kept because it answers faster than its table. */
    final @Nullable WriteBuffer flushed;

    public final List<Run> runs;
    public final List<Table> tables;
    private final Executor background;

    /** The store counts as a user until it replaces these layers. */
    private final AtomicInteger users = new AtomicInteger(1);

    public Layers(List<WriteBuffer> buffers, @Nullable WriteBuffer flushed, List<Run> runs, Executor background) {
        this.buffers = List.copyOf(buffers);
        this.flushed = flushed;
        this.runs = List.copyOf(runs);
        this.tables = Run.tablesOf(runs);
        this.background = background;
        tables.forEach(table -> table.holders.incrementAndGet());
    }

    /** The record of an internal key, or null. */
    public byte @Nullable [] get(byte[] key) {
        return get(key, 0, true);
    }

    /**
     * @param caches false for applying entries, which should neither pay for filling the read cache nor displace what
     *     is read
     */
    byte @Nullable [] get(byte[] key, int firstBuffer, boolean caches) {
        byte[] found = find(key, firstBuffer, caches, Tier.DISK);
        return ChangeSet.isTombstone(found) ? null : found;
    }

    /** The record or tombstone of an internal key; null if reading it needs a slower tier. */
    public byte @Nullable [] tryGet(byte[] key, Tier tier) {
        return tryGet(key, true, tier);
    }

    byte @Nullable [] tryGet(byte[] key, boolean caches, Tier tier) {
        try {
            return find(key, 0, caches, tier);
        } catch (NotInMemoryException | StoreException e) {
            // Failing a damaged replica may block, so that is left to the read thread, which meets the same damage.
            return null;
        }
    }

    private byte[] find(byte[] key, int firstBuffer, boolean caches, Tier tier) {
        byte[] found = buffered(key, firstBuffer);
        long hash = found == null ? BloomFilter.hash(key) : 0;
        for (int at = 0; found == null && at < runs.size(); at++) {
            Table table = runs.get(at).tableThatMayHave(key, hash, tier);
            if (table != null) {
                found = caches ? table.cached.get(key, tier) : table.store.get(key, tier);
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

    /** A cursor over the records of a range. */
    public StoreCursor cursor(KeyRange range) {
        return entries(range, false, false);
    }

    StoreCursor entries(KeyRange range, boolean withTombstones, boolean reverse) {
        List<StoreCursor> cursors = new ArrayList<>();
        if (!range.isEmpty()) {
            buffers.forEach(
                    buffer -> cursors.add(reverse ? buffer.reverseCursor(range.end()) : buffer.cursor(range.from())));
            runs.forEach(run -> cursors.add(run.new Cursor(range, reverse)));
        }
        return new MergedCursor(cursors, reverse ? range.from() : range.end(), withTombstones, reverse);
    }

    /** Returns false if they have been replaced and closed. */
    boolean tryAcquire() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    @Override
    public void close() {
        release(background);
    }

    /** @param closing closes the tables that nothing else holds, which is slow for a file that has been deleted */
    void release(Executor closing) {
        if (users.decrementAndGet() > 0) {
            return;
        }
        for (Table table : tables) {
            if (table.holders.decrementAndGet() == 0) {
                try {
                    closing.execute(table.store::close);
                } catch (RejectedExecutionException stopping) {
                    table.store.close();
                }
            }
        }
    }
}

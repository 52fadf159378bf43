package io.ringkv.store.storage;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the index blocks and Bloom filter pages of all tables of a server within one limit, by the CLOCK algorithm. A
 * table holds its blocks in {@link Slots}, so a hit needs neither a lock nor a hash lookup. Thread-safe.
 */
public final class IndexCache {
    /** The object headers and references of one cached block. */
    private static final int OVERHEAD_BYTES = 128;

    private final long limitBytes;
    private final Queue<Entry<?>> clock = new ArrayDeque<>();
    private long bytes;
    private long misses;

    public IndexCache(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** The estimated heap of the cached blocks. */
    public synchronized long bytes() {
        return bytes;
    }

    /** How many blocks had to be read from their tables. */
    public synchronized long misses() {
        return misses;
    }

    private synchronized void admit(Entry<?> entry) {
        misses++;
        clock.add(entry);
        bytes += entry.bytes;
        // Readers may mark entries again at any time, so the number of second chances is bounded.
        for (int chances = clock.size(); bytes > limitBytes; chances--) {
            Entry<?> oldest = clock.remove();
            if (oldest.wasRead && chances > 0) {
                oldest.wasRead = false;
                clock.add(oldest);
            } else {
                evict(oldest);
            }
        }
    }

    /** Evicts the blocks of a table that was closed. */
    public synchronized void evictAll(Object table) {
        clock.removeIf(entry -> {
            boolean isOfTable = entry.home.table.equals(table);
            if (isOfTable) {
                evict(entry);
            }
            return isOfTable;
        });
    }

    private void evict(Entry<?> entry) {
        entry.home.entries.set(entry.slot, null);
        bytes -= entry.bytes;
    }

    /** A fixed number of places for blocks, which the cache may empty at any time. */
    public final class Slots<T> {
        private final Object table;
        private final AtomicReferenceArray<@Nullable Entry<T>> entries;

        /** @param table identifies the table for {@link #evictAll} */
        public Slots(Object table, int count) {
            this.table = table;
            entries = new AtomicReferenceArray<>(count);
        }

        public @Nullable T get(int slot) {
            Entry<T> entry = entries.get(slot);
            if (entry == null) {
                return null;
            } else if (!entry.wasRead) {
                entry.wasRead = true;
            }
            return entry.block;
        }

        /** Caches a block that takes this much heap, and returns it. */
        public T put(int slot, T block, int blockBytes) {
            Entry<T> entry = new Entry<>(this, slot, block, blockBytes + OVERHEAD_BYTES);
            if (entries.compareAndSet(slot, null, entry)) {
                admit(entry);
            }
            return block;
        }
    }

    private static final class Entry<T> {
        final Slots<T> home;
        final int slot;
        final T block;
        final int bytes;

        /** Not volatile: a lost update only evicts a block early or late. */
        boolean wasRead;

        Entry(Slots<T> home, int slot, T block, int bytes) {
            this.home = home;
            this.slot = slot;
            this.block = block;
            this.bytes = bytes;
        }
    }
}

package io.ringkv.common.cache;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A key's hash selects a set, which holds at most {@code ways} entries and evicts its least recently used one. Beyond
 * the size limit, the sets take turns to evict.
 *
 * <p>A reader calls {@link #reserve}, reads the source, and then calls {@link #fill}. A writer changes the source and
 * then calls {@link #write}, which removes the reader's placeholder. So a reader can tell that its value may be
 * outdated.
 *
 * <p>Thread-safe. The functions run under a lock and must be short.
 */
public final class SetAssociativeCache<V> {
    public static final int MAX_SETS = 1 << 24;
    public static final int MAX_WAYS = 64;

    /** Larger values are not cached. */
    public static final int MAX_VALUE_BYTES = 256 << 10;

    /** An estimate of the objects around a key and its value. */
    static final int ENTRY_BYTES = 128;

    private static final int SET_BYTES = 8;
    private static final int LOCKS = 64;

    /** Decides an entry after a write. */
    public interface Write<V> {
        /** Returns the value to keep, or null for none. */
        @Nullable
        V apply(@Nullable V cached);
    }

    /** Decides an entry after a read of the source. */
    public interface Fill<V> {
        /**
         * Returns the value to keep, or null for none.
         *
         * @param isReserved whether the reader's placeholder still stands
         */
        @Nullable
        V apply(@Nullable V cached, boolean isReserved);
    }

    private static final class Entry<V> {
        final CacheKey key;
        final V value;
        final int bytes;

        @Nullable
        Entry<V> older;

        Entry(CacheKey key, V value, int bytes) {
            this.key = key;
            this.value = value;
            this.bytes = bytes;
        }
    }

    /** Guards the sets with the same remainder. There is at most one placeholder for each read in progress. */
    private static final class Stripe {
        final Map<CacheKey, CacheKey> placeholders = new HashMap<>();
    }

    /** The most recently used entry of each set. */
    private final @Nullable Entry<V>[] sets;

    /**
     * For each set, at least the {@link #tagOf tags} of its keys. Most misses end here, without a memory access for
     * each entry.
     */
    private final int[] tags;

    private final Stripe[] stripes = new Stripe[LOCKS];
    private final int ways;
    private final long maxEntriesBytes;
    private final ToIntFunction<V> valueBytes;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicInteger nextToShrink = new AtomicInteger();

    /**
     * @param sets 1 or more; lowered to the number of entries that can fit
     * @param maxBytes the limit of the entries and the table of sets together
     */
    @SuppressWarnings("unchecked") // The array never leaves this class.
    public SetAssociativeCache(int sets, int ways, long maxBytes, ToIntFunction<V> valueBytes) {
        int count = (int) Math.max(1, Math.min(sets, maxBytes / ENTRY_BYTES));
        this.sets = (Entry<V>[]) new Entry<?>[count];
        this.tags = new int[count];
        this.ways = ways;
        this.maxEntriesBytes = Math.max(0, maxBytes - (long) count * SET_BYTES);
        this.valueBytes = valueBytes;
        for (int i = 0; i < LOCKS; i++) {
            stripes[i] = new Stripe();
        }
    }

    /** The cached value, or null. */
    public @Nullable V get(CacheKey key) {
        int set = setOf(key);
        synchronized (stripeOf(set)) {
            Entry<V> entry = unlink(set, key);
            if (entry == null) {
                return null;
            }
            link(set, entry);
            return entry.value;
        }
    }

    /** Sets a placeholder, unless another reader has one. Always call {@link #fill} later, with the same instance. */
    public void reserve(CacheKey key) {
        Stripe stripe = stripeOf(setOf(key));
        synchronized (stripe) {
            stripe.placeholders.putIfAbsent(key, key);
        }
    }

    /** Ends a read that began with {@link #reserve}. */
    @SuppressWarnings("ReferenceEquality") // The instance identifies the reader.
    public void fill(CacheKey key, Fill<V> fill) {
        int set = setOf(key);
        Stripe stripe = stripeOf(set);
        synchronized (stripe) {
            boolean isReserved = stripe.placeholders.get(key) == key;
            if (isReserved) {
                stripe.placeholders.remove(key);
            }
            store(set, key, fill.apply(take(set, key), isReserved));
        }
        shrink();
    }

    /** Removes the key's placeholder, and replaces or removes its entry. */
    public void write(CacheKey key, Write<V> write) {
        int set = setOf(key);
        Stripe stripe = stripeOf(set);
        synchronized (stripe) {
            stripe.placeholders.remove(key);
            store(set, key, write.apply(take(set, key)));
        }
        shrink();
    }

    /** Removes all entries and placeholders. */
    public void clear() {
        for (int first = 0; first < LOCKS; first++) {
            Stripe stripe = stripes[first];
            synchronized (stripe) {
                stripe.placeholders.clear();
                for (int set = first; set < sets.length; set += LOCKS) {
                    truncate(set, 0);
                }
            }
        }
    }

    /** The estimated heap of all entries. */
    public long bytes() {
        return bytes.get();
    }

    private int setOf(CacheKey key) {
        return key.hashCode() % sets.length;
    }

    /** Two bits, chosen by the upper ten of the hash. */
    private static int tagOf(CacheKey key) {
        return (1 << (key.hashCode() >>> 26)) | (1 << (key.hashCode() >>> 21));
    }

    private Stripe stripeOf(int set) {
        return stripes[set % LOCKS];
    }

    private @Nullable V take(int set, CacheKey key) {
        Entry<V> entry = unlink(set, key);
        if (entry == null) {
            return null;
        }
        bytes.addAndGet(-entry.bytes);
        return entry.value;
    }

    private void store(int set, CacheKey key, @Nullable V value) {
        if (value == null) {
            return;
        }
        int size = valueBytes.applyAsInt(value);
        int total = ENTRY_BYTES + key.length() + size;
        if (size <= MAX_VALUE_BYTES && total <= maxEntriesBytes) {
            link(set, new Entry<>(key, value, total));
            bytes.addAndGet(total);
            truncate(set, ways);
        }
    }

    private void link(int set, Entry<V> entry) {
        entry.older = sets[set];
        sets[set] = entry;
        tags[set] |= tagOf(entry.key);
    }

    private @Nullable Entry<V> unlink(int set, CacheKey key) {
        if ((~tags[set] & tagOf(key)) != 0) {
            return null;
        }
        Entry<V> newer = null;
        for (Entry<V> entry = sets[set]; entry != null; entry = entry.older) {
            if (entry.key.equals(key)) {
                if (newer == null) {
                    sets[set] = entry.older;
                } else {
                    newer.older = entry.older;
                }
                return entry;
            }
            newer = entry;
        }
        return null;
    }

    /** Keeps this many of the most recently used entries. */
    private void truncate(int set, int kept) {
        Entry<V> last = null;
        Entry<V> entry = sets[set];
        tags[set] = 0;
        for (int i = 0; i < kept && entry != null; i++) {
            tags[set] |= tagOf(entry.key);
            last = entry;
            entry = entry.older;
        }
        for (; entry != null; entry = entry.older) {
            bytes.addAndGet(-entry.bytes);
        }
        if (last == null) {
            sets[set] = null;
        } else {
            last.older = null;
        }
    }

    /** Must be called without a lock, because it takes those of other sets. */
    private void shrink() {
        while (bytes.get() > maxEntriesBytes) {
            int set = Math.floorMod(nextToShrink.getAndIncrement(), sets.length);
            synchronized (stripeOf(set)) {
                int entries = 0;
                for (Entry<V> entry = sets[set]; entry != null; entry = entry.older) {
                    entries++;
                }
                truncate(set, entries - 1);
            }
        }
    }
}

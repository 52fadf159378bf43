package io.ringkv.support.collect;

import com.google.common.collect.Iterators;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The keys that have changed last, so that a reader who names its position gets only those. Not thread-safe. */
public final class RecentKeys<K> {
    private final Deque<K> keys = new ArrayDeque<>();
    private final int capacity;
    private long position;

    /** @param start the first position */
    public RecentKeys(int capacity, long start) {
        this.capacity = capacity;
        this.position = start;
    }

    public void add(K key) {
        if (keys.size() == capacity) {
            keys.removeFirst();
        }
        keys.addLast(key);
        position++;
    }

    /** The position after the last key. */
    public long position() {
        return position;
    }

    /** The keys that were added after a position; null if some are forgotten, or the position is unknown. */
    public @Nullable Set<K> since(long earlier) {
        long count = position - earlier;
        if (count < 0 || count > keys.size()) {
            return null;
        }
        Set<K> changed = new LinkedHashSet<>();
        Iterators.addAll(changed, Iterators.limit(keys.descendingIterator(), (int) count));
        return changed;
    }
}

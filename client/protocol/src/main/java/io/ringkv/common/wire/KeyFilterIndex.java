package io.ringkv.common.wire;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Finds the subscribers whose filters match a key, with one hash lookup for the key and one for each prefix length in
 * use. Not thread-safe.
 */
public final class KeyFilterIndex<T> {
    private final Map<KeyFilter, List<T>> subscribers = new HashMap<>();

    /** The number of distinct prefixes of each length. */
    private final NavigableMap<Integer, Integer> prefixLengths = new TreeMap<>();

    /** Adds a subscription. */
    public void add(KeyFilter filter, T subscriber) {
        subscribers
                .computeIfAbsent(filter, first -> {
                    count(filter, 1);
                    return new ArrayList<>(1);
                })
                .add(subscriber);
    }

    /** Undoes one {@link #add}. */
    public void remove(KeyFilter filter, T subscriber) {
        List<T> present = subscribers.get(filter);
        if (present != null && present.remove(subscriber) && present.isEmpty()) {
            subscribers.remove(filter);
            count(filter, -1);
        }
    }

    private void count(KeyFilter filter, int change) {
        if (filter.isPrefix()) {
            prefixLengths.merge(
                    filter.key().size(), change, (count, added) -> count + added == 0 ? null : count + added);
        }
    }

    /** The subscriber of each subscription that matches the key. */
    public List<T> matching(ByteString key) {
        List<T> found = new ArrayList<>();
        collect(new KeyFilter(key, false), found);
        for (int length : prefixLengths.keySet()) {
            if (length > key.size()) {
                break;
            }
            collect(new KeyFilter(key.substring(0, length), true), found);
        }
        return found;
    }

    private void collect(KeyFilter filter, List<T> found) {
        List<T> present = subscribers.get(filter);
        if (present != null) {
            found.addAll(present);
        }
    }
}

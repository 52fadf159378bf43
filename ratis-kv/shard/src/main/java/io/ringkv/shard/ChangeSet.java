package io.ringkv.shard;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The records that an entry changed, sorted by internal key in unsigned byte order: the latest record or a tombstone
 * for each key. Built by one thread; any thread may read it once it is finished and published.
 */
public final class ChangeSet {

    /** Nothing changed. */
    public static final ChangeSet EMPTY = new ChangeSet();

    /** Stands for a removed record; no record is empty. Compare by length. */
    private static final byte[] TOMBSTONE = new byte[0];

    private final NavigableMap<byte[], byte[]> changes = new TreeMap<>(Arrays::compareUnsigned);
    private final List<byte[]> created = new ArrayList<>();
    private final List<byte[]> deleted = new ArrayList<>();

    /** Whether a value from {@link #get} or {@link #map} means that the record is gone. */
    public static boolean isTombstone(byte[] record) {
        return record.length == 0;
    }

    /** The value that means that the record is gone. */
    public static byte[] tombstone() {
        return TOMBSTONE;
    }

    void put(byte[] key, byte[] record) {
        changes.put(key, record);
    }

    void remove(byte[] key) {
        changes.put(key, TOMBSTONE);
    }

    /** The new record, the tombstone, or null when the entry did not touch the key. */
    public byte @Nullable [] get(byte[] key) {
        return changes.get(key);
    }

    void noteExistence(byte[] key, boolean exists) {
        (exists ? created : deleted).add(key);
    }

    /** The keys that got a record where they had none, once for each time. */
    public List<byte[]> created() {
        return created;
    }

    /** The keys that lost their record, once for each time. */
    public List<byte[]> deleted() {
        return deleted;
    }

    public boolean isEmpty() {
        return changes.isEmpty();
    }

    /** Calls with each key and its new record or tombstone, in order. */
    public void forEach(BiConsumer<byte[], byte[]> action) {
        changes.forEach(action);
    }

    /** The changes as a sorted map, not to be modified. */
    public NavigableMap<byte[], byte[]> map() {
        return Collections.unmodifiableNavigableMap(changes);
    }

    /** Scans a source as it would be after these changes. */
    void scanOver(RecordSource source, byte[] from, byte[] end, BiPredicate<byte[], byte[]> visitor) {
        Deque<Map.Entry<byte[], byte[]>> newer =
                new ArrayDeque<>(changes.subMap(from, end).entrySet());
        boolean[] wantsMore = {true};
        source.scan(from, end, (key, record) -> {
            wantsMore[0] = visitUpTo(newer, key, visitor) && (changes.containsKey(key) || visitor.test(key, record));
            return wantsMore[0];
        });
        if (wantsMore[0]) {
            visitUpTo(newer, end, visitor);
        }
    }

    private static boolean visitUpTo(
            Deque<Map.Entry<byte[], byte[]>> newer, byte[] last, BiPredicate<byte[], byte[]> visitor) {
        while (!newer.isEmpty() && Arrays.compareUnsigned(newer.getFirst().getKey(), last) <= 0) {
            Map.Entry<byte[], byte[]> change = newer.removeFirst();
            if (!isTombstone(change.getValue()) && !visitor.test(change.getKey(), change.getValue())) {
                return false;
            }
        }
        return true;
    }
}

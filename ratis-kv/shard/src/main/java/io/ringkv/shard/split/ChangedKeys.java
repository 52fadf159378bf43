package io.ringkv.shard.split;

import io.ringkv.common.ring.TokenRange;
import io.ringkv.shard.ChangeSet;
import java.util.Arrays;
import java.util.Collections;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/** The keys that have changed in the half of a shard that is being copied for a split. Not thread-safe. */
public final class ChangedKeys {
    private static final long BYTES_MAX = 32L << 20;
    private static final int BYTES_PER_KEY = 64;

    private final TokenRange half;
    private final NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    private volatile long bytes;

    public ChangedKeys(TokenRange half) {
        this.half = half;
    }

    /** Adds those of an entry's changes that concern the half, unless this set is full. */
    public void note(ChangeSet changes) {
        changes.forEach((key, record) -> {
            if (!isFull() && ChildState.isCopiedEarly(key, half)) {
                add(key);
            }
        });
    }

    public void add(byte[] key) {
        long before = bytes;
        bytes = keys.add(key) ? before + key.length + BYTES_PER_KEY : before;
    }

    /** Whether the set uses too much memory. {@link #note} then leaves keys out. Any thread may ask. */
    public boolean isFull() {
        return bytes > BYTES_MAX;
    }

    /** The internal keys, in ascending order. */
    public Set<byte[]> keys() {
        return Collections.unmodifiableSet(keys);
    }
}

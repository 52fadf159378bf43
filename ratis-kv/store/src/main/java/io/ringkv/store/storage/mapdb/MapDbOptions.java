package io.ringkv.store.storage.mapdb;

import static com.google.common.base.Preconditions.checkArgument;

/**
 * Options for the growth of store files.
 *
 * @param growthBytes a file grows by so much at a time; a power of two, 1 MiB or more. The smallest file has that
 *     length, and at least 2 MiB
 * @param reserveBytes free space that growth of stores leaves on the disk, so that the Raft log can go on
 */
public record MapDbOptions(int growthBytes, long reserveBytes) {

    /** Steps of 1 MiB; 64 MiB stay free. */
    public static final MapDbOptions DEFAULTS = new MapDbOptions(1 << 20, 64L << 20);

    static final int MIN_GROWTH_BYTES = 1 << 20;

    /** Checks the bounds. */
    public MapDbOptions {
        if (growthBytes < MIN_GROWTH_BYTES || Integer.bitCount(growthBytes) != 1) {
            throw new IllegalArgumentException(
                    "growthBytes: " + growthBytes + " (expected: a power of two, at least " + MIN_GROWTH_BYTES + ")");
        }
        checkArgument(reserveBytes >= 0, "reserveBytes: %s (expected: 0 or more)", reserveBytes);
    }
}

package io.ringkv.server.storage;

import org.jspecify.annotations.Nullable;

/**
 * A sorted map from internal keys to encoded records, in a file that is written once. Keys sort as unsigned bytes.
 *
 * <p>Any number of threads may read. None may still be reading when it is closed, because that unmaps its memory. Reads throw
 * {@link StoreException} if the file is damaged.
 */
public interface ShardStore {
    /** The record under the key, or null. */
    byte @Nullable [] get(byte[] key);

    /** A cursor before the first key at or after {@code from}. */
    StoreCursor cursor(byte[] from);

    /** What was given to {@link StoreProvider.Loader#finish}. */
    byte[] summary();

    /** Whether the whole file is in the page cache. Reads the rest if little is missing, so it may wait for the disk. */
    default boolean tryMakeResident() {
        return false;
    }

    /** Leaves the file in place. */
    void close();

    /** Iterates over keys in order. Not thread-safe. */
    interface StoreCursor {
        /**
         * Moves to the next key.
         *
         * @return false when there is none
         */
        boolean next();

        /** The key moved to. */
        byte[] key();

        /** Its record. */
        byte[] record();
    }
}

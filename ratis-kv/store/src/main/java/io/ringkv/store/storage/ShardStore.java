package io.ringkv.store.storage;

import org.jspecify.annotations.Nullable;

/**
 * A sorted map from internal keys to encoded records, in a file that is written once. Keys sort as unsigned bytes.
 *
 * <p>Any number of threads may read. None may still be reading when it is closed. Reads throw {@link StoreException} if
 * the file is damaged.
 */
public interface ShardStore {
    /** The record under the key, or null. */
    default byte @Nullable [] get(byte[] key) {
        return get(key, Tier.DISK);
    }

    /** Like {@link #get(byte[])}, but throws {@link NotInMemoryException} if that needs a slower tier. */
    byte @Nullable [] get(byte[] key, Tier tier);

    /**
     * Asks the Bloom filter.
     *
     * @param hash the key's {@link BloomFilter#hash}
     * @throws NotInMemoryException if that needs a slower tier
     */
    boolean mayHave(long hash, Tier tier);

    /** The lowest key; empty if the store is empty. */
    byte[] firstKey();

    /** The highest key; empty if the store is empty. */
    byte[] lastKey();

    TableFormat format();

    /** A cursor before the first key at or after {@code from}. */
    StoreCursor cursor(byte[] from);

    /** A cursor over the keys below {@code end}, from the highest down. */
    StoreCursor reverseCursor(byte[] end);

    /** What was given to {@link StoreProvider.Loader#finish}. */
    byte[] summary();

    /**
     * After a cursor has read all entries of an {@linkplain StoreProvider#openUncached uncached} store, reads the rest
     * of its file.
     */
    default void verifyRest() {}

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

        /**
         * After {@link #next} has thrown {@link StoreException}, moves past the damaged block. {@link #key} is then the
         * last key that the block may have held.
         *
         * @return false if the cursor cannot tell where the damage ends
         */
        default boolean skipDamage() {
            return false;
        }

        /** The key moved to. */
        byte[] key();

        /** Its record. */
        byte[] record();
    }
}

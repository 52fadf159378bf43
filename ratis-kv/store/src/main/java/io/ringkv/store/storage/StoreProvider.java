package io.ringkv.store.storage;

import java.io.IOException;
import java.nio.file.Path;

/** Creates stores of one kind. Thread-safe. */
public interface StoreProvider {

    /**
     * Opens a finished store, and never changes its file.
     *
     * @throws StoreException if the file is not one, or is damaged
     */
    ShardStore open(Path file) throws IOException;

    /** Like {@link #open}, for one thread that wants to know what is on the disk, and not what a cache has. */
    default ShardStore openUncached(Path file) throws IOException {
        return open(file);
    }

    /** Fills a new file with records that come in order. */
    Loader load(Path file, TableFormat format) throws IOException;

    /** Takes the records of a new store. Not thread-safe. */
    interface Loader {
        /** Adds a record; keys must ascend strictly. */
        void add(byte[] key, byte[] record) throws IOException;

        /** Lets the file take most of the space that is reserved for the log, because it is written to free space. */
        default void useReserve() {}

        /** Makes the file durable, with a summary of its records, and opens it. */
        ShardStore finish(byte[] summary) throws IOException;

        /** Aborts loading and deletes what was written. Never throws. */
        void abort();
    }
}

package io.ringkv.server.storage;

import java.io.IOException;
import java.nio.file.Path;

/** Creates stores of one kind. Thread-safe. */
public interface StoreProvider {
    /** Whether a store that was closed cleanly can be opened again. */
    boolean keepsContents();

    /** An empty store in a new file. */
    ShardStore create(Path file) throws IOException;

    /**
     * Reopens a cleanly closed store.
     *
     * @throws IOException if the file is not one, or is damaged
     */
    ShardStore open(Path file) throws IOException;

    /** Fills a new file with records that come in order, much faster than one by one. */
    Loader load(Path file) throws IOException;

    /** Takes the records of a new store. Not thread-safe. */
    interface Loader {
        /** Adds a record; keys must ascend strictly. */
        void add(byte[] key, byte[] record);

        /** The filled store. */
        ShardStore finish();

        /** Aborts loading and deletes what was written. Never throws. */
        void abort();
    }
}

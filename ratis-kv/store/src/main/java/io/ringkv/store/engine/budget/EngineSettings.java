package io.ringkv.store.engine.budget;

import io.ringkv.store.storage.table.TableFiles;

/**
 * Limits of a replica's engine.
 *
 * @param copyBytesMax from feature level 3, the snapshot of a larger state links the store's tables, and is no spare
 * @param closeTimeoutMillis how long closing waits for a running snapshot
 * @param tableBytesMax the size of the tables of a large shard
 */
public record EngineSettings(long copyBytesMax, long closeTimeoutMillis, long tableBytesMax) {
    /** 32 MiB; 10 s. */
    public static final EngineSettings DEFAULTS = new EngineSettings(32L << 20, 10_000);

    /** With tables of the usual size. */
    public EngineSettings(long copyBytesMax, long closeTimeoutMillis) {
        this(copyBytesMax, closeTimeoutMillis, TableFiles.TABLE_BYTES_MAX);
    }
}

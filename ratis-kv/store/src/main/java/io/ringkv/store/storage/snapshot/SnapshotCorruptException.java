package io.ringkv.store.storage.snapshot;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Thrown when a snapshot file is truncated or corrupt, or belongs to another shard or release. No part of it may be
 * used.
 */
public final class SnapshotCorruptException extends IOException {

    private static final long serialVersionUID = 1L;

    /**
     * Names file and fault.
     *
     * @param fault what is wrong, as a clause
     */
    public SnapshotCorruptException(Path file, String fault) {
        super("SNAPSHOT_CORRUPT: The snapshot " + file + " cannot be used: " + fault
                + ". Keep it for analysis; an older snapshot or another replica is used instead.");
    }
}

package io.ringkv.store.storage.table;

import java.io.IOException;
import java.nio.file.Path;

/** Where the records of a shard's snapshot are. */
public enum SnapshotKind {
    /** In tables that it shares with the store through hard links. It is cheap, but damage in a table affects both. */
    LINKED,
    /** In tables of its own, from which the replica can rebuild a damaged store by itself. */
    SPARE,
    /**
     * In the main file, as at feature levels 1 and 2 and in the copies of releases before 0.6. Or that file is damaged.
     */
    OTHER;

    /**
     * Reads the kind from a snapshot's manifest.
     *
     * @throws IOException if the file cannot be read now, although it may be intact
     */
    public static SnapshotKind of(Path snapshot) throws IOException {
        try {
            return !StoredTables.hasTables(snapshot)
                    ? OTHER
                    : StoredTables.read(snapshot).stored().isSpare() ? SPARE : LINKED;
        } catch (IOException e) {
            DiskError.requireDamage(e);
            return OTHER;
        }
    }
}

package io.ringkv.client.backup;

import io.ringkv.rpc.Entry;
import io.ringkv.rpc.SavedKeyspace;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/** Where the records come from. */
public interface BackupContent {
    Manifest manifest();

    /** The latest known state of the same cluster, whose revisions a restore must exceed too. */
    default Manifest latest() {
        return manifest();
    }

    /** How many files are open to read one of the manifest. */
    int length();

    /** The records that a file of the manifest stands for, in key order. Closing the readers closes the files. */
    Iterator<Entry> records(Manifest.File file, DataFile.Readers readers);

    /** Like {@link #records}, with the keys that had a lease. It may open one more file. */
    default Iterator<Entry> recordsWithLeased(Manifest.Shard file, DataFile.Readers readers) {
        return records(file, readers);
    }

    /** How many native keys had a lease, as far as the files tell. */
    default long leasedKeys() {
        return 0;
    }

    /**
     * False if the keys may be newer than the last listing of a keyspace's leases, so that a lease which it lacks may
     * still run.
     */
    default boolean knowsAllLeases() {
        return true;
    }

    /** The records that the archive has of a keyspace after this state, oldest first. A mirror has only its source. */
    default List<SavedKeyspace> laterRecords(String keyspace) {
        return List.of();
    }

    /** The newest point of the archive, if it is after this state and cannot be read. */
    default Optional<Path> unreadableEnd() {
        return Optional.empty();
    }

    /** Frees temporary files. */
    default void release() {}
}

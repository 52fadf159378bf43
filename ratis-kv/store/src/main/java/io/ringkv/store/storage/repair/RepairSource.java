package io.ringkv.store.storage.repair;

import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.RecordPage;
import java.io.IOException;
import java.util.List;

/**
 * A copy of a shard's records that a repair reads, on this server or another. An {@link IOException} makes the repair
 * do without it.
 */
@FunctionalInterface
public interface RepairSource {
    /**
     * Copies are compared in ranges of about this size, so that a key that differs costs the transfer of little more
     * than its block.
     */
    int COMPARED_BYTES = 4 << 10;

    /** Reads the first records of a range. */
    RecordPage read(KeyRange range) throws IOException;

    /** The log index of its state; -1 if that is unknown, changes, or may not be committed. */
    default long index() {
        return -1;
    }

    /** The bytes of its manifest. */
    default byte[] manifest() throws IOException {
        throw new IOException("The copy has no manifest.");
    }

    /**
     * The digests of the ranges between ascending keys; 0 for one that is damaged, or much larger than
     * {@link #COMPARED_BYTES}. May be empty.
     */
    default List<Long> digests(List<byte[]> bounds) throws IOException {
        return List.of();
    }
}

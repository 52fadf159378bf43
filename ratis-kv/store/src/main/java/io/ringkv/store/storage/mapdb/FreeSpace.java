package io.ringkv.store.storage.mapdb;

import io.ringkv.support.file.DiskCapacity;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Keeps a store from using up the last free space on its disk. Checks the disk once per megabyte written, not on every
 * write. Not thread-safe.
 */
final class FreeSpace {

    private static final long CHECK_EVERY_BYTES = 1L << 20;

    /** The log keeps this part of its reserve in any case. */
    private static final int KEPT_FRACTION = 8;

    private final Path disk;
    private long reserveBytes;
    private long writtenSinceCheck = CHECK_EVERY_BYTES;

    /** For a store in this directory. */
    FreeSpace(Path disk, long reserveBytes) {
        this.disk = disk;
        this.reserveBytes = reserveBytes;
    }

    /** See {@code Loader#useReserve}. */
    void useReserve() {
        reserveBytes /= KEPT_FRACTION;
    }

    /**
     * To be called before each write.
     *
     * @throws IOException if the reserve is reached
     */
    void beforeWriting(int bytes) throws IOException {
        writtenSinceCheck += bytes;
        if (writtenSinceCheck < CHECK_EVERY_BYTES) {
            return;
        }
        writtenSinceCheck = 0;
        long free = DiskCapacity.usableBytes(disk);
        if (free < reserveBytes) {
            // Check again at the next write: space may be freed.
            writtenSinceCheck = CHECK_EVERY_BYTES;
            throw new IOException("DISK_FULL: " + free + " bytes are free in " + disk + ", and the store reserves "
                    + reserveBytes + " for the log.");
        }
    }
}

package io.ringkv.common.file;

import java.io.IOException;
import java.nio.file.FileStore;

/** The size of a file system as far as a process can use it. */
public final class DiskCapacity {
    private DiskCapacity() {}

    /** The used and the usable bytes together, as in the percentage of {@code df}. Reserved blocks would otherwise count as used. */
    public static long of(FileStore disk) throws IOException {
        return of(disk.getTotalSpace(), disk.getUnallocatedSpace(), disk.getUsableSpace());
    }

    static long of(long totalBytes, long unallocatedBytes, long usableBytes) {
        // The three numbers are read one after the other, while other threads write and delete.
        return Math.max(usableBytes, totalBytes - Math.max(0, unallocatedBytes - usableBytes));
    }
}

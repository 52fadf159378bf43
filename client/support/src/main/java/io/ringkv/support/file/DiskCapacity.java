package io.ringkv.support.file;

import java.io.File;
import java.nio.file.Path;

/** The size of a file system as far as a process can use it. */
public final class DiskCapacity {
    private DiskCapacity() {}

    /**
     * The used and the usable bytes together, as in the percentage of {@code df}; 0 if the directory cannot be
     * examined. Reserved blocks would otherwise count as used.
     */
    public static long of(Path directory) {
        File disk = directory.toFile();
        return of(disk.getTotalSpace(), disk.getFreeSpace(), disk.getUsableSpace());
    }

    /**
     * The bytes that this process can still write; 0 if the directory cannot be examined. A {@code FileStore} would
     * need the mount point, which a chroot may hide.
     */
    public static long usableBytes(Path directory) {
        return directory.toFile().getUsableSpace();
    }

    static long of(long totalBytes, long unallocatedBytes, long usableBytes) {
        // The three numbers are read one after the other, while other threads write and delete.
        return Math.max(usableBytes, totalBytes - Math.max(0, unallocatedBytes - usableBytes));
    }
}

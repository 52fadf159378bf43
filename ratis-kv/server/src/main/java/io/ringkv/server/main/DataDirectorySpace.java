package io.ringkv.server.main;

import io.ringkv.common.file.DiskCapacity;
import io.ringkv.server.disk.DiskSpace;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reports the space on the disk that holds the data directory. Thread-safe. */
final class DataDirectorySpace implements DiskSpace {
    private final Path directory;

    /** Kept, because finding it parses the table of mounts. It asks the kernel for the space of the directory each time. */
    private volatile @Nullable FileStore disk;

    DataDirectorySpace(Path directory) {
        this.directory = directory;
    }

    @Override
    public long freeBytes() {
        try {
            return disk().getUsableSpace();
        } catch (IOException unknown) {
            return 0;
        }
    }

    @Override
    public long totalBytes() {
        try {
            return DiskCapacity.of(disk());
        } catch (IOException unknown) {
            return 0;
        }
    }

    private FileStore disk() throws IOException {
        FileStore found = disk;
        if (found == null) {
            found = Files.getFileStore(directory);
            disk = found;
        }
        return found;
    }
}

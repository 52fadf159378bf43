package io.ringkv.server.main;

import io.ringkv.store.disk.DiskSpace;
import io.ringkv.support.file.DiskCapacity;
import java.nio.file.Path;

/** Reports the space on the disk that holds the data directory. Thread-safe. */
final class DataDirectorySpace implements DiskSpace {
    private final Path directory;

    DataDirectorySpace(Path directory) {
        this.directory = directory;
    }

    @Override
    public long freeBytes() {
        return DiskCapacity.usableBytes(directory);
    }

    @Override
    public long totalBytes() {
        return DiskCapacity.of(directory);
    }
}

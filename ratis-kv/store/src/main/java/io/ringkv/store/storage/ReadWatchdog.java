package io.ringkv.store.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Detects a read of a table that never returns. Nothing else reveals it: it raises no error, and heartbeats, writes to
 * the log and reads from the page cache go on. A check does no IO. One thread at a time may check.
 */
public final class ReadWatchdog {
    public static final long CHECK_MILLIS = 500;

    /** The reads of all servers in this process. */
    private static final Map<Thread, Read> PENDING = new ConcurrentHashMap<>();

    /** One read, which lasts until its thread closes it. */
    public static final class Read implements AutoCloseable {
        private final Path file;
        private int checks;

        public Read(Path file) {
            this.file = file;
            PENDING.put(Thread.currentThread(), this);
        }

        @Override
        public void close() {
            PENDING.remove(Thread.currentThread());
        }
    }

    private final Path directory;
    private final long timeoutMillis;
    private final Consumer<IOException> onHang;

    /** Watches the files below a directory. */
    public ReadWatchdog(Path directory, long timeoutMillis, Consumer<IOException> onHang) {
        this.directory = directory.toAbsolutePath();
        this.timeoutMillis = timeoutMillis;
        this.onHang = onHang;
    }

    /**
     * Call it every {@link #CHECK_MILLIS}. It counts calls, so that a pause of the process is not taken for a hung
     * disk.
     */
    public void check() {
        for (Read read : PENDING.values()) {
            if (read.file.toAbsolutePath().startsWith(directory) && ++read.checks == timeoutMillis / CHECK_MILLIS) {
                onHang.accept(new IOException("the disk hangs: a read of " + read.file + " has not returned within "
                        + timeoutMillis / 1_000 + " s"));
            }
        }
    }
}

package io.ringkv.file;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Set;

/**
 * An exclusive lock on a directory, held as an OS lock on the file {@code lock} in it. The OS releases the lock when
 * the process ends, however it ends. The file contains the holder's process id.
 *
 * <p>Thread-safe.
 */
public final class DirectoryLock implements AutoCloseable {
    private static final String FILE = "lock";

    /**
     * The directories that this JVM has locked. The OS lock alone is not enough: POSIX drops all locks that a process
     * has on a file when it closes any descriptor of that file, so a failed second attempt in the same JVM would
     * release the first lock.
     */
    private static final Set<Path> HELD_HERE = new HashSet<>();

    private final Path directory;
    private final FileChannel file;

    private DirectoryLock(Path directory, FileChannel file) {
        this.directory = directory;
        this.file = file;
    }

    /**
     * Locks a directory, which exists.
     *
     * @throws RingKvException {@code DATA_DIRECTORY_LOCKED}, naming the process that holds it if that is known
     * @throws IOException if the lock file cannot be written
     */
    public static DirectoryLock take(Path directory) throws IOException {
        Path real = directory.toRealPath();
        Path path = real.resolve(FILE);
        synchronized (HELD_HERE) {
            if (HELD_HERE.contains(real)) {
                throw locked(directory, ownPid());
            }
            FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            try {
                FileLock lock = file.tryLock();
                if (lock == null) {
                    throw locked(directory, holder(path));
                }
                writeHolder(file);
            } catch (IOException | RuntimeException e) {
                file.close();
                throw e;
            }
            HELD_HERE.add(real);
            return new DirectoryLock(real, file);
        }
    }

    private static void writeHolder(FileChannel file) throws IOException {
        file.truncate(0);
        file.write(ByteBuffer.wrap((ownPid() + "\n").getBytes(StandardCharsets.US_ASCII)));
        // A network file system sets the modification time when the bytes arrive, and that time is watched.
        file.force(true);
    }

    private static String ownPid() {
        return Long.toString(ProcessHandle.current().pid());
    }

    /** Must not be called for a lock that this JVM holds: closing the file would release the lock. */
    private static String holder(Path path) {
        try {
            return Files.readString(path, StandardCharsets.US_ASCII).strip();
        } catch (IOException e) {
            return "";
        }
    }

    private static RingKvException locked(Path directory, String pid) {
        boolean known = !pid.isEmpty() && pid.chars().allMatch(c -> c >= '0' && c <= '9');
        return RingKvException.builder(ErrorCode.DATA_DIRECTORY_LOCKED)
                .sentence((known ? "Process " + pid : "Another process") + " uses the data directory " + directory)
                .detail("directory", directory)
                .build();
    }

    /** Releases the lock. */
    @Override
    public void close() throws IOException {
        synchronized (HELD_HERE) {
            if (file.isOpen()) {
                HELD_HERE.remove(directory);
                file.close();
            }
        }
    }
}

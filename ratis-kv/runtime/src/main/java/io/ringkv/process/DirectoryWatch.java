package io.ringkv.process;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the data directory was deleted, moved or replaced under a running process. Writes to open files still
 * succeed then, so the process would acknowledge data that no restart finds.
 *
 * <p>It compares attributes and opens no file, because closing the lock file would release the lock. Thread-safe.
 */
public final class DirectoryWatch {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryWatch.class);
    private static final long INTERVAL_MILLIS = 500;

    /** Entries that a running server or manager never replaces. */
    private static final List<String> WATCHED = List.of("lock", "raft");

    /**
     * @param key device and inode; null if the file system has none
     * @param modified of a regular file, which keeps its inode when a copy is written over it; null for a directory
     */
    private record FileIdentity(
            @Nullable Object key, @Nullable FileTime modified) {
        static FileIdentity of(Path path) throws IOException {
            BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
            return new FileIdentity(
                    attributes.fileKey(), attributes.isDirectory() ? null : attributes.lastModifiedTime());
        }
    }

    private final Path directory;
    private final Map<String, FileIdentity> expected = new LinkedHashMap<>();

    /** Records the present state of a locked data directory whose {@code raft} directory exists. */
    public DirectoryWatch(Path directory) throws IOException {
        this.directory = directory;
        for (String name : WATCHED) {
            expected.put(name, FileIdentity.of(directory.resolve(name)));
        }
    }

    /**
     * Checks the directory periodically, until the lane is closed.
     *
     * @param lane may wait for the disk
     * @param onLost gets DATA_DIRECTORY_LOST after each failed check
     */
    public void start(Scheduler.Lane lane, Consumer<RingKvException> onLost) {
        lane.repeat(
                () -> {
                    RingKvException lost = check();
                    if (lost != null) {
                        onLost.accept(lost);
                    }
                },
                INTERVAL_MILLIS);
    }

    /** Returns DATA_DIRECTORY_LOST if the path no longer leads to the files that this process opened; else null. */
    @Nullable
    RingKvException check() {
        for (Map.Entry<String, FileIdentity> entry : expected.entrySet()) {
            String name = entry.getKey();
            try {
                if (!FileIdentity.of(directory.resolve(name)).equals(entry.getValue())) {
                    return lost("\"" + name + "\" in it was replaced or changed");
                }
            } catch (NoSuchFileException e) {
                return lost(Files.exists(directory) ? "\"" + name + "\" in it is missing" : "It no longer exists");
            } catch (IOException e) {
                if (Files.isRegularFile(directory)) {
                    return lost("It is now a file");
                }
                // A failing disk is handled where it fails a write.
                LOG.debug("event=data-directory-not-checked", e);
            }
        }
        return null;
    }

    private RingKvException lost(String reason) {
        return RingKvException.builder(ErrorCode.DATA_DIRECTORY_LOST)
                .sentence("The data directory " + directory + " was deleted, moved or replaced while in use")
                .reason(reason)
                .advice("If it was moved, start the process with the new path. Before you start it from a copy, read"
                        + " docs/operate/disaster-recovery.md")
                .detail("directory", directory)
                .build();
    }
}

package io.ringkv.support.archive;

import io.ringkv.client.backup.BackupFiles;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.file.PrivateFiles;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Remembers which files of an archive were found damaged, for all processes that use it. A record is an empty file, so
 * it fits on a full disk. It is hidden, because a copy of the archive may have the file intact. Thread-safe.
 */
final class DamageRecords {
    private static final String PREFIX = ".damaged-";

    private final Path directory;

    /** What this process has found and could not store, as in a read-only archive: whether each file is damaged. */
    private final Map<String, Boolean> unstored = new ConcurrentHashMap<>();

    DamageRecords(Path directory) {
        this.directory = directory;
    }

    /** Whether a read has met wrong bytes or a bad sector. A file that cannot be opened may be intact. */
    static boolean isDamage(RingKvException failure) {
        return failure.code() == ErrorCode.BACKUP_DAMAGED
                || (failure.code() == ErrorCode.DATA_DIRECTORY_UNREADABLE
                        && !(failure.getCause() instanceof FileSystemException)
                        && !(failure.getCause() instanceof ClosedChannelException));
    }

    /** Records the file if this failure to read it shows damage. Returns the failure. */
    RingKvException note(Path file, RingKvException failure) {
        if (isDamage(failure)) {
            String name = file.getFileName().toString();
            unstored.remove(name);
            try {
                PrivateFiles.create(directory.resolve(PREFIX + name)).close();
                DurableFiles.forceDirectory(directory);
            } catch (FileAlreadyExistsException ignored) {
                // An earlier read has found it too.
            } catch (IOException e) {
                unstored.put(name, true);
            }
        }
        return failure;
    }

    /** For a file that was deleted, or was read to its end and is intact. */
    void clear(Path file) {
        String name = file.getFileName().toString();
        Path record = directory.resolve(PREFIX + name);
        unstored.remove(name);
        if (Files.exists(record) && !record.toFile().delete()) {
            unstored.put(name, false);
        }
    }

    /** The names of the damaged files, without their directories. */
    Set<String> names() {
        Set<String> names = new HashSet<>();
        try (Stream<Path> files = Files.list(directory)) {
            files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith(PREFIX))
                    .forEach(name -> names.add(name.substring(PREFIX.length())));
        } catch (IOException e) {
            throw BackupFiles.unreadable(directory, e);
        }
        names.addAll(unstored.keySet());
        names.removeIf(name -> !unstored.getOrDefault(name, true));
        return names;
    }
}

package io.ringkv.client.backup;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.file.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * The directory that a backup is being written to. The writer locks a marker file, which has content only while
 * unfinished files may exist. Whoever gets the lock of a marker with content may therefore delete those files.
 */
final class BackupDirectory implements BackupTarget, AutoCloseable {
    static final String MARKER = ".ringkv-unfinished";
    private static final String NEW_MANIFEST = Manifest.FILE + ".new";

    /** Closing any channel to a file releases the lock of the whole process, so a marker is opened only once. */
    private static final Set<Path> IN_USE = ConcurrentHashMap.newKeySet();

    private final Path directory;
    private final Queue<Path> created = new ConcurrentLinkedQueue<>();
    private @Nullable Path reserved;
    private @Nullable FileChannel marker;
    private boolean ownsMarker;

    BackupDirectory(Path directory) {
        this.directory = directory;
    }

    /** Creates and locks the directory, and removes what an interrupted backup has left. */
    void prepare() throws IOException {
        if (Files.exists(directory) && !Files.isDirectory(directory)) {
            throw unusable("is not a directory");
        }
        PrivateFiles.createDirectories(directory);
        Path real = directory.toRealPath();
        if (!IN_USE.add(real)) {
            throw unusable("is in use by another backup");
        }
        reserved = real;
        marker = FileChannel.open(
                directory.resolve(MARKER),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                LinkOption.NOFOLLOW_LINKS);
        if (marker.tryLock() == null) {
            throw unusable("is in use by another backup");
        }
        boolean wasInterrupted = marker.size() > 0;
        ownsMarker = !wasInterrupted;
        List<String> names = BackupFiles.visibleNames(directory);
        if (!names.stream()
                .allMatch(name -> wasInterrupted && (BackupFiles.isDataFile(name) || name.equals(NEW_MANIFEST)))) {
            throw unusable("is not empty");
        }
        for (String name : names) {
            Files.delete(directory.resolve(name));
        }
        ownsMarker = true;
        BackupFiles.write(marker, ByteBuffer.allocate(1));
        marker.force(true);
        DurableFiles.forceDirectory(directory);
    }

    private RingKvException unusable(String reason) {
        return RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                .sentence(directory + " " + reason)
                .advice("Name a new or empty directory; a backup never replaces files")
                .build();
    }

    @Override
    public <T> T add(String name, Content<T> content) {
        Path file = directory.resolve(name);
        try (FileChannel channel = PrivateFiles.create(file)) {
            created.add(file);
            T result = content.writeTo(channel);
            channel.force(true);
            return result;
        } catch (IOException e) {
            throw BackupFiles.unwritable(file, e);
        }
    }

    @Override
    public void commit(Manifest manifest) {
        add(NEW_MANIFEST, manifest.encode());
        try {
            // The manifest must not become durable before the names of the files that it lists.
            DurableFiles.forceDirectory(directory);
            created.add(Files.move(
                    directory.resolve(NEW_MANIFEST), directory.resolve(Manifest.FILE), StandardCopyOption.ATOMIC_MOVE));
            DurableFiles.forceDirectory(directory);
            created.clear();
        } catch (IOException e) {
            throw BackupFiles.unwritable(directory, e);
        }
    }

    /** Removes the files, unless they were committed. */
    @Override
    public void close() throws IOException {
        created.forEach(file -> file.toFile().delete());
        boolean interrupted = Thread.interrupted(); // or the channel would refuse to work
        try (FileChannel locked = marker) {
            if (locked != null && ownsMarker) {
                locked.truncate(0);
                Files.deleteIfExists(directory.resolve(MARKER));
            }
        } finally {
            if (reserved != null) {
                IN_USE.remove(reserved);
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}

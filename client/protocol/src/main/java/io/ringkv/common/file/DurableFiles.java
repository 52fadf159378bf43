package io.ringkv.common.file;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * File operations that survive a power failure. A file is durable only when its content <em>and</em> its directory
 * entry have been fsynced ("forced").
 */
public final class DurableFiles {
    private static final int COPIED_AT_ONCE = 256 * 1024;

    private DurableFiles() {}

    /** Name of a file while it is being written; no reader looks for it. */
    public static Path temporary(Path file) {
        return file.resolveSibling(file.getFileName() + ".new");
    }

    /**
     * Replaces a file: after the call the new bytes are found even after a loss of power, and at no moment anything but
     * the old or the new bytes.
     */
    public static void replace(Path file, byte[] bytes) throws IOException {
        Path temporary = temporary(file);
        try (FileChannel channel = FileChannel.open(
                temporary, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            ByteBuffer buffer = ByteBuffer.wrap(bytes);
            while (buffer.hasRemaining()) {
                channel.write(buffer);
            }
            channel.force(true);
        }
        publish(temporary, file);
    }

    /** Atomically and durably renames an fsynced file within its directory, replacing any file of that name. */
    public static void publish(Path temporary, Path file) throws IOException {
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        // A user may export into a directory that can be written but not opened.
        if (Files.isReadable(parentOf(file))) {
            forceDirectory(parentOf(file));
        }
    }

    /** Removes a file durably; nothing happens when there is none. */
    public static void delete(Path file) throws IOException {
        if (Files.deleteIfExists(file)) {
            forceDirectory(parentOf(file));
        }
    }

    /** Creates a directory and any missing parents, durably. */
    public static void createDirectories(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        createDirectories(parentOf(directory));
        Files.createDirectories(directory);
        forceDirectory(parentOf(directory));
    }

    /** Moves a file or directory to another name on the same file system, and makes both names durable. */
    public static void move(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        forceDirectory(parentOf(to));
        if (!parentOf(from).equals(parentOf(to))) {
            forceDirectory(parentOf(from));
        }
    }

    /** Forces the entries of a directory. */
    public static void forceDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /**
     * Rewrites all bytes of a file and fsyncs it. After a failed fsync, another fsync alone may do nothing: the kernel
     * marks the pages as clean although they never reached the disk, and serves reads from them until power fails
     * (Rebello et al., Can Applications Recover from fsync Failures?, USENIX ATC 2020).
     */
    public static void writeAgain(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer buffer = ByteBuffer.allocate(COPIED_AT_ONCE);
            long position = 0;
            while (channel.read(buffer, position) > 0) {
                buffer.flip();
                while (buffer.hasRemaining()) {
                    position += channel.write(buffer, position);
                }
                buffer.clear();
            }
            channel.force(true);
        }
    }

    /** Forces a directory with every file and directory in it, deepest first. */
    public static void forceTree(Path root) throws IOException {
        for (Path path : deepestFirst(root)) {
            if (Files.isDirectory(path)) {
                forceDirectory(path);
            } else {
                try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
                    channel.force(true);
                }
            }
        }
    }

    /** Deletes a file or directory with all that is in it; nothing happens when it does not exist. */
    public static void deleteTree(Path root) throws IOException {
        for (Path path : deepestFirst(root)) {
            Files.deleteIfExists(path);
        }
    }

    private static List<Path> deepestFirst(Path root) throws IOException {
        if (!Files.exists(root)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.walk(root)) {
            return paths.sorted(Comparator.reverseOrder()).toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static Path parentOf(Path path) throws IOException {
        Path parent = path.toAbsolutePath().getParent();
        if (parent == null) {
            throw new NoSuchFileException(path.toString(), null, "has no parent directory");
        }
        return parent;
    }
}

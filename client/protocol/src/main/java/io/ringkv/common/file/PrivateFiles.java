package io.ringkv.common.file;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Creates files and directories that only their owner can use, on file systems that have modes. The mode is set at the
 * creation, because a reader that has opened a file keeps its access when the mode changes.
 */
public final class PrivateFiles {
    private PrivateFiles() {}

    /** Creates the directory and its missing parents with mode 700, durably. */
    public static void createDirectories(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            createDirectories(parent);
            Files.createDirectories(directory, permissions(directory, "rwx------"));
            DurableFiles.forceDirectory(parent);
        }
    }

    /** Creates a file with mode 600 for writing. Fails if it exists. */
    public static FileChannel create(Path file) throws IOException {
        return open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    }

    /** Opens a file. If the options create it, it gets mode 600. */
    public static FileChannel open(Path file, OpenOption... options) throws IOException {
        return FileChannel.open(file, Set.of(options), permissions(file, "rw-------"));
    }

    /** Like {@link DurableFiles#replace}, with the mode that {@link #publish} gives. */
    public static void replace(Path file, byte[] bytes) throws IOException {
        Path temporary = DurableFiles.temporary(file);
        Files.deleteIfExists(temporary);
        try (FileChannel channel = create(temporary)) {
            Channels.newOutputStream(channel).write(bytes);
            channel.force(true);
        }
        publish(temporary, file);
    }

    /**
     * Like {@link DurableFiles#publish} for a private file. It takes the group and mode of a file that it replaces, and
     * its owner if this account may give files away.
     */
    public static void publish(Path temporary, Path file) throws IOException {
        if (hasModes(file) && Files.exists(file)) {
            PosixFileAttributes replaced = Files.readAttributes(file, PosixFileAttributes.class);
            PosixFileAttributeView view = Files.getFileAttributeView(temporary, PosixFileAttributeView.class);
            // Without the group, the file stays private, because its mode would admit other readers.
            if (isPermitted(() -> view.setGroup(replaced.group()))) {
                if (replaced.permissions().contains(PosixFilePermission.GROUP_READ)
                        && !replaced.permissions().contains(PosixFilePermission.OTHERS_READ)) {
                    takeAcl(file, temporary);
                    view.setGroup(replaced.group());
                }
                var _ = isPermitted(() -> {
                    view.setPermissions(replaced.permissions());
                    view.setOwner(replaced.owner());
                });
            }
        }
        DurableFiles.publish(temporary, file);
    }

    private interface AttributeChange {
        void make() throws IOException;
    }

    private static boolean isPermitted(AttributeChange change) throws IOException {
        try {
            change.make();
            return true;
        } catch (FileSystemException refused) {
            return false;
        }
    }

    /**
     * The rights of the group in a mode may be the mask of an ACL, and without that ACL they would admit the group.
     * Java carries a POSIX ACL only to a copy, so this puts the new content into a copy of the old file.
     */
    private static void takeAcl(Path file, Path temporary) throws IOException {
        Path room = Files.createTempDirectory(temporary.toAbsolutePath().getParent(), ".ringkv");
        Path copy = room.resolve("copy");
        try {
            Files.copy(file, copy, StandardCopyOption.COPY_ATTRIBUTES);
            Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rw-------"));
            try (FileChannel channel = FileChannel.open(copy, StandardOpenOption.WRITE)) {
                Files.copy(temporary, Channels.newOutputStream(channel.truncate(0)));
                channel.force(true);
            }
            Files.move(copy, temporary, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(copy);
            Files.delete(room);
        }
    }

    private static FileAttribute<?>[] permissions(Path path, String mode) {
        return hasModes(path)
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
                : new FileAttribute<?>[0];
    }

    private static boolean hasModes(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }
}

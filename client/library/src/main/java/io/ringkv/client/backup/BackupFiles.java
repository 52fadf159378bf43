package io.ringkv.client.backup;

import io.ringkv.common.Sha256;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HexFormat;
import java.util.Set;

/** Creates the files of a backup so that only their owner can read them, and words the errors about them. */
final class BackupFiles {
    /** The limit for files that are read as a whole. */
    private static final int MAX_SMALL_FILE_BYTES = 64 << 20;

    private BackupFiles() {}

    /** Creates the directory and its missing parents, durably. */
    static void createDirectories(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            createDirectories(parent);
            Files.createDirectories(directory, permissions(directory, "rwx------"));
            DurableFiles.forceDirectory(parent);
        }
    }

    /** Fails if the file exists. */
    static FileChannel create(Path file) throws IOException {
        return FileChannel.open(
                file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), permissions(file, "rw-------"));
    }

    private static FileAttribute<?>[] permissions(Path path, String mode) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
                : new FileAttribute<?>[0];
    }

    static boolean isDataFile(String name) {
        return name.equals(Backup.USERS_FILE) || name.matches("(shard|keyspace)-[0-9]{1,10}\\.data");
    }

    static void write(WritableByteChannel channel, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    /** The SHA-256 in hexadecimal. */
    static String checksum(byte[] bytes) {
        return HexFormat.of().formatHex(Sha256.of(bytes));
    }

    static byte[] readSmall(Path file) {
        try {
            if (Files.size(file) > MAX_SMALL_FILE_BYTES) {
                throw damaged(file, "it is larger than " + MAX_SMALL_FILE_BYTES + " bytes");
            }
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    static RingKvException damaged(Path file, String reason) {
        return new RingKvException(ErrorCode.BACKUP_DAMAGED, file + " is damaged: " + reason);
    }

    static RingKvException unreadable(Path file, IOException cause) {
        return cause instanceof NoSuchFileException
                ? new RingKvException(ErrorCode.BACKUP_INCOMPLETE, file + " is missing")
                : RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                        .sentence("Cannot read " + file)
                        .cause(cause)
                        .advice("Check the disk, and that you are the owner of the backup")
                        .build();
    }

    static RingKvException unwritable(Path file, IOException cause) {
        return RingKvException.builder(ErrorCode.DISK_FAILED)
                .sentence("Cannot write " + file)
                .cause(cause)
                .advice("No backup was made. Check the path, its permissions and the free space")
                .build();
    }
}

package io.ringkv.client.backup;

import io.ringkv.common.Sha256;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/** Names, reads and writes the files of a backup, and words the errors about them. */
public final class BackupFiles {
    /** The limit for files that are read as a whole. */
    private static final int MAX_SMALL_FILE_BYTES = 64 << 20;

    private BackupFiles() {}

    /** The names in a directory, without hidden ones and what the root of a volume has. */
    public static List<String> visibleNames(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString())
                    .filter(name -> !name.equals("lost+found") && !name.startsWith("."))
                    .toList();
        }
    }

    static boolean isDataFile(String name) {
        return name.equals(Backup.USERS_FILE)
                || name.equals(Manifest.Leased.NAME)
                || name.matches("(shard|keyspace)-[0-9]{1,10}\\.data");
    }

    static void write(WritableByteChannel channel, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    /** The SHA-256 in hexadecimal. */
    public static String checksum(byte[] bytes) {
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

    public static RingKvException missing(Path file) {
        return new RingKvException(ErrorCode.BACKUP_INCOMPLETE, file + " is missing");
    }

    public static RingKvException damaged(Path file, String reason) {
        return new RingKvException(ErrorCode.BACKUP_DAMAGED, file + " is damaged: " + reason);
    }

    public static RingKvException unreadable(Path file, IOException cause) {
        return cause instanceof NoSuchFileException
                ? missing(file)
                : RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                        .sentence("Cannot read " + file)
                        .cause(cause)
                        .advice("Check the disk, and that you are the owner of the backup")
                        .build();
    }

    public static RingKvException unsortable(SortedSpool.Disk disk, IOException cause) {
        return RingKvException.builder(ErrorCode.DISK_FAILED)
                .sentence("Cannot use a temporary file in " + disk.directory())
                .cause(cause)
                .advice("Free space there. If that is the temporary directory, TMPDIR can name another")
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

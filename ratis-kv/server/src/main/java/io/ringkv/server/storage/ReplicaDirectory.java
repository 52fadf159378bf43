package io.ringkv.server.storage;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.server.log.MalformedBytesException;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory of one replica's store: store files {@code store-N}, of which one is in use, and the clean marker. It
 * is kept outside Raft's directories, because installing a snapshot replaces Raft's directory of the group. Not
 * thread-safe.
 */
public final class ReplicaDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaDirectory.class);
    private static final String MARKER = "clean";
    private static final String STORE_PREFIX = "store-";
    private static final int READ_BYTES = 64 << 10;

    /** How much of a store is read for the marker's checksum. */
    private static final long CHECKED_BYTES = 8L << 20;

    private final Path directory;
    private final Path marker;
    private boolean markerMayExist = true;
    private long lastStoreNumber;

    private ReplicaDirectory(Path directory) {
        this.directory = directory;
        this.marker = directory.resolve(MARKER);
    }

    /** Creates the directory when it is missing. */
    public static ReplicaDirectory open(Path directory) throws IOException {
        Files.createDirectories(directory);
        ReplicaDirectory opened = new ReplicaDirectory(directory);
        for (Path file : opened.files()) {
            opened.lastStoreNumber = Math.max(opened.lastStoreNumber, storeNumber(file));
        }
        return opened;
    }

    /** Returns the marker if it is valid and its store exists; the store's contents are not checked. */
    public @Nullable CleanMarker readMarker() {
        if (!Files.exists(marker)) {
            return null;
        }
        try {
            CleanMarker found = CleanMarker.decode(Files.readAllBytes(marker));
            Path store = storeFile(found);
            if (storeNumber(store) == 0 || !Files.isRegularFile(store) || Files.size(store) != found.storeBytes()) {
                throw new MalformedBytesException(
                        "the store " + found.storeName() + " is missing or has a different size");
            }
            return found;
        } catch (IOException | MalformedBytesException e) {
            LOG.warn("event=clean-marker-refused file={} cause=\"{}\"", marker, e.getMessage());
            return null;
        }
    }

    /**
     * Whether the store is the one that was closed; one that cannot be read counts as changed.
     *
     * <p>Of a large store only the start and the modification time are checked. That detects any write, truncation or
     * replacement through the file system. Damage below the file system is detected by the checksum of a record when it
     * is read, as in a running store.
     */
    public boolean storeIsUnchanged(CleanMarker found) {
        String cause = "was changed";
        try {
            Path store = storeFile(found);
            // Markers of earlier releases hold the checksum of the whole file.
            if (checksum(store, CHECKED_BYTES) == found.storeCrc()
                    || checksum(store, Long.MAX_VALUE) == found.storeCrc()) {
                return true;
            }
        } catch (IOException e) {
            cause = "cannot be read: " + e.getMessage();
        }
        LOG.warn("event=clean-marker-refused file={} cause=\"{} {}\"", marker, found.storeName(), cause);
        return false;
    }

    /** The store file that a marker names. */
    public Path storeFile(CleanMarker found) {
        return directory.resolve(found.storeName());
    }

    /** Returns a file name for a new store that has not been used in this directory. */
    public Path newStoreFile() {
        lastStoreNumber++;
        return directory.resolve(STORE_PREFIX + lastStoreNumber);
    }

    /** Must have returned before the first change after opening: from here on a crash means rebuilding. */
    public void removeMarker() throws IOException {
        if (markerMayExist) {
            DurableFiles.delete(marker);
            markerMayExist = false;
        }
    }

    /** Removes everything but the named store, and the marker unless it names that store. */
    public void removeAllBut(@Nullable Path store) throws IOException {
        if (store == null) {
            removeMarker();
        }
        for (Path file : files()) {
            if (!file.equals(store) && !file.equals(marker)) {
                Files.deleteIfExists(file);
            }
        }
    }

    /** Writes the marker for a store that was just closed cleanly. */
    public void writeMarker(String bootId, Position position, Path store, ShardState state, byte[] configuration)
            throws IOException {
        DurableFiles.forceDirectory(directory);
        CleanMarker written = new CleanMarker(
                bootId,
                position,
                store.getFileName().toString(),
                Files.size(store),
                checksum(store, CHECKED_BYTES),
                state,
                configuration);
        DurableFiles.replace(marker, written.encode());
        markerMayExist = true;
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> found = Files.list(directory)) {
            return found.filter(Files::isRegularFile).toList();
        }
    }

    /** The number in a store's name, 0 when it is the name of something else. */
    private static long storeNumber(Path file) {
        String name = String.valueOf(file.getFileName());
        if (!name.startsWith(STORE_PREFIX)) {
            return 0;
        }
        try {
            return Math.max(0, Long.parseLong(name.substring(STORE_PREFIX.length())));
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    /** The checksum of a file, or if it is longer than the limit, of its start and its modification time. */
    private static int checksum(Path file, long limitBytes) throws IOException {
        CRC32C crc = new CRC32C();
        ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            while (channel.position() < limitBytes) {
                buffer.clear().limit((int) Math.min(READ_BYTES, limitBytes - channel.position()));
                if (channel.read(buffer) < 0) {
                    break;
                }
                crc.update(buffer.flip());
            }
            if (channel.size() > limitBytes) {
                long modified = Files.getLastModifiedTime(file).to(TimeUnit.NANOSECONDS);
                crc.update(buffer.clear().putLong(modified).flip());
            }
        }
        return (int) crc.getValue();
    }
}

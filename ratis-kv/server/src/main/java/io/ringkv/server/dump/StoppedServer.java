package io.ringkv.server.dump;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.file.VolumeEntries;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of a server that is not running. A shared lock keeps the server from starting while it is read.
 * Neither the identity nor the ledger is needed, so a directory in which they are damaged can be read.
 */
public final class StoppedServer implements Closeable {
    static final String LIVE = "raft";
    static final String QUARANTINE = "quarantine";

    private final Path data;
    private final @Nullable FileChannel lock;

    private StoppedServer(Path data, @Nullable FileChannel lock) {
        this.data = data;
        this.lock = lock;
    }

    /**
     * Opens the directory for reading.
     *
     * @throws RingKvException {@code DATA_DIRECTORY_FOREIGN} or {@code DATA_DIRECTORY_LOCKED}
     */
    public static StoppedServer open(Path data) throws IOException {
        requireServer(data);
        Path lockFile = data.resolve("lock");
        return new StoppedServer(data.toRealPath(), Files.exists(lockFile) ? lock(data, lockFile) : null);
    }

    /** The manifests of all stores in a data directory. It takes no lock, so the server may be running. */
    public static List<Path> manifestsIn(Path data) throws IOException {
        requireServer(data);
        try (StoppedServer unlocked = new StoppedServer(data, null)) {
            return unlocked.replicas().stream()
                    .flatMap(replica -> unlocked.filesOf(replica).manifests().stream())
                    .filter(file -> !Files.notExists(file))
                    .toList();
        }
    }

    private static void requireServer(Path data) throws IOException {
        if (!Files.exists(data)) {
            throw foreign(data, "It does not exist");
        }
        if (!Files.isReadable(data)) {
            throw new IOException("permission denied");
        }
        Path identity = data.resolve("identity");
        if (Files.exists(identity)
                && Files.readString(identity, StandardCharsets.ISO_8859_1).contains("\nkind: manager\n")) {
            throw foreign(data, "It belongs to a manager, which stores no keys");
        }
        if (!Files.isDirectory(data.resolve(LIVE)) && !Files.isDirectory(data.resolve(QUARANTINE))) {
            throw foreign(data, "It contains neither " + LIVE + "/ nor " + QUARANTINE + "/");
        }
    }

    private static FileChannel lock(Path data, Path file) throws IOException {
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        boolean isLocked = false;
        try {
            isLocked = channel.tryLock(0, Long.MAX_VALUE, true) != null;
        } catch (OverlappingFileLockException e) {
            // The server runs in this JVM.
        } finally {
            if (!isLocked) {
                channel.close();
            }
        }
        if (!isLocked) {
            throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_LOCKED)
                    .sentence("A running server uses the data directory " + data)
                    .advice("Stop the server first, or use ringkv export")
                    .build();
        }
        return channel;
    }

    private static RingKvException foreign(Path data, String reason) {
        return RingKvException.builder(ErrorCode.DATA_DIRECTORY_FOREIGN)
                .sentence(data + " is not the data directory of a server")
                .reason(reason)
                .build();
    }

    /** The real path of the directory. */
    public Path path() {
        return data;
    }

    /** The directories of all replicas, relative to the data directory: the live ones, then the quarantined ones. */
    public List<Path> replicas() throws IOException {
        List<Path> replicas = new ArrayList<>();
        for (Path parent : List.of(data.resolve(LIVE), data.resolve(QUARANTINE))) {
            if (Files.isDirectory(parent)) {
                try (Stream<Path> children = Files.list(parent)) {
                    // A replica that was being created has a hidden name too.
                    children.filter(child -> Files.isDirectory(child)
                                    && !VolumeEntries.isOfPlatform(String.valueOf(child.getFileName())))
                            .sorted()
                            .forEach(child -> replicas.add(data.relativize(child)));
                }
            }
        }
        return replicas;
    }

    /** The files of one of the {@link #replicas}. */
    ReplicaRemains filesOf(Path replica) {
        Path directory = data.resolve(replica);
        return new ReplicaRemains(
                directory, replica.startsWith(LIVE) ? data.resolve("store").resolve(replica.getFileName()) : directory);
    }

    @Override
    public void close() throws IOException {
        if (lock != null) {
            lock.close();
        }
    }
}

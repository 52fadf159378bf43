package io.ringkv.store.engine;

import io.ringkv.file.SnapshotParts;
import io.ringkv.shard.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A snapshot on disk.
 *
 * @param path the file
 * @param position state it holds
 * @param sizeBytes its length
 */
public record SnapshotFile(Path path, Position position, long sizeBytes) {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotFile.class);

    /** Cancels a snapshot that is being written, or deletes the finished one. */
    public static void discard(CompletableFuture<SnapshotFile> snapshot) {
        snapshot.cancel(false);
        var unused = snapshot.thenAccept(file -> delete(file.path));
    }

    /** If this fails, the files are deleted when the replica is next opened. */
    static void delete(Path path) {
        try {
            SnapshotParts.delete(path);
        } catch (IOException e) {
            LOG.warn("event=snapshot-left file={} reason=\"{}\"", path, e.getMessage());
        }
    }
}

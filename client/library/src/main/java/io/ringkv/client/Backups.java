package io.ringkv.client;

import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.BackupWriter;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Takes and checks backups, as {@code ringkv backup} does. The methods block. Thread-safe. */
public final class Backups {

    /**
     * Describes a complete backup.
     *
     * @param id identifies the backup
     * @param records the number of keys
     * @param bytes the size of the data files
     * @param digest the digest of all records, in hexadecimal
     * @param mirrorsLeftOut the mirrors that it lacks, because they were closed for a copy of their source
     */
    public record Summary(
            String id, Instant created, long records, long bytes, String digest, List<String> mirrorsLeftOut) {
        public Summary {
            mirrorsLeftOut = List.copyOf(mirrorsLeftOut);
        }
    }

    private Backups() {}

    /**
     * Writes one consistent state of the whole cluster to a directory. Writes pause briefly at the start. A restored
     * cluster lacks the keys that are attached to a lease, and a keyspace that is deleted before it has been read.
     * After a failure, the files that were written are removed.
     *
     * @param directory must be empty or absent
     * @param timeout of taking the cut, and of each request; not of the whole backup
     * @throws RingKvException if no backup was made
     */
    public static Summary create(RingKvClient client, Path directory, Duration timeout) {
        return write(client, directory, null, timeout);
    }

    /**
     * Like {@link #create}, but stores only what has changed since an earlier backup of the same cluster. Checking and
     * restoring the new backup needs that one, and all that it builds on.
     */
    public static Summary createIncremental(RingKvClient client, Path directory, Path base, Duration timeout) {
        return write(client, directory, Objects.requireNonNull(base, "base"), timeout);
    }

    private static Summary write(RingKvClient client, Path directory, @Nullable Path base, Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "The timeout must be positive, but is " + timeout);
        }
        BackupWriter.Result result = BackupWriter.write(Shards.of(client), directory, base, timeout, Progress.NONE);
        return summary(result.manifest());
    }

    /**
     * Reads every file of a backup, and of those that it builds on, and compares it with the manifest.
     *
     * @throws RingKvException {@code BACKUP_INCOMPLETE}, {@code BACKUP_DAMAGED} or {@code BACKUP_UNSUPPORTED}, which
     *     names the file
     */
    public static Summary check(Path directory) {
        return summary(Backup.check(directory, Progress.NONE).manifest());
    }

    private static Summary summary(Manifest manifest) {
        return new Summary(
                manifest.id(),
                manifest.created(),
                manifest.digest().records(),
                manifest.fileBytes(),
                manifest.digest().hex(),
                manifest.closedMirrors());
    }
}

package io.ringkv.client.backup;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** Writes the state of a cluster at a {@link Cut} to a directory. */
public final class BackupWriter {
    /**
     * A finished backup.
     *
     * @param pausedMillis see {@link Cut#pausedMillis}
     * @param leasedKeys how many keys were left out because they are attached to a lease
     */
    public record Result(Manifest manifest, long pausedMillis, long leasedKeys) {}

    private final Path directory;
    private final Progress progress;
    private final Queue<Path> created = new ConcurrentLinkedQueue<>();
    private final AtomicLong leasedKeys = new AtomicLong();

    private BackupWriter(Path directory, Progress progress) {
        this.directory = directory;
        this.progress = progress;
    }

    /**
     * Writes a backup, or removes what it has written and throws.
     *
     * @param directory must be empty or absent
     * @param timeout of taking the cut, and of each request
     */
    public static Result write(Shards shards, Path directory, Duration timeout, Progress progress) {
        BackupWriter writer = new BackupWriter(directory, progress);
        try {
            writer.prepareDirectory();
            Result result = Waits.retrying(
                    timeout, e -> e.code() == ErrorCode.CONDITION_FAILED, () -> writer.attempt(shards, timeout));
            writer.created.clear();
            return result;
        } catch (IOException e) {
            throw BackupFiles.unwritable(directory, e);
        } finally {
            writer.created.forEach(file -> file.toFile().delete());
        }
    }

    private void prepareDirectory() throws IOException {
        if (Files.exists(directory) && !Files.isDirectory(directory)) {
            throw unusable("is not a directory");
        }
        BackupFiles.createDirectories(directory);
        try (Stream<Path> entries = Files.list(directory)) {
            // The directory may be the root of a volume.
            if (entries.map(entry -> entry.getFileName().toString())
                    .anyMatch(name -> !name.equals("lost+found") && !name.startsWith("."))) {
                throw unusable("is not empty");
            }
        }
    }

    private RingKvException unusable(String reason) {
        return RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                .sentence(directory + " " + reason)
                .advice("Name a new or empty directory; a backup never replaces files")
                .build();
    }

    private Result attempt(Shards shards, Duration timeout) {
        AccessRules users = shards.users(timeout);
        try (Cut cut = Cut.take(shards, timeout)) {
            Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
            // The version grows with every change, so equal rules were in force at the cut.
            if (!shards.users(timeout).equals(users)) {
                throw new RingKvException(ErrorCode.CONDITION_FAILED, "Users or roles changed during the cut");
            }
            String usersChecksum = "";
            if (users.getUsersCount() + users.getRolesCount() > 0) {
                writeSmall(directory.resolve(Backup.USERS_FILE), users.toByteArray());
                usersChecksum = BackupFiles.checksum(users.toByteArray());
            }
            progress.begin("Writing", 0);
            List<Manifest.Shard> files = Waits.inParallel(cut.points(), point -> writeShard(cut, point));
            Manifest manifest = new Manifest(cut.map().cluster(), cut.map().activeLevel(), now, usersChecksum, files);
            Path temporary = directory.resolve(Manifest.FILE + ".new");
            writeSmall(temporary, manifest.encode());
            // The manifest must not become durable before the names of the files that it lists.
            DurableFiles.forceDirectory(directory);
            created.add(Files.move(temporary, directory.resolve(Manifest.FILE), StandardCopyOption.ATOMIC_MOVE));
            DurableFiles.forceDirectory(directory);
            return new Result(manifest, cut.pausedMillis(), leasedKeys.get());
        } catch (IOException e) {
            throw BackupFiles.unwritable(directory, e);
        }
    }

    private Manifest.Shard writeShard(Cut cut, Cut.Point point) {
        Path file = directory.resolve(Manifest.Shard.fileName(point.shard()));
        try (FileChannel channel = create(file)) {
            DataFile.Writer records = new DataFile.Writer(channel, progress);
            Iterator<Entry> entries = cut.scan(point);
            while (entries.hasNext()) {
                Entry entry = entries.next();
                if (entry.getLease().isEmpty()) {
                    records.add(withRemainingTtl(entry, point.shardTimeMillis()));
                } else {
                    leasedKeys.incrementAndGet();
                }
            }
            RecordDigest digest = records.finish();
            return new Manifest.Shard(point.shard(), point.range(), point.revision(), channel.size(), digest);
        } catch (IOException e) {
            throw BackupFiles.unwritable(file, e);
        }
    }

    /** A key exists until its deletion is logged, so one that is overdue is kept, with the shortest TTL. */
    static Entry withRemainingTtl(Entry entry, long shardTimeMillis) {
        return !ExpiryTime.isShardTime(entry.getExpiresAt())
                ? entry
                : entry.toBuilder()
                        .setExpiresAt(Math.max(1, entry.getExpiresAt() - shardTimeMillis))
                        .build();
    }

    private void writeSmall(Path file, byte[] bytes) throws IOException {
        try (FileChannel channel = create(file)) {
            BackupFiles.write(channel, ByteBuffer.wrap(bytes));
            channel.force(true);
        }
    }

    private FileChannel create(Path file) throws IOException {
        FileChannel channel = BackupFiles.create(file);
        created.add(file);
        return channel;
    }
}

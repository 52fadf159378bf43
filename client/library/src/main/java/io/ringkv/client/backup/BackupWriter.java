package io.ringkv.client.backup;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/** Writes the state of a cluster at a {@link Cut} to a directory or a stream. */
public final class BackupWriter {
    /**
     * A finished backup.
     *
     * @param pausedMillis see {@link Cut#pausedMillis}
     * @param leasedKeys how many keys were left out because they are attached to a lease
     */
    public record Result(Manifest manifest, long pausedMillis, long leasedKeys) {}

    private final BackupTarget target;
    private final Progress progress;

    private final AtomicLong leasedKeys = new AtomicLong();

    private BackupWriter(BackupTarget target, Progress progress) {
        this.target = target;
        this.progress = progress;
    }

    /**
     * Writes a backup, or removes what it has written and throws.
     *
     * @param directory must be empty or absent
     * @param timeout of taking the cut, and of each request
     */
    public static Result write(Shards shards, Path directory, Duration timeout, Progress progress) {
        try (BackupDirectory target = new BackupDirectory(directory)) {
            target.prepare();
            return new BackupWriter(target, progress).run(shards, timeout);
        } catch (IOException e) {
            throw BackupFiles.unwritable(directory, e);
        }
    }

    /** Writes a backup as a {@link BackupArchive}, one shard at a time. */
    public static Result write(Shards shards, OutputStream out, Duration timeout, Progress progress) {
        return new BackupWriter(new BackupArchive(out), progress).run(shards, timeout);
    }

    private Result run(Shards shards, Duration timeout) {
        return Waits.retrying(timeout, e -> e.code() == ErrorCode.CONDITION_FAILED, () -> attempt(shards, timeout));
    }

    private Result attempt(Shards shards, Duration timeout) {
        AccessRules users = shards.users(timeout);
        try (Cut cut = Cut.take(shards, timeout)) {
            Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
            // The version grows with every change, so equal rules were in force at the cut.
            if (!shards.users(timeout).equals(users)) {
                throw new RingKvException(ErrorCode.CONDITION_FAILED, "Users or roles changed during the cut");
            }
            List<KeyspaceRecord> keyspaces = keyspacesOf(cut);
            String usersChecksum = "";
            if (users.getUsersCount() + users.getRolesCount() > 0) {
                target.add(Backup.USERS_FILE, users.toByteArray());
                usersChecksum = BackupFiles.checksum(users.toByteArray());
            }
            progress.begin("Writing", 0);
            List<Manifest.Shard> files = Waits.inParallel(
                    cut.points(),
                    point -> target.add(
                            Manifest.Shard.fileName(point.shard()), channel -> writeShard(cut, point, channel)));
            List<Manifest.Keyspace> keyspaceFiles = new ArrayList<>();
            for (KeyspaceRecord keyspace : keyspaces) {
                int number = keyspaceFiles.size() + 1;
                KeyspaceCopy copy = new KeyspaceCopy(shards.keyspace(keyspace.getName(), timeout), progress);
                keyspaceFiles.add(target.add(
                        Manifest.Keyspace.fileName(number), channel -> writeKeyspace(number, keyspace, copy, channel)));
            }
            Manifest manifest = new Manifest(
                    cut.map().cluster(), cut.map().activeLevel(), now, usersChecksum, files, keyspaceFiles);
            target.commit(manifest);
            return new Result(manifest, cut.pausedMillis(), leasedKeys.get());
        }
    }

    private static List<KeyspaceRecord> keyspacesOf(Cut cut) {
        try {
            return cut.keyspaces();
        } catch (RingKvException e) {
            throw e.code() == ErrorCode.RANGE_CHANGED
                    ? new RingKvException(ErrorCode.CONDITION_FAILED, "A shard was split right after the cut", e)
                    : e;
        }
    }

    private Manifest.Keyspace writeKeyspace(
            int number, KeyspaceRecord keyspace, KeyspaceCopy copy, WritableByteChannel channel) throws IOException {
        DataFile.Writer records = new DataFile.Writer(channel, progress);
        try {
            copy.read(keyspace.getId(), keyspace.getRevision(), entry -> {
                try {
                    records.add(entry);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
        RecordDigest digest = records.finish();
        return new Manifest.Keyspace(
                number, keyspace.getName(), keyspace.getRevision(), keyspace.getLimits(), records.fileBytes(), digest);
    }

    private Manifest.Shard writeShard(Cut cut, Cut.Point point, WritableByteChannel channel) throws IOException {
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
        return new Manifest.Shard(point.shard(), point.range(), point.revision(), records.fileBytes(), digest);
    }

    /** A key exists until its deletion is logged, so one that is overdue is kept, with the shortest TTL. */
    static Entry withRemainingTtl(Entry entry, long shardTimeMillis) {
        return !ExpiryTime.isShardTime(entry.getExpiresAt())
                ? entry
                : entry.toBuilder()
                        .setExpiresAt(Math.max(1, entry.getExpiresAt() - shardTimeMillis))
                        .build();
    }
}

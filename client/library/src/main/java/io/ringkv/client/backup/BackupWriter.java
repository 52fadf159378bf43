package io.ringkv.client.backup;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.SavedKeyspaces;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Writes the state of a cluster at a {@link Cut} to a directory or a stream. */
public final class BackupWriter {
    /**
     * A finished backup.
     *
     * @param pausedMillis see {@link Cut#pausedMillis}
     * @param leasedKeys how many native keys are attached to a lease, so that a restored cluster lacks them
     */
    public record Result(Manifest manifest, long pausedMillis, long leasedKeys) {}

    private static final int LEASED_MEMORY_BYTES = 4 << 20;

    private final BackupTarget target;
    private final Progress progress;
    private final SortedSpool.Disk disk;

    private final InstantSource clock;
    private final AtomicLong leasedKeys = new AtomicLong();

    private final @Nullable BackupChain base;
    private final Manifest.@Nullable Base baseName;

    /** @param basePath how the manifest names the base */
    private BackupWriter(
            BackupTarget target,
            SortedSpool.Disk disk,
            InstantSource clock,
            Progress progress,
            @Nullable BackupChain base,
            String basePath) {
        this.disk = disk;
        this.clock = clock;
        this.target = target;
        this.progress = progress;
        this.base = base;
        this.baseName = base == null ? null : new Manifest.Base(base.manifest().id(), basePath);
    }

    /** Writes a backup with the time of this machine. */
    public static Result write(
            Shards shards, Path directory, @Nullable Path base, Duration timeout, Progress progress) {
        return write(shards, directory, base, timeout, InstantSource.system(), progress);
    }

    /**
     * Writes a backup, or removes what it has written and throws.
     *
     * @param directory must be empty or absent
     * @param base an earlier backup of the same cluster, to write only the changes since; null for a full backup
     * @param timeout of taking the cut, and of each request
     */
    public static Result write(
            Shards shards,
            Path directory,
            @Nullable Path base,
            Duration timeout,
            InstantSource clock,
            Progress progress) {
        BackupChain chain = open(base, shards);
        try (BackupDirectory target = new BackupDirectory(directory)) {
            target.prepare();
            String path = base == null
                    ? ""
                    : directory.toRealPath().relativize(base.toRealPath()).toString();
            return new BackupWriter(target, SortedSpool.Disk.of(directory), clock, progress, chain, path)
                    .run(shards, timeout);
        } catch (IOException e) {
            throw BackupFiles.unwritable(directory, e);
        }
    }

    /** Writes a backup as a {@link BackupArchive}, one shard at a time. */
    public static Result write(
            Shards shards,
            OutputStream out,
            @Nullable Path base,
            Duration timeout,
            InstantSource clock,
            Progress progress) {
        String path = base == null ? "" : base.toAbsolutePath().toString();
        return new BackupWriter(
                        new BackupArchive(out),
                        SortedSpool.Disk.temporary(System.getenv()),
                        clock,
                        progress,
                        open(base, shards),
                        path)
                .run(shards, timeout);
    }

    private static @Nullable BackupChain open(@Nullable Path base, Shards shards) {
        BackupChain chain = base == null ? null : BackupChain.open(base);
        if (chain != null && !chain.manifest().cluster().equals(shards.map().cluster())) {
            throw unusableBase(base + " is a backup of another cluster, "
                    + chain.manifest().cluster());
        }
        if (chain != null && chain.length() >= BackupChain.LENGTH_MAX) {
            throw unusableBase(base + " ends a chain of " + chain.length() + " backups, which is the limit");
        }
        return chain;
    }

    private static RingKvException unusableBase(String sentence) {
        return RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                .sentence(sentence)
                .advice("Name another base, or make a full backup")
                .build();
    }

    private Result run(Shards shards, Duration timeout) {
        return Waits.retrying(
                timeout,
                e -> e.code() == ErrorCode.CONDITION_FAILED,
                () -> attempt(new OneHistory(shards, List.of()), timeout));
    }

    private Result attempt(Shards shards, Duration timeout) {
        PinnedState state = PinnedState.take(shards, timeout, () -> Cut.take(shards, timeout));
        try (CutReader reader = CutReader.start(state, disk);
                SortedSpool leased = new SortedSpool(disk, LEASED_MEMORY_BYTES)) {
            Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
            Cut cut = state.cut();
            AccessRules users = state.users();
            List<KeyspaceRecord> keyspaces = state.keyspaces();
            String usersChecksum = Backup.checksumOf(users);
            if (!usersChecksum.isEmpty()) {
                target.add(Backup.USERS_FILE, users.toByteArray());
            }
            progress.begin("Writing", 0);
            List<Manifest.Shard> files = Waits.inParallel(
                    cut.points(),
                    point -> target.add(
                            Manifest.Shard.fileName(point.shard()),
                            channel -> writeShard(reader, point, leased, channel)));
            List<Manifest.Keyspace> keyspaceFiles = Waits.inParallel(
                            IntStream.range(0, keyspaces.size()).boxed().toList(),
                            at -> addKeyspace(at + 1, keyspaces.get(at), reader))
                    .stream()
                    .flatMap(Optional::stream)
                    .toList();
            Set<String> written =
                    keyspaceFiles.stream().map(Manifest.Keyspace::name).collect(Collectors.toSet());
            PinnedState.LeftOut leftOut = state.leftOut(keyspace -> !written.contains(keyspace.getName()));
            Manifest manifest = new Manifest(
                    Manifest.COMPRESSED_FORMAT,
                    baseName,
                    cut.map().cluster(),
                    Manifest.levelOf(cut.map()),
                    now,
                    usersChecksum,
                    files,
                    keyspaceFiles,
                    leftOut.keyspaces(),
                    leftOut.mirrors(),
                    leasedKeys.get() > 0
                            ? target.add(Manifest.Leased.NAME, channel -> writeLeased(leased, channel))
                            : null);
            target.commit(manifest);
            return new Result(manifest, reader.pausedMillis(), leasedKeys.get());
        }
    }

    /** Returns nothing if the keyspace has been deleted. */
    private Optional<Manifest.Keyspace> addKeyspace(int number, KeyspaceRecord keyspace, CutReader reader) {
        try {
            return Optional.of(target.add(
                    Manifest.Keyspace.fileName(number), channel -> writeKeyspace(number, keyspace, reader, channel)));
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.KEYSPACE_NOT_FOUND) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private Manifest.Keyspace writeKeyspace(
            int number, KeyspaceRecord keyspace, CutReader reader, WritableByteChannel channel) throws IOException {
        Written file = writeFile(
                channel,
                (chain, readers) -> chain.keyspaceRecords(keyspace.getName(), readers),
                records -> reader.read(KeySource.of(keyspace), records));
        return new Manifest.Keyspace(
                number,
                keyspace.getName(),
                keyspace.getRevision(),
                keyspace.getLimits(),
                file.fileBytes,
                file.digest,
                file.dataBytes,
                SavedKeyspaces.of(keyspace));
    }

    private Manifest.Shard writeShard(
            CutReader reader, Shards.Point point, SortedSpool leased, WritableByteChannel channel) throws IOException {
        Written file = writeFile(
                channel,
                (chain, readers) -> chain.shardRecords(point.range(), point.shardTimeMillis(), readers),
                records -> reader.read(KeySource.of(point.range()), entry -> {
                    if (entry.getLease().isEmpty()) {
                        records.accept(DataFile.withRemainingTtl(entry, point.shardTimeMillis()));
                    } else {
                        keep(entry, leased);
                    }
                }));
        return new Manifest.Shard(
                point.shard(),
                point.range(),
                point.revision(),
                file.fileBytes,
                file.digest,
                file.dataBytes,
                point.shardTimeMillis());
    }

    private synchronized void keep(Entry entry, SortedSpool leased) {
        leasedKeys.incrementAndGet();
        try {
            leased.add(entry.getKey().toByteArray(), entry.toByteArray());
        } catch (IOException e) {
            throw BackupFiles.unsortable(disk, e);
        }
    }

    private Manifest.Leased writeLeased(SortedSpool leased, WritableByteChannel channel) throws IOException {
        Written file = writeFile(channel, (chain, readers) -> Collections.emptyIterator(), records -> {
            try {
                leased.forEach((key, entry) -> records.accept(Entry.parseFrom(entry)));
            } catch (IOException e) {
                throw BackupFiles.unsortable(disk, e);
            }
        });
        return new Manifest.Leased(file.fileBytes, file.digest, file.dataBytes);
    }

    private static final class Written {
        RecordDigest digest = RecordDigest.EMPTY;
        long dataBytes;
        long fileBytes;
    }

    /** Writes how the records of a source differ from those of the base. */
    private Written writeFile(
            WritableByteChannel channel,
            BiFunction<BackupChain, DataFile.Readers, Iterator<Entry>> inBase,
            KeyspaceCopy.Source source)
            throws IOException {
        Written written = new Written();
        try (DataFile.Readers readers = new DataFile.Readers()) {
            DataFile.Writer file = new DataFile.Writer(channel);
            Changes.Finder changes = new Changes.Finder(
                    base == null ? Collections.emptyIterator() : inBase.apply(base, readers), file::add);
            source.read(record -> {
                changes.add(record);
                written.digest = written.digest.plus(record);
                written.dataBytes += DataFile.bytesOf(record);
                progress.add(1, DataFile.bytesOf(record));
            });
            changes.finish();
            written.fileBytes = file.finish();
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
        return written;
    }
}

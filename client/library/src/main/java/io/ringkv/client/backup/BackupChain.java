package io.ringkv.client.backup;

import com.google.common.collect.Iterators;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Iterator;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A backup with the earlier ones that it builds on. Only their manifests have been read. Immutable.
 *
 * @param base null for a full backup
 */
record BackupChain(
        Path directory, Manifest manifest, @Nullable BackupChain base) implements BackupContent {
    /** Reading a chain keeps one chunk of each backup in memory, for each shard that is being read. */
    static final int LENGTH_MAX = 100;

    /** @throws RingKvException {@code BACKUP_INCOMPLETE} if a backup of the chain is missing */
    static BackupChain open(Path directory) {
        if (!Files.isDirectory(directory)) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence(directory + (Files.exists(directory) ? " is not a directory" : " does not exist"))
                    .advice("Name a directory that ringkv backup create or follow has written")
                    .build();
        }
        Manifest manifest = manifestIn(directory);
        Manifest.Base base = manifest.base();
        return new BackupChain(directory, manifest, base == null ? null : open(find(base, directory)));
    }

    private static Manifest manifestIn(Path directory) {
        Path file = directory.resolve(Manifest.FILE);
        return Manifest.decode(BackupFiles.readSmall(file), file);
    }

    /** Looks where the base was when the backup was made, and then in all directories beside the backup. */
    private static Path find(Manifest.Base base, Path directory) {
        Path expected;
        try {
            Path real = directory.toRealPath();
            expected = real.resolve(base.path()).normalize();
            if (isBackup(expected, base.id())) {
                return expected;
            }
            try (Stream<Path> siblings = Files.list(Objects.requireNonNullElse(real.getParent(), real))) {
                Optional<Path> moved = siblings.sorted()
                        .filter(each -> isBackup(each, base.id()))
                        .findFirst();
                if (moved.isPresent()) {
                    return moved.get();
                }
            }
        } catch (IOException e) {
            throw BackupFiles.unreadable(directory, e);
        }
        throw RingKvException.builder(ErrorCode.BACKUP_INCOMPLETE)
                .sentence(directory + " holds only the changes since the backup " + base.id() + ", which is missing")
                .reason(
                        Files.exists(expected.resolve(Manifest.FILE))
                                ? "The manifest in " + expected + " is damaged, or belongs to another backup"
                                : "It was in " + expected)
                .advice("Put that backup there, or beside this one under any name")
                .build();
    }

    private static boolean isBackup(Path directory, String id) {
        try {
            return manifestIn(directory).id().equals(id);
        } catch (RingKvException notAnIntactBackup) {
            return false;
        }
    }

    @Override
    public int length() {
        return 1 + (base == null ? 0 : base.length());
    }

    @Override
    public Iterator<Entry> records(Manifest.File file, DataFile.Readers readers) {
        Iterator<Entry> stored = readers.open(directory.resolve(file.fileName()), file.fileBytes());
        if (base == null) {
            return stored;
        }
        return switch (file) {
            case Manifest.Shard shard ->
                Changes.apply(base.shardRecords(shard.range(), shard.shardTimeMillis(), readers), stored);
            case Manifest.Keyspace keyspace -> Changes.apply(base.keyspaceRecords(keyspace.name(), readers), stored);
            case Manifest.Leased _ -> stored;
        };
    }

    @Override
    public Iterator<Entry> recordsWithLeased(Manifest.Shard file, DataFile.Readers readers) {
        Manifest.Leased leased = manifest.leased();
        return leased == null
                ? records(file, readers)
                : Changes.apply(
                        records(file, readers),
                        Iterators.filter(records(leased, readers), KeySource.of(file.range())::owns));
    }

    @Override
    public long leasedKeys() {
        return manifest.leased() == null ? 0 : manifest.leased().digest().records();
    }

    /**
     * The records of a token range, as a later backup builds on them. A shard is only ever split, so one file has them
     * all.
     *
     * @param shardTimeMillis that of the later backup. The remaining TTLs are counted down to it, so that they are no
     *     change
     */
    Iterator<Entry> shardRecords(TokenRange range, long shardTimeMillis, DataFile.Readers readers) {
        Manifest.Shard shard = manifest.shards().stream()
                .filter(each -> each.range().contains(range))
                .findFirst()
                .orElse(null);
        if (shard == null) {
            return Collections.emptyIterator();
        }
        Iterator<Entry> all = records(shard, readers);
        long elapsedMillis = shard.shardTimeMillis() == 0 ? 0 : Math.max(0, shardTimeMillis - shard.shardTimeMillis());
        return Iterators.transform(
                shard.range().equals(range)
                        ? all
                        : Iterators.filter(
                                all,
                                entry -> range.contains(
                                        KeyHash.token(entry.getKey().toByteArray()))),
                entry -> DataFile.withRemainingTtl(entry, elapsedMillis));
    }

    /** The records of a keyspace; none if this backup lacks it. */
    Iterator<Entry> keyspaceRecords(String name, DataFile.Readers readers) {
        return manifest.keyspaces().stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .map(keyspace -> records(keyspace, readers))
                .orElseGet(Collections::emptyIterator);
    }
}

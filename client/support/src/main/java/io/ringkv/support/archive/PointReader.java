package io.ringkv.support.archive;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterators;
import com.google.common.collect.ListMultimap;
import com.google.protobuf.ByteString;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.BackupContent;
import io.ringkv.client.backup.BackupFiles;
import io.ringkv.client.backup.Changes;
import io.ringkv.client.backup.DataFile;
import io.ringkv.client.backup.KeySource;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.RecordDigest;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.SavedKeyspace;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Lineages;
import io.ringkv.rpc.support.SavedKeyspaces;
import io.ringkv.support.archive.Archive.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Presents a point of an archive as a backup. A key's last change up to the point wins; without one, its record in the
 * base does. Only the sorted changes take temporary space.
 *
 * <p>Invariant: it gives exactly the state at the point's cut, or fails in {@link #check}, whichever files are missing.
 */
final class PointReader implements BackupContent {
    /** For the unsorted changes of all sources together. */
    private static final int MEMORY_BYTES = 16 << 20;

    private final Archive archive;
    private final ArchiveRecord.Point point;
    private final SortedSpool.Disk disk;
    private final List<Replay> replays = new ArrayList<>();
    private final Map<KeySource, List<Replay>> replaysInside = new HashMap<>();
    private final ListMultimap<String, Replay> replaysByKeyspace = ArrayListMultimap.create();
    private final Manifest latest;
    private Manifest manifest;
    private AccessRules users = AccessRules.getDefaultInstance();
    private final ListMultimap<String, SavedKeyspace> laterRecords = ArrayListMultimap.create();
    /** The newest point if it is after this one and cannot be read. */
    private @Nullable Path unreadableEnd;

    private long unsortedBytes;
    private boolean knowsAllLeases = true;

    PointReader(Archive archive, ArchiveRecord.Point point, ArchiveRecord.Point latest, SortedSpool.Disk disk) {
        this.archive = archive;
        this.point = point;
        this.disk = disk;
        point.getPartsList().forEach(part -> replays.add(new Replay(part)));
        replays.forEach(replay -> replaysByKeyspace.put(replay.source.keyspace(), replay));
        this.latest = manifestOf(
                latest, latest.getPartsList().stream().map(Replay::new).toList());
        this.manifest = manifestOf(point, replays);
    }

    /** What is read of a point. */
    enum Scope {
        CLUSTER,
        KEYSPACE,
        /** A keyspace at a revision that may be after that of the point's file, so that the next point counts too. */
        REVISION
    }

    Backup check(int number, Scope scope, Progress progress) {
        boolean isBetweenPoints = scope == Scope.REVISION;
        try {
            if (isBetweenPoints && number < archive.last(Kind.POINT) && hasSameSources(archive.point(number + 1))) {
                readUsers(number + 1, this::addLeases);
                takeRecordsBetween(archive.point(number), archive.point(number + 1));
            } else if (isBetweenPoints) {
                knowsAllLeases = archive.point(number).getPartsList().containsAll(point.getPartsList());
            }
            users = readUsers(number, this::addLeases);
            if (scope == Scope.CLUSTER) {
                addLaterDeletions(number);
            }
            readLaterRecords(number);
            sortChanges(Math.max(point.getLastSegment(), isBetweenPoints ? archive.last(Kind.SEGMENT) : 0), progress);
            progress.begin(
                    "Checking",
                    point.getPartsList().stream()
                            .map(ArchiveRecord.Part::getBase)
                            .distinct()
                            .mapToLong(ArchiveRecord.Base::getDataBytes)
                            .sum());
            manifest = manifestOf(point, Waits.inParallel(replays, replay -> replay.measure(progress)));
            return new Backup(this, users);
        } catch (RuntimeException e) {
            release();
            throw e;
        }
    }

    /** Follows each keyspace through the later points, also into the keyspaces of its name that continue it. */
    private void readLaterRecords(int number) {
        Map<String, ArchiveRecord.Part> keyspaces = point.getPartsList().stream()
                .filter(part -> !part.getSource().getKeyspace().isEmpty())
                .collect(Collectors.toMap(part -> part.getSource().getKeyspace(), part -> part));
        archive.numbers(Kind.POINT).stream()
                .filter(later -> later > number && !keyspaces.isEmpty())
                .mapToObj(later -> noting(later, archive.intactPoint(later)))
                .flatMap(later -> later.stream().flatMap(each -> each.getPartsList().stream()))
                .filter(part -> isContinuedBy(keyspaces.get(part.getSource().getKeyspace()), part))
                .forEach(this::addLaterRecord);
    }

    /** Keeps only changes, and the progress of a mirror is none, so that the memory does not grow with the points. */
    private void addLaterRecord(ArchiveRecord.Part part) {
        SavedKeyspace saved = part.getSaved();
        if (saved.hasMirror()) {
            KeyspaceMirror.Source source = saved.getMirror().getSource();
            saved = saved.toBuilder()
                    .setMirror(KeyspaceMirror.newBuilder().setSource(source))
                    .build();
        }
        List<SavedKeyspace> known = laterRecords.get(part.getSource().getKeyspace());
        if (known.isEmpty() || !known.get(known.size() - 1).equals(saved)) {
            known.add(saved);
        }
    }

    /** Passes on what was read of a later point. The newest one knows all that those before it do. */
    private <T> Optional<T> noting(int number, Optional<T> read) {
        if (read.isEmpty() && number == archive.last(Kind.POINT)) {
            unreadableEnd = archive.file(Kind.POINT, number);
        }
        return read;
    }

    @Override
    public Optional<Path> unreadableEnd() {
        return Optional.ofNullable(unreadableEnd);
    }

    private static boolean isContinuedBy(ArchiveRecord.@Nullable Part part, ArchiveRecord.Part later) {
        return part != null
                && (part.getSource().equals(later.getSource())
                        || (part.getSaved().hasLineage()
                                && Lineages.areRelated(
                                        part.getSaved().getLineage(),
                                        later.getSaved().getLineage())));
    }

    @Override
    public List<SavedKeyspace> laterRecords(String keyspace) {
        return List.copyOf(laterRecords.get(keyspace));
    }

    private boolean hasSameSources(ArchiveRecord.Point later) {
        return later.getHistory() == point.getHistory()
                && later.getPartsList().stream()
                        .map(part -> KeySource.of(part.getSource()))
                        .toList()
                        .containsAll(
                                replays.stream().map(replay -> replay.source).toList());
    }

    private List<Replay> inside(ArchiveRecord.Source source) {
        return replaysInside.computeIfAbsent(
                KeySource.of(source),
                whole -> replaysByKeyspace.get(whole.keyspace()).stream()
                        .filter(replay -> whole.contains(replay.source))
                        .toList());
    }

    private void takeRecordsBetween(ArchiveRecord.Point earlier, ArchiveRecord.Point later) {
        for (ArchiveRecord.Part part : later.getPartsList()) {
            inside(part.getSource()).stream()
                    .filter(replay -> !earlier.getPartsList().contains(replay.part))
                    .forEach(replay -> replay.saved =
                            SavedKeyspaces.between(replay.saved, part.getSaved(), replay.part.getRevision()));
        }
    }

    private void addLaterDeletions(int number) {
        for (int later = archive.last(Kind.POINT); later > number; later--) {
            int newest = later;
            Optional<AccessRules> merged = Archive.unlessLost(() -> LaterDeletions.addTo(
                    users, point, readUsers(newest, (source, leases) -> {}), archive.point(newest)));
            if (noting(newest, merged).isPresent()) {
                users = merged.get();
                return;
            }
        }
    }

    /** @param leases gets those of each keyspace */
    private AccessRules readUsers(int number, BiConsumer<ArchiveRecord.Source, Iterator<Entry>> leases) {
        AccessRules[] first = {AccessRules.getDefaultInstance()};
        List<AccessRules> pieces = new ArrayList<>();
        archive.visit(Kind.POINT, number, (record, entries) -> {
            if (record.hasUsers()) {
                first[0] = record.getUsers();
            } else if (record.hasMoreUsers()) {
                pieces.add(record.getMoreUsers());
            } else if (record.hasLeases()) {
                leases.accept(record.getLeases(), entries);
            }
        });
        return pieces.isEmpty() ? first[0] : KeyspaceRules.withParts(first[0], pieces);
    }

    private void addLeases(ArchiveRecord.Source keyspace, Iterator<Entry> leases) {
        inside(keyspace)
                .forEach(replay -> leases.forEachRemaining(lease -> replay.leases.put(lease.getLease(), lease)));
    }

    private void sortChanges(int last, Progress progress) {
        int first = Archive.firstSegment(point);
        progress.begin(
                "Sorting changes",
                IntStream.rangeClosed(first, last)
                        .mapToLong(number -> archive.bytesOf(Kind.SEGMENT, number))
                        .sum());
        boolean isSameHistory = true;
        for (int number = first;
                number <= last && isSameHistory && !replays.stream().allMatch(Replay::isComplete);
                number++) {
            int segment = number;
            // Release 0.5 names no history in its points, also when it continues the segments of a later release.
            LongPredicate isOwn =
                    id -> id == point.getHistory() || (point.getHistory() == 0 && segment <= point.getLastSegment());
            isSameHistory = archive.visitSegment(segment, isOwn, (record, entries) -> {
                if (!record.hasPiece()) {
                    return;
                }
                ArchiveRecord.Piece piece = record.getPiece();
                List<Replay> continued = inside(piece.getSource()).stream()
                        .filter(replay -> segment >= replay.part.getBase().getFirstSegment()
                                && piece.getAfter() <= replay.reached)
                        .toList();
                entries.forEachRemaining(change -> {
                    continued.forEach(replay -> replay.add(change));
                    progress.add(1, 0);
                });
                continued.forEach(replay -> replay.reached = Math.max(replay.reached, piece.getThrough()));
            });
            progress.add(0, archive.bytesOf(Kind.SEGMENT, segment));
        }
        for (Replay replay : replays) {
            if (!replay.isComplete()) {
                throw new RingKvException(
                        ErrorCode.BACKUP_INCOMPLETE,
                        "The segments up to " + archive.file(Kind.SEGMENT, last)
                                + " have the changes of " + replay.source + " up to revision " + replay.reached
                                + ", and not up to " + replay.part.getRevision());
            }
        }
    }

    private Manifest manifestOf(ArchiveRecord.Point of, List<Replay> parts) {
        List<Manifest.Shard> shards = new ArrayList<>();
        List<Manifest.Keyspace> keyspaces = new ArrayList<>();
        for (Replay each : parts) {
            ArchiveRecord.Part part = each.part;
            if (each.source.isNative()) {
                shards.add(new Manifest.Shard(
                        new ShardId(part.getShard()),
                        each.source.range(),
                        part.getRevision(),
                        each.bytes,
                        each.digest,
                        each.bytes,
                        part.getShardTimeMillis()));
            } else {
                keyspaces.add(new Manifest.Keyspace(
                        keyspaces.size() + 1,
                        each.source.keyspace(),
                        part.getRevision(),
                        part.getLimits(),
                        each.bytes,
                        each.digest,
                        each.bytes,
                        each.saved));
            }
        }
        return new Manifest(
                Manifest.COMPRESSED_FORMAT,
                null,
                archive.cluster(),
                of.getLevel(),
                Instant.ofEpochMilli(of.getTimeMillis()),
                Backup.checksumOf(users),
                shards,
                keyspaces,
                of.getDeletedKeyspacesList(),
                of.getClosedMirrorsList(),
                null);
    }

    @Override
    public Manifest manifest() {
        return manifest;
    }

    @Override
    public Manifest latest() {
        return latest;
    }

    /** A base, and its changes. */
    @Override
    public int length() {
        return 2;
    }

    /** A point lists its shards first, as a manifest does. */
    @Override
    public Iterator<Entry> records(Manifest.File file, DataFile.Readers readers) {
        return (file instanceof Manifest.Keyspace keyspace
                        ? replaysByKeyspace.get(keyspace.name()).get(0)
                        : replays.get(manifest.shards().indexOf(file)))
                .records(readers);
    }

    @Override
    public Iterator<Entry> recordsWithLeased(Manifest.Shard file, DataFile.Readers readers) {
        return replays.get(manifest.shards().indexOf(file)).recordsWithLeased(readers);
    }

    @Override
    public long leasedKeys() {
        return replays.stream().mapToLong(replay -> replay.leasedKeys).sum();
    }

    @Override
    public boolean knowsAllLeases() {
        return knowsAllLeases;
    }

    @Override
    public void release() {
        replays.forEach(replay -> replay.changes.close());
    }

    /** Brings one source from its base to the point. */
    private final class Replay {
        final ArchiveRecord.Part part;
        final KeySource source;
        final SortedSpool changes = new SortedSpool(disk, MEMORY_BYTES);
        final Map<ByteString, Entry> leases = new LinkedHashMap<>();

        /** It has all changes up to this revision. */
        long reached;

        SavedKeyspace saved;
        RecordDigest digest = RecordDigest.EMPTY;
        long bytes;
        long leasedKeys;

        Replay(ArchiveRecord.Part part) {
            this.part = part;
            this.saved = part.getSaved();
            this.source = KeySource.of(part.getSource());
            this.reached = part.getBase().getRevision();
        }

        boolean isComplete() {
            return reached >= part.getRevision();
        }

        void add(Entry change) {
            if (change.getModRevision() <= reached
                    || change.getModRevision() > part.getRevision()
                    || !source.owns(change)) {
                return;
            }
            try {
                changes.add(change.getKey().toByteArray(), change.toByteArray());
                unsortedBytes += SortedSpool.RECORD_BYTES + change.getKey().size() + change.getSerializedSize();
                if (unsortedBytes >= MEMORY_BYTES) {
                    unsortedBytes = 0;
                    for (Replay replay : replays) {
                        replay.changes.spill();
                    }
                }
            } catch (IOException e) {
                throw BackupFiles.unsortable(disk, e);
            }
        }

        Replay measure(Progress progress) {
            try (DataFile.Readers readers = new DataFile.Readers()) {
                recordsWithLeased(readers).forEachRemaining(record -> {
                    if (!isRestored(record)) {
                        leasedKeys++;
                        return;
                    }
                    digest = digest.plus(record);
                    bytes += DataFile.bytesOf(record);
                    progress.add(1, DataFile.bytesOf(record));
                });
            }
            return this;
        }

        /**
         * Native keys with a lease are left out only after the changes were applied, or an older value would return.
         */
        private boolean isRestored(Entry record) {
            return !source.isNative() || record.getLease().isEmpty();
        }

        Iterator<Entry> records(DataFile.Readers readers) {
            return Iterators.filter(recordsWithLeased(readers), this::isRestored);
        }

        Iterator<Entry> recordsWithLeased(DataFile.Readers readers) {
            ArchiveRecord.Base expected =
                    part.getBase().toBuilder().clearDataBytes().build();
            ArchiveFile.Reader base = archive.read(Kind.BASE, expected.getNumber(), readers);
            if (!base.nextRecord().getBase().equals(expected)) {
                Path file = archive.file(Kind.BASE, expected.getNumber());
                throw archive.damage.note(file, BackupFiles.damaged(file, "it is not the base that the point names"));
            }
            Iterator<Entry> keys = Changes.apply(Iterators.filter(base, source::owns), lastChanges());
            if (!source.isNative()) {
                return Iterators.concat(leases.values().iterator(), keys);
            }
            return Iterators.transform(keys, entry -> DataFile.withRemainingTtl(entry, part.getShardTimeMillis()));
        }

        private Iterator<Entry> lastChanges() {
            SortedSpool.Cursor cursor = changes.cursor();
            return new AbstractIterator<>() {
                @Override
                protected @Nullable Entry computeNext() {
                    try {
                        cursor.refresh();
                        for (byte[] key = cursor.key(); key != null; key = cursor.key()) {
                            byte[] change = cursor.take();
                            if (!Arrays.equals(key, cursor.key())) {
                                return Entry.parseFrom(change);
                            }
                        }
                        return endOfData();
                    } catch (IOException e) {
                        throw BackupFiles.unsortable(disk, e);
                    }
                }
            };
        }
    }
}

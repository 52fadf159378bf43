package io.ringkv.support.archive;

import com.google.common.collect.Iterators;
import io.ringkv.client.backup.BackupFiles;
import io.ringkv.client.backup.DataFile;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The directory of an archive: which files it has, and which of them a point needs. Thread-safe. */
public final class Archive {
    private static final String IDENTITY = "ringkv-archive";
    private static final Pattern NUMBERED = Pattern.compile("([0-9]{9})\\.([a-z]+)");

    /** The numbered files. Each kind has a directory. */
    enum Kind {
        BASE,
        SEGMENT,
        POINT;

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** Empty for any other name, such as that of a copy in progress. */
        OptionalInt numberOf(String fileName) {
            Matcher name = NUMBERED.matcher(fileName);
            return name.matches() && name.group(2).equals(word())
                    ? OptionalInt.of(Integer.parseInt(name.group(1)))
                    : OptionalInt.empty();
        }
    }

    /**
     * A point in a listing.
     *
     * @param times null if its own file cannot be read
     * @param problem why it cannot be restored; null if all its files are present, and none is known to be damaged
     */
    public record Listed(
            int number, @Nullable PointTime times, @Nullable RingKvException problem) {
        /** Its label. */
        public @Nullable Instant time() {
            return times == null ? null : times.label();
        }
    }

    final Path directory;
    final DamageRecords damage;
    private final ArchiveRecord.Header identity;

    private Archive(Path directory, ArchiveRecord.Header identity) {
        this.directory = directory;
        this.damage = new DamageRecords(directory);
        this.identity = identity;
    }

    /** Whether the directory has an archive, or a part of one. */
    public static boolean isArchive(Path directory) {
        return Files.isRegularFile(directory.resolve(IDENTITY))
                || Stream.of(Kind.values()).anyMatch(kind -> Files.isDirectory(directoryOf(kind, directory)));
    }

    public static Archive open(Path directory) {
        if (!isArchive(directory)) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence(directory
                            + (Files.exists(directory)
                                    ? " is not an archive, so it has no points in time"
                                    : " does not exist"))
                    .advice("Name a directory that ringkv backup follow has written")
                    .build();
        }
        Path file = directory.resolve(IDENTITY);
        return new Archive(
                directory,
                unlessLost(() -> headerOf(file))
                        .or(() -> identityOfFiles(directory))
                        .orElseGet(() -> headerOf(file)));
    }

    private static ArchiveRecord.Header headerOf(Path file) {
        try (DataFile.Readers readers = new DataFile.Readers()) {
            return new ArchiveFile.Reader(file, readers, failure -> failure).header;
        }
    }

    /** Every file repeats the identity. Empty unless the newest readable files of all kinds agree on it. */
    private static Optional<ArchiveRecord.Header> identityOfFiles(Path directory) {
        Archive unknown = new Archive(directory, ArchiveRecord.Header.getDefaultInstance());
        List<ArchiveRecord.Header> found = Stream.of(Kind.values())
                .flatMap(kind -> newestFirst(unknown.numbers(kind))
                        .mapToObj(number -> unlessLost(() -> headerOf(unknown.file(kind, number))))
                        .flatMap(Optional::stream)
                        .limit(1))
                .map(header -> header.toBuilder().clearFileName().clearHistory().build())
                .distinct()
                .toList();
        return found.size() == 1 ? Optional.of(found.get(0)) : Optional.empty();
    }

    private static IntStream newestFirst(BitSet numbers) {
        return IntStream.iterate(numbers.length() - 1, number -> number >= 0, n -> numbers.previousSetBit(n - 1));
    }

    /** Opens the archive of this cluster, or begins one in an empty directory. */
    static Archive openOrCreate(Path directory, ClusterId cluster, long randomId) throws IOException {
        if (!isArchive(directory)) {
            if (!BackupFiles.visibleNames(directory).isEmpty()) {
                throw unusable(directory + " is neither empty nor an archive");
            }
            ArchiveRecord.Header identity = ArchiveRecord.Header.newBuilder()
                    .setFormat(ArchiveFile.FORMAT)
                    .setCluster(cluster.toString())
                    .setArchive(randomId)
                    .build();
            new Archive(directory, identity).writeIdentity();
        }
        Archive archive = open(directory);
        if (!archive.cluster().equals(cluster)) {
            throw unusable(directory.resolve(IDENTITY) + " belongs to the cluster " + archive.cluster()
                    + ", and this is " + cluster);
        }
        return archive;
    }

    private void writeIdentity() {
        try (ArchiveFile.Writer file = new ArchiveFile.Writer(directory.resolve(IDENTITY), identity)) {
            file.commit();
        }
    }

    /** Writes the file that identifies the archive again if it has been lost. */
    void repairIdentity() {
        if (unlessLost(() -> headerOf(directory.resolve(IDENTITY))).isEmpty()) {
            writeIdentity();
        }
    }

    static RingKvException unusable(String sentence) {
        return RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                .sentence(sentence)
                .advice("Name a new or empty directory")
                .build();
    }

    public ClusterId cluster() {
        return ClusterId.parse(identity.getCluster());
    }

    static Path directoryOf(Kind kind, Path archive) {
        return archive.resolve(kind.word() + "s");
    }

    Path file(Kind kind, int number) {
        return directoryOf(kind, directory).resolve(String.format(Locale.ROOT, "%09d.%s", number, kind.word()));
    }

    /** The numbers of the files that are present. */
    BitSet numbers(Kind kind) {
        BitSet numbers = new BitSet();
        Path parent = directoryOf(kind, directory);
        try {
            BackupFiles.visibleNames(parent).forEach(name -> kind.numberOf(name).ifPresent(numbers::set));
        } catch (NoSuchFileException ignored) {
            // An object store has no empty directories.
        } catch (IOException e) {
            throw BackupFiles.unreadable(parent, e);
        }
        return numbers;
    }

    Map<Kind, BitSet> allFiles() {
        Map<Kind, BitSet> files = new EnumMap<>(Kind.class);
        Stream.of(Kind.values()).forEach(kind -> files.put(kind, numbers(kind)));
        return files;
    }

    /** The highest number; 0 if there is no such file. */
    int last(Kind kind) {
        return Math.max(0, numbers(kind).length() - 1);
    }

    ArchiveFile.Writer write(Kind kind, int number) {
        return new ArchiveFile.Writer(file(kind, number), identity);
    }

    ArchiveFile.Writer writeSegment(int number, long history) {
        return new ArchiveFile.Writer(
                file(Kind.SEGMENT, number),
                identity.toBuilder().setHistory(history).build());
    }

    /** Visits a segment, unless it belongs to another history. Returns whether it did. */
    boolean visitSegment(int number, LongPredicate isHistory, BiConsumer<ArchiveRecord, Iterator<Entry>> visitor) {
        try (DataFile.Readers readers = new DataFile.Readers()) {
            ArchiveFile.Reader reader = read(Kind.SEGMENT, number, readers);
            if (!isHistory.test(reader.header.getHistory())) {
                return false;
            }
            reader.forEachRecord(record -> visitor.accept(record, reader));
            return true;
        }
    }

    /** All reads of numbered files begin here, so all damage that they meet is recorded. */
    ArchiveFile.Reader read(Kind kind, int number, DataFile.Readers readers) {
        Path file = file(kind, number);
        try {
            ArchiveFile.Reader reader = new ArchiveFile.Reader(file, readers, failure -> damage.note(file, failure));
            if (reader.header.getArchive() != identity.getArchive()
                    || !reader.header.getCluster().equals(identity.getCluster())) {
                throw new RingKvException(
                        ErrorCode.BACKUP_DAMAGED,
                        file + " belongs to another archive than " + directory.resolve(IDENTITY));
            }
            return reader;
        } catch (RingKvException e) {
            throw damage.note(file, e);
        }
    }

    /** Reads a whole file. The visitor gets each description with the entries that follow it. */
    void visit(Kind kind, int number, BiConsumer<ArchiveRecord, Iterator<Entry>> visitor) {
        try (DataFile.Readers readers = new DataFile.Readers()) {
            ArchiveFile.Reader reader = read(kind, number, readers);
            reader.forEachRecord(record -> visitor.accept(record, reader));
        }
        damage.clear(file(kind, number));
    }

    ArchiveRecord.Point point(int number) {
        try (DataFile.Readers readers = new DataFile.Readers()) {
            ArchiveRecord.Point point =
                    read(Kind.POINT, number, readers).nextRecord().getPoint();
            Manifest.checkKnown(file(Kind.POINT, number), "feature level", point.getLevel(), FeatureLevel.HIGHEST);
            return point;
        }
    }

    /** Empty if the file is missing or damaged. */
    Optional<ArchiveRecord.Point> intactPoint(int number) {
        return unlessLost(() -> point(number));
    }

    Optional<ArchiveRecord.Point> newestIntactPoint() {
        return newestFirst(numbers(Kind.POINT))
                .mapToObj(this::intactPoint)
                .flatMap(Optional::stream)
                .findFirst();
    }

    /** Empty if a file that it reads is missing or damaged. */
    static <T> Optional<T> unlessLost(Supplier<T> reading) {
        try {
            return Optional.of(reading.get());
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.BACKUP_INCOMPLETE && !DamageRecords.isDamage(e)) {
                throw e;
            }
            return Optional.empty();
        }
    }

    static int firstSegment(ArchiveRecord.Point point) {
        return point.getPartsList().stream()
                .mapToInt(part -> part.getBase().getFirstSegment())
                .min()
                .orElse(1);
    }

    static BitSet bases(ArchiveRecord.Point point) {
        BitSet bases = new BitSet();
        point.getPartsList().forEach(part -> bases.set(part.getBase().getNumber()));
        return bases;
    }

    /** The files that the point with this number needs. */
    static Map<Kind, BitSet> filesOf(int number, ArchiveRecord.Point point) {
        BitSet own = new BitSet();
        own.set(number);
        BitSet segments = new BitSet();
        segments.set(firstSegment(point), Math.max(firstSegment(point), point.getLastSegment() + 1));
        return new EnumMap<>(Map.of(Kind.POINT, own, Kind.SEGMENT, segments, Kind.BASE, bases(point)));
    }

    /** The points, oldest first. The first of each run of missing ones is listed too. Reads no base or segment. */
    public List<Listed> list() {
        // In this order, because a running follow writes a point after its files, and deletes it before them.
        BitSet points = numbers(Kind.POINT);
        Inventory inventory = inventory();
        List<Listed> listed = new ArrayList<>();
        points.stream()
                .flatMap(number -> IntStream.of(number, number + 1))
                .distinct()
                .filter(number -> number < points.length())
                .forEach(number -> {
                    try {
                        ArchiveRecord.Point point = point(number);
                        listed.add(new Listed(number, PointTime.of(point), inventory.problemOf(number, point)));
                    } catch (RingKvException e) {
                        if (!points.get(number) || e.code() != ErrorCode.BACKUP_INCOMPLETE) {
                            listed.add(new Listed(number, null, e));
                        }
                    }
                });
        return listed;
    }

    /** Reads every file, also after a damaged one, and fails unless all are intact and every point has its files. */
    public void check(Progress progress) {
        List<RingKvException> damaged = new ArrayList<>();
        allFiles().forEach((kind, numbers) -> {
            progress.begin(
                    "Checking " + kind.word() + "s",
                    numbers.stream().mapToLong(number -> bytesOf(kind, number)).sum());
            Waits.inParallel(numbers.stream().boxed().toList(), number -> damageOf(kind, number, progress))
                    .forEach(found -> found.ifPresent(damaged::add));
        });
        if (!damaged.isEmpty()) {
            RingKvException first = damaged.get(0);
            String others =
                    " Damaged files: " + damaged.size() + "; ringkv backup list shows the points that need them.";
            throw damaged.size() == 1
                    ? first
                    : RingKvException.fromWire(first.number(), first.getMessage() + others, 0);
        }
        for (Listed point : list()) {
            if (point.problem != null) {
                throw point.problem;
            }
        }
        var unused = headerOf(directory.resolve(IDENTITY));
    }

    private Optional<RingKvException> damageOf(Kind kind, int number, Progress progress) {
        try {
            visit(kind, number, (record, entries) -> progress.add(Iterators.size(entries), 0));
        } catch (RingKvException e) {
            if (DamageRecords.isDamage(e)) {
                return Optional.of(e);
            }
            // A running follow may have pruned it.
            if (e.code() != ErrorCode.BACKUP_INCOMPLETE) {
                throw e;
            }
        }
        progress.add(0, bytesOf(kind, number));
        return Optional.empty();
    }

    long bytesOf(Kind kind, int number) {
        return file(kind, number).toFile().length();
    }

    Inventory inventory() {
        return new Inventory();
    }

    /** Which files were usable at one time: present, and not recorded as damaged. It reads none of them. */
    final class Inventory {
        private final Set<String> damaged;
        private final Map<Kind, BitSet> usable = new EnumMap<>(Kind.class);

        private Inventory() {
            this.damaged = damage.names();
            for (Kind kind : List.of(Kind.BASE, Kind.SEGMENT)) {
                BitSet numbers = numbers(kind);
                damaged.forEach(name -> kind.numberOf(name).ifPresent(numbers::clear));
                usable.put(kind, numbers);
            }
        }

        /** Why the point with this number cannot be restored; null if nothing is known against it. */
        @Nullable
        RingKvException problemOf(int number, ArchiveRecord.Point point) {
            return isDamaged(Kind.POINT, number) ? problem(Kind.POINT, number) : problemOfParts(point);
        }

        /** The same, without regard to the point's own file. */
        @Nullable
        RingKvException problemOfParts(ArchiveRecord.Point point) {
            BitSet lacking = bases(point);
            lacking.andNot(usable(Kind.BASE));
            if (!lacking.isEmpty()) {
                return problem(Kind.BASE, lacking.nextSetBit(0));
            }
            int segment = usable(Kind.SEGMENT).nextClearBit(firstSegment(point));
            return segment <= point.getLastSegment() ? problem(Kind.SEGMENT, segment) : null;
        }

        /** Whether a base and its changes up to this segment are usable. */
        boolean has(ArchiveRecord.Base base, int lastSegment) {
            return usable(Kind.BASE).get(base.getNumber())
                    && usable(Kind.SEGMENT).nextClearBit(base.getFirstSegment()) > lastSegment;
        }

        private BitSet usable(Kind kind) {
            return Objects.requireNonNull(usable.get(kind));
        }

        private boolean isDamaged(Kind kind, int number) {
            return damaged.contains(file(kind, number).getFileName().toString());
        }

        private RingKvException problem(Kind kind, int number) {
            return isDamaged(kind, number)
                    ? BackupFiles.damaged(file(kind, number), "an earlier read has failed")
                    : BackupFiles.missing(file(kind, number));
        }
    }
}

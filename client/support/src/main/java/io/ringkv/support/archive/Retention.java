package io.ringkv.support.archive;

import io.ringkv.client.backup.KeySource;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.support.archive.Archive.Inventory;
import io.ringkv.support.archive.Archive.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Deletes the points that are older than {@code --keep}, and the files that only they need. One thread at a time may
 * prune.
 *
 * <p>Invariant: it deletes only what precedes an intact point that is older than {@code --keep} by the shard times and
 * by one wall clock. Shard time never jumps, so no clock can expire a point by itself.
 */
public final class Retention {
    private final Archive archive;

    public Retention(Archive archive) {
        this.archive = archive;
    }

    private static boolean isOldByShardTime(ArchiveRecord.Point point, ArchiveRecord.Point newest) {
        Map<TokenRange, Long> then = shardTimes(point);
        return shardTimes(newest).entrySet().stream()
                .allMatch(now -> then.entrySet().stream()
                        .filter(earlier -> earlier.getKey().intersects(now.getKey()))
                        .allMatch(earlier -> now.getValue() - earlier.getValue() >= newest.getKeepMillis()));
    }

    private static Map<TokenRange, Long> shardTimes(ArchiveRecord.Point point) {
        return point.getPartsList().stream()
                .filter(part -> part.getSource().getKeyspace().isEmpty())
                .collect(Collectors.toMap(
                        part -> KeySource.of(part.getSource()).range(), ArchiveRecord.Part::getShardTimeMillis));
    }

    static boolean isOld(ArchiveRecord.Point point, ArchiveRecord.Point newest) {
        PointTime then = PointTime.of(point);
        PointTime now = PointTime.of(newest);
        long keepMillis = newest.getKeepMillis();
        return keepMillis > 0
                && isOldByShardTime(point, newest)
                && (!then.label().plusMillis(keepMillis).isAfter(now.label())
                        || !then.byCluster().plusMillis(keepMillis).isAfter(now.byCluster()));
    }

    /** Keeps the last old point that can be restored, and all later ones. */
    void prune(ArchiveRecord.Point newest) throws IOException {
        ArchiveRecord.Point oldest = null;
        ArchiveRecord.Point kept = null;
        int keptNumber = 0;
        Inventory inventory = archive.inventory();
        for (int number : archive.numbers(Kind.POINT).stream().toArray()) {
            ArchiveRecord.Point point = archive.intactPoint(number).orElse(null);
            if (point != null && !isOldByShardTime(point, newest)) {
                break;
            }
            oldest = oldest == null ? point : oldest;
            if (point != null && isOld(point, newest) && inventory.problemOf(number, point) == null) {
                kept = point;
                keptNumber = number;
            }
        }
        if (oldest == null || kept == null) {
            return;
        }
        // The earlier points may be the last good ones if a file is damaged that they do not need.
        Map<Kind, BitSet> unchecked = Archive.filesOf(keptNumber, kept);
        Archive.filesOf(0, oldest)
                .forEach(
                        (kind, numbers) -> unchecked.getOrDefault(kind, numbers).andNot(numbers));
        if (isIntact(unchecked)) {
            delete(keptNumber, kept);
        }
    }

    /**
     * Deletes what an earlier writer has left and no point needs: its unfinished files, and the bases that it had not
     * yet used. They are copied again, and would fill the disk if that failed again and again. Returns whether it has
     * deleted a numbered file.
     *
     * @param lastPoint the highest number that a point has had
     */
    boolean deleteUnused(int lastPoint) throws IOException {
        for (Kind kind : Kind.values()) {
            Files.deleteIfExists(Archive.directoryOf(kind, archive.directory).resolve(ArchiveFile.UNFINISHED));
        }
        BitSet points = archive.numbers(Kind.POINT);
        BitSet bases = archive.numbers(Kind.BASE);
        int first = points.isEmpty() ? 1 : points.nextSetBit(0);
        for (int number = lastPoint; number >= first && !bases.isEmpty(); number--) {
            // A lost point may return from a copy of the archive, and need any of them.
            bases.clear(
                    0,
                    archive.intactPoint(number)
                            .map(point -> Archive.bases(point).length())
                            .orElse(bases.length()));
        }
        BitSet segments = lastPoint == 0 ? archive.numbers(Kind.SEGMENT) : new BitSet();
        delete(Kind.BASE, bases);
        delete(Kind.SEGMENT, segments);
        return !bases.isEmpty() || !segments.isEmpty();
    }

    private List<Path> paths(Map<Kind, BitSet> files) {
        return files.entrySet().stream()
                .flatMap(each -> each.getValue().stream().mapToObj(number -> archive.file(each.getKey(), number)))
                .toList();
    }

    private boolean isIntact(Map<Kind, BitSet> files) {
        return Archive.unlessLost(() -> {
                    files.forEach((kind, numbers) ->
                            numbers.stream().forEach(number -> archive.visit(kind, number, (record, entries) -> {})));
                    return true;
                })
                .isPresent();
    }

    /** A later point needs no earlier segment, and only bases that this one has or that were written after them. */
    private BitSet obsolete(Kind kind, int keptNumber, ArchiveRecord.Point kept) {
        BitSet numbers = new BitSet();
        switch (kind) {
            case POINT -> numbers.set(0, keptNumber);
            // The last segment stays, because it numbers the next one.
            case SEGMENT -> numbers.set(0, Math.min(Archive.firstSegment(kept), archive.last(Kind.SEGMENT)));
            case BASE -> {
                BitSet needed = Archive.bases(kept);
                numbers.set(0, needed.length());
                numbers.andNot(needed);
            }
        }
        return numbers;
    }

    private void delete(int keptNumber, ArchiveRecord.Point kept) throws IOException {
        for (Kind kind : List.of(Kind.POINT, Kind.SEGMENT, Kind.BASE)) {
            BitSet unused = obsolete(kind, keptNumber, kept);
            unused.and(archive.numbers(kind));
            delete(kind, unused);
        }
    }

    private void delete(Kind kind, BitSet numbers) throws IOException {
        for (int number : numbers.stream().toArray()) {
            Files.deleteIfExists(archive.file(kind, number));
            archive.damage.clear(archive.file(kind, number));
        }
        if (!numbers.isEmpty()) {
            DurableFiles.forceDirectory(Archive.directoryOf(kind, archive.directory));
        }
    }

    /**
     * Selects the files of a copy that retention has deleted here. A file that is merely missing here is not among
     * them. There are none while the copy lacks a file of the oldest point here.
     *
     * @param copy the names of all its files, such as {@code points/000000001.point}
     */
    @SuppressWarnings("MixedMutabilityReturnType")
    public List<String> expired(List<String> copy) {
        BitSet points = archive.numbers(Kind.POINT);
        int number = points.nextSetBit(0);
        ArchiveRecord.Point oldest =
                number < 0 ? null : archive.intactPoint(number).orElse(null);
        ArchiveRecord.Point newest = archive.newestIntactPoint().orElse(null);
        if (oldest == null
                || newest == null
                || !isOld(oldest, newest)
                || archive.inventory().problemOf(number, oldest) != null) {
            return List.of();
        }
        List<String> needed = paths(Archive.filesOf(number, oldest)).stream()
                .map(file -> archive.directory.relativize(file).toString())
                .toList();
        if (!new HashSet<>(copy).containsAll(needed)) {
            return List.of();
        }
        List<String> expired = new ArrayList<>();
        for (Kind kind : List.of(Kind.POINT, Kind.SEGMENT, Kind.BASE)) {
            BitSet deleted = obsolete(kind, number, oldest);
            deleted.andNot(archive.numbers(kind));
            String directory = kind.word() + "s/";
            copy.stream()
                    .filter(name -> name.startsWith(directory)
                            && kind.numberOf(name.substring(directory.length())).stream()
                                    .anyMatch(deleted::get))
                    .forEach(expired::add);
        }
        return expired;
    }
}

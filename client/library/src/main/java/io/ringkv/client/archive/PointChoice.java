package io.ringkv.client.archive;

import com.google.common.collect.Lists;
import io.ringkv.client.archive.Archive.Kind;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Progress;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.rpc.ArchiveRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says which state of an archive to restore.
 *
 * @param at takes the last point that is not after this time; null for the newest
 * @param keyspace the only one to read; empty for the whole cluster
 * @param revision of that keyspace, in place of the time; 0 for none
 */
public record PointChoice(@Nullable Instant at, String keyspace, long revision) {

    /** An archive that ends longer before the wanted time has lost its last points, or was no longer written. */
    private static final Duration END_GAP_MAX = Duration.ofMinutes(10);

    /** Parses a time of RFC 3339. It must have a zone, because machines differ in theirs. */
    public static Instant parseTime(String text) {
        try {
            return OffsetDateTime.parse(text.strip().replace(' ', 'T')).toInstant();
        } catch (DateTimeParseException e) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("--at is \"" + text + "\", which is not a time with a zone")
                    .advice("Write it as 2026-03-01T14:30:00Z or 2026-03-01T15:30+01:00")
                    .build();
        }
    }

    /** Checks a plain backup, or all files that this state of an archive needs. Release the result after use. */
    public Backup check(Path directory, SortedSpool.Disk disk, Progress progress) {
        if (at == null && revision == 0 && !Archive.isArchive(directory)) {
            return Backup.check(directory, progress);
        }
        Archive archive = Archive.open(directory);
        List<Archive.Listed> points = archive.list();
        if (points.isEmpty()) {
            throw RingKvException.builder(ErrorCode.BACKUP_INCOMPLETE)
                    .sentence(directory + " has no point yet")
                    .advice("Let ringkv backup follow finish its first copy, or copy the whole archive again")
                    .build();
        }
        int number = revision == 0 ? byTime(points) : byRevision(archive, points);
        try {
            ArchiveRecord.Point point = narrow(archive, archive.point(number));
            ArchiveRecord.Point latest = Lists.reverse(points).stream()
                    .filter(each -> each.time() != null)
                    .findFirst()
                    .map(each -> archive.point(each.number()))
                    .orElse(point);
            return new PointReader(archive, point, latest, disk).check(number, revision != 0, progress);
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.BACKUP_INCOMPLETE) {
                throw e;
            }
            throw RingKvException.fromWire(e.number(), e.getMessage() + " " + neighbours(points, number) + ".", 0);
        }
    }

    /** Numbers order the points, and times only label them. A point whose time is unknown is chosen if it may be the one, and is then refused. */
    private int byTime(List<Archive.Listed> points) {
        Instant end = points.get(points.size() - 1).time();
        if (at != null && end != null && at.isAfter(end.plus(END_GAP_MAX))) {
            throw RingKvException.builder(ErrorCode.BACKUP_INCOMPLETE)
                    .sentence("The archive ends at " + end + ", long before " + at)
                    .advice("If it is a copy, repeat the copy. To restore its last point, use --at " + end)
                    .build();
        }
        int unknown = 0;
        for (Archive.Listed point : Lists.reverse(points)) {
            Instant time = point.time();
            if (at == null || at.equals(time)) {
                return point.number();
            }
            if (time != null && time.isBefore(at)) {
                return unknown == 0 ? point.number() : unknown;
            }
            unknown = time == null ? point.number() : 0;
        }
        if (unknown != 0) {
            return unknown;
        }
        throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                .sentence("The archive has no point at or before " + at)
                .advice(neighbours(points, 0))
                .build();
    }

    private int byRevision(Archive archive, List<Archive.Listed> points) {
        return Lists.reverse(points).stream()
                .map(Archive.Listed::number)
                .filter(number -> archive.intactPoint(number)
                        .flatMap(this::partOf)
                        .filter(part -> part.getRevision() <= revision)
                        .isPresent())
                .findFirst()
                .orElseThrow(() -> new RingKvException(
                        ErrorCode.INVALID_ARGUMENT,
                        "No point of the archive has the keyspace " + keyspace + " at or before revision " + revision));
    }

    private Optional<ArchiveRecord.Part> partOf(ArchiveRecord.Point point) {
        return point.getPartsList().stream()
                .filter(part -> part.getSource().getKeyspace().equals(keyspace))
                .findFirst();
    }

    private ArchiveRecord.Point narrow(Archive archive, ArchiveRecord.Point point) {
        if (keyspace.isEmpty()) {
            return point;
        }
        ArchiveRecord.Part part = partOf(point)
                .orElseThrow(() -> RingKvException.builder(ErrorCode.KEYSPACE_NOT_FOUND)
                        .sentence("The point of " + Instant.ofEpochMilli(point.getTimeMillis()) + " has no keyspace "
                                + keyspace)
                        .advice("Choose another time with --at, or another name with --source")
                        .build());
        return point.toBuilder()
                .clearParts()
                .addParts(part.toBuilder().setRevision(Math.max(revision, part.getRevision())))
                .setLastSegment(Math.max(point.getLastSegment(), revision == 0 ? 0 : archive.last(Kind.SEGMENT)))
                .build();
    }

    private static String neighbours(List<Archive.Listed> points, int number) {
        List<Archive.Listed> complete =
                points.stream().filter(point -> point.problem() == null).toList();
        String times = Stream.concat(
                        Lists.reverse(complete).stream()
                                .filter(point -> point.number() < number)
                                .limit(1),
                        complete.stream()
                                .filter(point -> point.number() > number)
                                .limit(1))
                .map(point -> String.valueOf(point.time()))
                .collect(Collectors.joining(" and "));
        return times.isEmpty() ? "No other point has all its files" : "Nearest complete points, for --at: " + times;
    }
}

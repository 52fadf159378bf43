package io.ringkv.support.archive;

import com.google.common.collect.Lists;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.KeySource;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.RecordDigest;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.text.DurationText;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.support.archive.Archive.Kind;
import io.ringkv.support.archive.PointReader.Scope;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says which state of an archive to restore.
 *
 * @param at takes the last point that is not after this time; null for the newest. With a revision, it only selects the
 *     history
 * @param keyspace the only one to read; empty for the whole cluster
 * @param revision of that keyspace, in place of the time; 0 for none
 */
public record PointChoice(@Nullable Instant at, String keyspace, long revision) {
    private static final String AGO = "ago";

    /**
     * Parses a time of RFC 3339, which must have a zone because machines differ in theirs, or one such as {@code 10m
     * ago}.
     */
    public static Instant parseTime(String text, InstantSource clock) {
        String time = text.strip();
        try {
            return time.endsWith(AGO)
                    ? clock.instant().minus(DurationText.parse(time.substring(0, time.length() - AGO.length())))
                    : OffsetDateTime.parse(time.replace(' ', 'T')).toInstant();
        } catch (DateTimeParseException | IllegalArgumentException e) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("--at is \"" + text + "\", which is not a time with a zone, or a duration and \"ago\"")
                    .advice("Write it as 2026-03-01T14:30:00Z, 2026-03-01T15:30+01:00 or '10m ago'")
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
        IntFunction<Backup> reader = number -> read(archive, points, number, disk, progress);
        if (revision != 0) {
            return theSame(byRevision(archive, points), reader);
        }
        List<Archive.Listed> usable = new ArrayList<>(points);
        int number = byTime(usable);
        // A point lacks a keyspace at the very moment of its deletion, and a mirror while it is closed. An earlier one
        // has it.
        while (usable.size() > 1 && lacksDeletedKeyspace(archive, number)) {
            int lacking = number;
            usable.removeIf(point -> point.number() == lacking);
            number = byTime(usable);
        }
        return reader.apply(number);
    }

    private boolean lacksDeletedKeyspace(Archive archive, int number) {
        return archive.intactPoint(number)
                .filter(point -> point.getDeletedKeyspacesList().contains(keyspace))
                .isPresent();
    }

    private Backup read(
            Archive archive, List<Archive.Listed> points, int number, SortedSpool.Disk disk, Progress progress) {
        try {
            ArchiveRecord.Point point = narrow(archive.point(number));
            ArchiveRecord.Point latest = archive.newestIntactPoint().orElse(point);
            Scope scope = keyspace.isEmpty() ? Scope.CLUSTER : revision == 0 ? Scope.KEYSPACE : Scope.REVISION;
            return new PointReader(archive, point, latest, disk).check(number, scope, progress);
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.BACKUP_INCOMPLETE) {
                throw e;
            }
            throw RingKvException.fromWire(e.number(), e.getMessage() + " " + neighbours(points, number) + ".", 0);
        }
    }

    /**
     * The point with exactly this label, or else the last that is shortly before the time by both of its clocks. A
     * point whose time is unknown is chosen if it may be the one, and is then refused. Pure.
     */
    int byTime(List<Archive.Listed> points) {
        Instant wanted = at;
        if (wanted == null) {
            return points.get(points.size() - 1).number();
        }
        int exact = lastIndex(points, time -> time.label().equals(wanted));
        if (exact >= 0) {
            return points.get(exact).number();
        }
        int near = lastIndex(points, time -> time.isShortlyBefore(wanted));
        int before = near >= 0 ? near : lastIndex(points, time -> time.label().isBefore(wanted));
        if (before + 1 < points.size() && points.get(before + 1).times() == null) {
            return points.get(before + 1).number();
        } else if (near >= 0) {
            return points.get(near).number();
        }
        throw refusal(points, before, wanted);
    }

    private static int lastIndex(List<Archive.Listed> points, Predicate<PointTime> condition) {
        int index = points.size() - 1;
        while (index >= 0
                && Optional.ofNullable(points.get(index).times())
                        .filter(condition)
                        .isEmpty()) {
            index--;
        }
        return index;
    }

    /** @param before the index of the last point with an earlier label; -1 if there is none */
    private static RingKvException refusal(List<Archive.Listed> points, int before, Instant wanted) {
        int disputed = lastIndex(points, time -> time.isDisputedAt(wanted));
        if (disputed >= 0) {
            PointTime time = Objects.requireNonNull(points.get(disputed).times());
            return RingKvException.builder(ErrorCode.BACKUP_INCOMPLETE)
                    .sentence("No point is shortly before " + wanted + " by both of its clocks")
                    .reason("The point of " + time.label() + " was taken at " + time.byCluster()
                            + " by the cluster's clock")
                    .advice("To restore that point, use --at " + time.label())
                    .build();
        } else if (before < 0) {
            return RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("The archive has no point at or before " + wanted)
                    .advice(neighbours(points, 0))
                    .build();
        }
        Instant end = points.get(before).time();
        return before + 1 == points.size()
                ? RingKvException.builder(ErrorCode.BACKUP_INCOMPLETE)
                        .sentence("The archive ends at " + end + ", long before " + wanted)
                        .advice("If it is a copy, repeat the copy. To restore its last point, use --at " + end)
                        .build()
                : RingKvException.builder(ErrorCode.BACKUP_INCOMPLETE)
                        .sentence("The archive has no point between " + end + " and "
                                + points.get(before + 1).time() + ", so none is shortly before " + wanted)
                        .advice("To restore one of these two points, give its time to --at")
                        .build();
    }

    /**
     * A sequence of revisions. They repeat after a return to a cold copy, and when a mirror has copied another source.
     */
    private record Sequence(long history, long keyspaceId) {}

    /** @param lastSegment no later one has a change that continues the point and is not after the next point */
    private record Candidate(int number, Sequence sequence, int lastSegment) {}

    /** For each sequence that has the revision, the last point at or before it, newest first. */
    private List<Integer> byRevision(Archive archive, List<Archive.Listed> points) {
        ArchiveRecord.Point chosen = at == null ? null : archive.point(byTime(points));
        Map<Sequence, Candidate> candidates = new LinkedHashMap<>();
        Set<Sequence> passing = new HashSet<>();
        int lastSegment = Integer.MAX_VALUE;
        for (Archive.Listed listed : Lists.reverse(points)) {
            ArchiveRecord.Point point = archive.intactPoint(listed.number()).orElse(null);
            ArchiveRecord.Part part = point == null ? null : partOf(point).orElse(null);
            if (point != null && part != null && (chosen == null || point.getHistory() == chosen.getHistory())) {
                Sequence sequence = new Sequence(point.getHistory(), idOf(part));
                if (part.getRevision() <= revision) {
                    candidates.putIfAbsent(sequence, new Candidate(listed.number(), sequence, lastSegment));
                }
                if (part.getRevision() >= revision) {
                    passing.add(sequence);
                }
            }
            lastSegment = point == null ? lastSegment : point.getLastSegment();
        }
        if (candidates.isEmpty()) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "No point of the archive has the keyspace " + keyspace + " at or before revision " + revision);
        }
        List<Candidate> reaching = candidates.values().stream()
                .filter(each ->
                        candidates.size() == 1 || passing.contains(each.sequence) || reachesRevision(archive, each))
                .toList();
        long idAtTime = Optional.ofNullable(chosen)
                .flatMap(this::partOf)
                .map(PointChoice::idOf)
                .orElse(0L);
        boolean timeDecides = reaching.stream().anyMatch(each -> each.sequence.keyspaceId == idAtTime);
        return reaching.isEmpty()
                ? List.of(candidates.values().iterator().next().number)
                : reaching.stream()
                        .filter(each -> !timeDecides || each.sequence.keyspaceId == idAtTime)
                        .map(Candidate::number)
                        .toList();
    }

    private static long idOf(ArchiveRecord.Part part) {
        return KeySource.of(part.getSource()).id();
    }

    /** Whether the changes that follow the last point of a sequence reach the revision. */
    private boolean reachesRevision(Archive archive, Candidate candidate) {
        ArchiveRecord.Point point = archive.point(candidate.number);
        ArchiveRecord.Source source = partOf(point).orElseThrow().getSource();
        boolean[] reaches = {false};
        BitSet segments = archive.numbers(Kind.SEGMENT);
        for (int number = point.getLastSegment() + 1;
                !reaches[0] && number <= candidate.lastSegment && segments.get(number);
                number++) {
            if (!archive.visitSegment(number, id -> id == point.getHistory(), (record, entries) -> {
                ArchiveRecord.Piece piece = record.getPiece();
                reaches[0] |= piece.getSource().equals(source) && piece.getThrough() >= revision;
            })) {
                break;
            }
        }
        return reaches[0];
    }

    /** Reads the first of these points, and fails if another has other keys. */
    private Backup theSame(List<Integer> numbers, IntFunction<Backup> reader) {
        Backup first = reader.apply(numbers.get(0));
        try {
            for (int number : numbers.subList(1, numbers.size())) {
                Backup other = reader.apply(number);
                try {
                    if (!keysOf(other).equals(keysOf(first))) {
                        throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                                .sentence("The keyspace " + keyspace + " had the revision " + revision
                                        + " twice, with different keys")
                                .reason(
                                        "The cluster went back to an earlier state, or a mirror has copied another source")
                                .advice("Add --at " + other.manifest().created() + " for the earlier history, or --at "
                                        + first.manifest().created() + " for the later one")
                                .build();
                    }
                } finally {
                    other.release();
                }
            }
            return first;
        } catch (RuntimeException e) {
            first.release();
            throw e;
        }
    }

    private static RecordDigest keysOf(Backup backup) {
        RecordDigest[] digest = {RecordDigest.EMPTY};
        backup.read(
                backup.manifest().keyspaces(),
                entry -> digest[0] = entry.getKey().isEmpty() ? digest[0] : digest[0].plus(entry));
        return digest[0];
    }

    private Optional<ArchiveRecord.Part> partOf(ArchiveRecord.Point point) {
        return point.getPartsList().stream()
                .filter(part -> part.getSource().getKeyspace().equals(keyspace))
                .findFirst();
    }

    private ArchiveRecord.Point narrow(ArchiveRecord.Point point) {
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
                .clearDeletedKeyspaces()
                .clearClosedMirrors()
                .addParts(part.toBuilder().setRevision(Math.max(revision, part.getRevision())))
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

package io.ringkv.testing.recovery;

import com.google.gson.JsonObject;
import io.ringkv.common.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes backups and the points of one archive, and knows the state of each. Between two points, {@code follow} is
 * stopped.
 */
final class Backups {
    private static final Duration GAP_MAX = Duration.ofMinutes(10);
    private static final Duration SHORT_KEEP = Duration.ofMinutes(11);
    private static final Duration MAX_AGE = Duration.ofMinutes(11);
    private static final List<Integer> MINUTES_AFTER_POINT = List.of(0, 0, 5, 11, 1_505);

    /**
     * @param label the time that the archive gives the point, which a wrong clock may have falsified
     * @param isDisputed whether the host's clock or the cluster's was wrong. No command can tell which, so it may
     *     refuse to go by the point's time
     */
    private record Point(Instant time, Instant label, boolean isDisputed, Model state) {
        boolean isMislabelled() {
            return Duration.between(time, label).abs().compareTo(Duration.ofMinutes(1)) > 0;
        }
    }

    /**
     * What a restore is asked to read.
     *
     * @param state null if the restore must be refused
     */
    record Source(
            Path directory, @Nullable Instant at, @Nullable Model state) {
        List<String> withAt(String... words) {
            return Stream.concat(Stream.of(words), at == null ? Stream.of() : Stream.of("--at", at.toString()))
                    .toList();
        }
    }

    private final Run run;
    private final Path archive;
    private Duration keep;
    private final TreeMap<Integer, Point> points = new TreeMap<>();
    private final List<Source> singles = new ArrayList<>();

    Backups(Run run) {
        this.run = run;
        this.archive = run.directory.resolve("archive");
        this.keep = run.chance(30) ? SHORT_KEEP : Duration.ofDays(7).plusMinutes(5);
    }

    boolean hasPoints() {
        return !points.isEmpty();
    }

    void create() {
        Path directory = run.directory.resolve("backup-" + singles.size());
        run.requireSuccess(run.command("backup", "create", directory.toString()));
        run.requireEqual(
                run.model.contents.withoutLeasedKeys(), Contents.of(directory), Guarantee.POINT_IS_A_REAL_STATE);
        singles.add(new Source(directory, null, run.model.copy()));
    }

    void follow(boolean isClockWrong) {
        run.requireSuccess(followOnce());
        noteNewPoint(isClockWrong);
    }

    private Outcome followOnce() {
        return run.command("backup", "follow", archive.toString(), "--once", "--keep", keep.toMinutes() + "m");
    }

    /** Damages the newest file of a kind, adds a point, and puts the file back from a copy. */
    void followAfterDamage() throws IOException {
        Path file;
        try (Stream<Path> files = Files.walk(archive)) {
            String ending = run.any(List.of(".base", ".base", ".segment", ".point"));
            file = files.filter(each -> each.toString().endsWith(ending))
                    .max(Comparator.naturalOrder())
                    .orElse(null);
        }
        if (file == null) {
            return;
        }
        byte[] intact = Files.readAllBytes(file);
        byte[] damaged = intact.clone();
        damaged[run.random.nextInt(damaged.length)] ^= 1;
        run.step("a bit flips in " + file);
        Files.write(file, damaged);
        Outcome verified = run.command("backup", "verify", archive.toString(), "--files-only");
        run.require(
                verified.exitCode() != 0 && verified.toString().contains(file.toString()),
                Guarantee.DAMAGE_IS_LEFT_BEHIND,
                "verify has not named " + file);
        run.requireSuccess(followOnce());
        run.requireEqual(run.model.contents.withoutLeasedKeys(), Contents.of(archive), Guarantee.DAMAGE_IS_LEFT_BEHIND);
        if (Files.exists(file)) {
            Files.write(file, intact);
        }
        run.requireSuccess(run.command("backup", "verify", archive.toString(), "--files-only"));
        noteNewPoint(false);
    }

    /** A directory in the place of the next point's file stands for a full disk. The operator lowers --keep. */
    void followOnFullDisk() throws IOException {
        run.step("no point can be written");
        Path obstacle = archive.resolve("points/.unfinished");
        Files.createDirectories(obstacle.resolve("full"));
        keep = SHORT_KEEP;
        Outcome outcome = followOnce();
        DurableFiles.deleteTree(obstacle);
        run.require(outcome.toString().contains("DISK_FAILED"), Guarantee.FULL_ARCHIVE_IS_PRUNED, outcome.toString());
        Set<Integer> left = listRestorable(run.site.now()).keySet();
        Model newest = points.lastEntry().getValue().state;
        // Points of a wrong clock or of a lost history may stay longer.
        if (!run.hasReturnedToCopy && points.values().stream().noneMatch(Point::isDisputed)) {
            for (int number : left) {
                Map.Entry<Integer, Point> next = points.higherEntry(number);
                run.check(
                        next == null || newest.shardMinute - next.getValue().state.shardMinute < keep.toMinutes(),
                        Guarantee.FULL_ARCHIVE_IS_PRUNED,
                        "point " + number + " is still there");
            }
        }
        points.keySet().retainAll(left);
        follow(false);
    }

    /** Also checks that none is gone too early. */
    private Map<Integer, Instant> listRestorable(Instant now) {
        Map<Integer, Instant> listed = new TreeMap<>();
        for (JsonObject point :
                run.command("backup", "list", archive.toString()).objects("points")) {
            if (point.get("restorable").getAsBoolean()) {
                listed.put(
                        point.get("point").getAsInt(),
                        Instant.parse(point.get("time").getAsString()));
            }
        }
        // The last point before the start of --keep is needed for a restore to that time.
        for (int number : points.keySet()) {
            Map.Entry<Integer, Point> next = points.higherEntry(number);
            boolean mayGo = next != null && next.getValue().time.plus(keep).isBefore(now);
            run.check(
                    mayGo || listed.containsKey(number),
                    Guarantee.RETENTION_KEEPS_POINTS,
                    "point " + number + " is gone");
        }
        return listed;
    }

    private void noteNewPoint(boolean isClockWrong) {
        Instant now = run.site.now();
        Map<Integer, Instant> listed = listRestorable(now);
        points.keySet().retainAll(listed.keySet());
        run.require(listed.size() > points.size(), Guarantee.POINT_IS_A_REAL_STATE, "there is no new point");
        listed.forEach(
                (number, label) -> points.putIfAbsent(number, new Point(now, label, isClockWrong, run.model.copy())));
        run.check(
                isClockWrong || !points.lastEntry().getValue().isMislabelled(),
                Guarantee.POINT_IS_A_REAL_STATE,
                "the point was taken at " + now);
        run.requireEqual(run.model.contents.withoutLeasedKeys(), Contents.of(archive), Guarantee.POINT_IS_A_REAL_STATE);
    }

    void checkAge() {
        if (hasPoints()) {
            Point newest = points.lastEntry().getValue();
            boolean isStale = newest.time.plus(MAX_AGE).isBefore(run.site.now());
            int exitCode = run.command("backup", "list", archive.toString(), "--max-age", MAX_AGE.toMinutes() + "m")
                    .exitCode();
            if (isStale) {
                run.check(exitCode == 8, Guarantee.STALE_BACKUP_IS_REPORTED, "the newest point is from " + newest.time);
            } else {
                run.check(
                        exitCode == 0 || (exitCode == 8 && newest.isDisputed),
                        Guarantee.NO_FAILURE_WITHOUT_CAUSE,
                        "the newest point is from " + newest.time);
            }
        }
    }

    Source newestPoint() {
        return new Source(archive, null, points.lastEntry().getValue().state);
    }

    /** A backup, the newest point, or a time at or after some point. Empty if there is nothing to restore. */
    Optional<Source> anySource() {
        if (!singles.isEmpty() && (!hasPoints() || run.chance(25))) {
            return Optional.of(run.any(singles));
        }
        if (!hasPoints()) {
            return Optional.empty();
        }
        Instant at = run.any(points.values()).time.plus(Duration.ofMinutes(run.any(MINUTES_AFTER_POINT)));
        if (run.chance(20) || at.isAfter(run.site.now())) {
            return Optional.of(newestPoint());
        }
        if (points.values().stream().anyMatch(Point::isDisputed)) {
            return askedSource(at);
        }
        Point last = points.descendingMap().values().stream()
                .filter(point -> !point.label.isAfter(at))
                .findFirst()
                .orElse(null);
        return Optional.of(new Source(archive, at, last != null && isNear(last.label, at) ? last.state : null));
    }

    /** A wrong label may cause a refusal, or another choice among the points that are near the time. */
    private Optional<Source> askedSource(Instant at) {
        Outcome outcome = run.command(
                "backup", "restore", archive.toString(), "--prefix", "none/", "--dry-run", "--at", at.toString());
        if (outcome.exitCode() != 0) {
            return Optional.empty();
        }
        Instant label = Instant.parse(outcome.json().get("createdAt").getAsString());
        Optional<Source> chosen = points.values().stream()
                .filter(point -> point.label.equals(label) && (isNear(point.label, at) || isNear(point.time, at)))
                .findFirst()
                .map(point -> new Source(archive, at, point.state));
        run.check(chosen.isPresent(), Guarantee.DISTANT_POINT_IS_REFUSED, "the point of " + label + " was chosen");
        return chosen;
    }

    private static boolean isNear(Instant point, Instant at) {
        return !point.isAfter(at) && !point.plus(GAP_MAX).isBefore(at);
    }
}

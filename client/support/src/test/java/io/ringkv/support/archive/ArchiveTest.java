package io.ringkv.support.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.ChangingShards;
import io.ringkv.client.backup.PinnedState;
import io.ringkv.client.backup.Progress;
import io.ringkv.common.Seeds;
import io.ringkv.common.SourceTree;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.id.ClusterId;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.Entry;
import io.ringkv.support.archive.Archive.Kind;
import io.ringkv.support.archive.ArchiveSimulation.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

final class ArchiveTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    static long[] seeds() {
        return Seeds.of(80);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aPointIsTheStateAtItsCutOrIsRefusedWhicheverFilesAreMissing(long seed) throws IOException {
        checkPoints(seed, directory);
    }

    static void checkPoints(long seed, Path directory) throws IOException {
        boolean losesHistory = seed % 2 == 0;
        ArchiveSimulation run = new ArchiveSimulation(seed, directory);
        // With feeds from the start, from the middle, or not at all.
        run.run(400, losesHistory);
        Set<Instant> kept = run.points.tailSet(
                Objects.requireNonNullElse(run.points.floor(run.now.minus(ArchiveSimulation.KEEP)), Instant.MIN));

        assertThat(run.archive.list()).map(Archive.Listed::time).containsExactlyElementsOf(kept);
        run.archive.check(Progress.NONE);
        kept.forEach(time -> assertRestores(run, time));
        if (!losesHistory && !run.hasRestartedAfterSplit) {
            assertThat(run.gaps).isEmpty();
            ArchiveRecord.Point first =
                    run.archive.point(run.archive.list().get(0).number());
            long oldest = first.getParts(first.getPartsCount() - 1).getRevision();
            run.keyspaceRevisions
                    .tailMap(oldest)
                    .forEach((revision, entries) -> assertThat(
                                    run.restore(new PointChoice(null, ChangingShards.KEYSPACE, revision))
                                            .keyspace())
                            .isEqualTo(entries));
        }

        // Without the first or last point, the rest is an intact archive of a shorter time.
        List<Path> ends = List.of(
                run.archive.file(Kind.POINT, run.archive.list().get(0).number()),
                run.archive.file(Kind.POINT, run.archive.last(Kind.POINT)));
        List<Path> lost = run.files().stream()
                .filter(file -> !ends.contains(file) && run.random.nextInt(20) == 0)
                .toList();
        for (Path file : lost) {
            Files.delete(file);
        }
        for (Instant time : kept) {
            try {
                assertRestores(run, time);
            } catch (RingKvException refusal) {
                assertThat(refusal.getMessage())
                        .containsAnyOf(lost.stream()
                                .map(file -> "BACKUP_INCOMPLETE: " + file)
                                .toArray(String[]::new));
            }
        }
    }

    /** Only a keyspace that the point names as deleted may be absent. */
    private static void assertRestores(ArchiveSimulation run, Instant time) {
        Backup backup = run.open(new PointChoice(time, "", 0));
        State cut = Objects.requireNonNull(run.cuts.get(time));
        boolean lacksKeyspace = backup.manifest().deletedKeyspaces().contains(ChangingShards.KEYSPACE);
        assertThat(State.of(backup)).isEqualTo(lacksKeyspace ? new State(cut.keys(), List.of(), cut.users()) : cut);
        assertThat(backup.manifest().usersChecksum().isEmpty())
                .as("a restore skips the rules")
                .isEqualTo(cut.users().getDeletedKeyspacesCount() == 0);
    }

    /** The copy has the pin of the last point, and the archive has later changes. The cluster then overtakes them. */
    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void aReturnToAColdCopyBeginsANewHistoryAndKeepsTheEarlierPoints(boolean restarts, boolean splits)
            throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        Runnable returnToCopy = run.cluster.coldCopy();
        run.writer = run.start();
        try {
            if (splits) {
                run.cluster.split();
            }
            IntStream.range(0, 20).forEach(i -> run.cluster.write());
            run.catchUp();
            returnToCopy.run();
            IntStream.range(0, 60).forEach(i -> run.cluster.write());
            if (restarts) {
                run.writer.close(true);
                run.writer = run.start();
            }
            run.cutAndCopy(0);
            run.cutAndCopy(100);
            assertThat(run.cutAndCopy(100)).isTrue();
        } finally {
            run.writer.close(true);
        }

        assertThat(run.divergences).isOne();
        assertThat(run.archive.list()).map(Archive.Listed::time).containsExactlyElementsOf(run.points);
        run.points.forEach(time -> assertThat(run.restore(time)).isEqualTo(run.cuts.get(time)));
    }

    @Test
    void aRevisionThatTwoHistoriesHaveNeedsATime() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        Runnable returnToCopy = run.cluster.coldCopy();
        long revision = run.cluster.keyspaceRevision() + 10;
        Map<Instant, List<Entry>> histories = new LinkedHashMap<>();
        for (int history = 0; history < 2; history++) {
            run.run(0, false);
            while (run.cluster.keyspaceRevision() < revision) {
                run.cluster.write();
            }
            List<Entry> entries = run.cluster.keyspaceEntries();
            histories.put(run.run(0, false).now, entries);
            returnToCopy.run();
        }

        assertThatThrownBy(() -> run.restore(new PointChoice(null, ChangingShards.KEYSPACE, revision)))
                .hasMessageContainingAll("had the revision " + revision + " twice", "--at");
        histories.forEach((time, entries) -> assertThat(
                        run.restore(new PointChoice(time, ChangingShards.KEYSPACE, revision))
                                .keyspace())
                .isEqualTo(entries));
    }

    @Test
    void soDoesOneThatAMirrorHadFromTwoSources() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory);
        long revision = 10;
        Map<Instant, List<Entry>> sources = new LinkedHashMap<>();
        for (int source = 0; source < 2; source++) {
            run.cluster.replaceKeyspace(1);
            run.run(0, false);
            while (run.cluster.keyspaceRevision() < revision) {
                run.cluster.write();
            }
            List<Entry> entries = run.cluster.keyspaceEntries();
            IntStream.range(0, 20).forEach(i -> run.cluster.write());
            sources.put(run.run(0, false).now, entries);
        }

        assertThatThrownBy(() -> run.restore(new PointChoice(null, ChangingShards.KEYSPACE, revision)))
                .hasMessageContainingAll("had the revision " + revision + " twice", "--at");
        sources.forEach((time, entries) -> assertThat(
                        run.restore(new PointChoice(time, ChangingShards.KEYSPACE, revision))
                                .keyspace())
                .isEqualTo(entries));
    }

    @Test
    void withoutProofTheKeysAreCopiedAgainAndTheEarlierPointsStay() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory);
        run.cluster.hasTimelines = false;
        long revision = run.run(0, false).cluster.keyspaceRevision();
        run.cluster.hasTimelines = true;
        run.run(0, false).run(0, false);

        assertThat(run.gaps).singleElement().asString().contains("no proof");
        assertThat(run.archive.last(Kind.BASE)).isEqualTo(4);
        run.points.forEach(time -> assertThat(run.restore(time)).isEqualTo(run.cuts.get(time)));
        assertThat(run.restore(new PointChoice(null, ChangingShards.KEYSPACE, revision))
                        .keyspace())
                .isNotEmpty();
    }

    @Test
    void aKeyspaceThatIsDeletedBeforeItIsReadDelaysNoPoint() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        Instant before = run.now;
        run.writer = run.start();
        run.cluster.beforeKeyspaceRead = () -> {
            run.cluster.beforeKeyspaceRead = () -> {};
            run.cluster.recreateKeyspace();
        };
        try {
            assertThat(run.cutAndCopy(0)).isTrue();
        } finally {
            run.writer.close(true);
        }

        Backup point = run.open(new PointChoice(run.now, "", 0));
        assertThat(point.leftOut()).anyMatch(sentence -> sentence.endsWith("deleted during the backup: pods"));
        assertThat(State.of(point).keys())
                .isEqualTo(Objects.requireNonNull(run.cuts.get(run.now)).keys());
        assertThat(run.restore(new PointChoice(run.now, ChangingShards.KEYSPACE, 0))
                        .keyspace())
                .isEqualTo(Objects.requireNonNull(run.cuts.get(before)).keyspace());
    }

    @Test
    void theLeasesOfARevisionAreUnknownUntilALaterPointHasTheKeyspace() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        long atPoint = run.cluster.keyspaceRevision();
        run.writer = run.start();
        IntStream.range(0, 20).forEach(i -> run.cluster.write());
        run.catchUp();
        run.writer.close(true);

        assertThat(knowsAllLeases(run, atPoint)).isTrue();
        assertThat(knowsAllLeases(run, atPoint + 1)).isFalse();
        assertThat(knowsAllLeases(run.run(0, false), atPoint + 1)).isTrue();
    }

    private static boolean knowsAllLeases(ArchiveSimulation run, long revision) {
        Backup backup = run.open(new PointChoice(null, ChangingShards.KEYSPACE, revision));
        backup.release();
        return backup.knowsAllLeases();
    }

    @Test
    void aRestartContinuesWithoutCopyingAgain() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        IntStream.range(0, 50).forEach(i -> run.cluster.write());
        run.cluster.elect();
        run.run(0, false);

        assertThat(run.gaps).isEmpty();
        assertThat(run.archive.last(Kind.BASE)).isEqualTo(2);
        assertThat(run.restore(run.now)).isEqualTo(run.cuts.get(run.now));
    }

    @Test
    void aRestartReleasesThePinsAtWhichItHasContinued() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory);
        run.run(0, false).cluster.split();
        run.run(0, false).run(0, false);

        assertThat(run.gaps).isEmpty();
        assertThat(run.cluster.pins()).isOne();
    }

    @Test
    void pointsGoOnWhileABaseIsRenewedAndANewKeyspaceDoesNotWaitForThat() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        run.advance(Duration.ofHours(25));
        run.writer = run.start();
        try {
            for (int i = 0; i < 3; i++) {
                assertThat(run.cutAndCopy(1)).isTrue();
            }
            assertThat(directory.resolve("bases/.unfinished")).exists();

            run.cluster.recreateKeyspace();
            assertThat(run.cutAndCopy(7)).isTrue();
            assertThat(run.restore(run.now)).isEqualTo(run.cuts.get(run.now));
            assertThat(run.archive
                            .point(run.archive.last(Kind.POINT))
                            .getParts(0)
                            .getBase()
                            .getNumber())
                    .isEqualTo(1);

            run.cutAndCopy(100);
            assertThat(run.cutAndCopy(0)).isTrue();
            assertThat(run.archive
                            .point(run.archive.last(Kind.POINT))
                            .getParts(0)
                            .getBase()
                            .getNumber())
                    .isGreaterThan(2);
        } finally {
            run.writer.close(true);
        }
    }

    @Test
    void theLeasesOfAnOpenCutWaitOnDiskInTheirOrder() throws IOException {
        ChangingShards cluster = new ChangingShards(new Random(1));
        cluster.leaseCount = 50_000;
        AtomicLong spilledBytes = new AtomicLong();
        List<Entry> saved = new ArrayList<>();
        PinnedState state = cluster.pin();
        state.cut().abandon();
        try (SortedSpool leases = OpenCut.saveLeases(
                state, new SortedSpool.Disk(directory, bytes -> spilledBytes.addAndGet(bytes) > 0), new HashSet<>())) {
            assertThat(spilledBytes).hasValueGreaterThan(50_000L * SortedSpool.RECORD_BYTES);
            leases.forEach((key, entry) -> saved.add(Entry.parseFrom(entry)));
        }
        assertThat(ArchiveRecord.parseFrom(saved.remove(0).getValue())
                        .getLeases()
                        .getKeyspace())
                .isEqualTo(ChangingShards.KEYSPACE);
        assertThat(saved)
                .isEqualTo(Collections.nCopies(50_000, cluster.keyspaceEntries().get(0)));
    }

    @Test
    void aLostFileIsNamedAndFollowingMakesUpForIt() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        Path lost = run.archive.file(Kind.SEGMENT, run.archive.point(4).getLastSegment());
        Files.delete(lost);
        assertThatThrownBy(() -> run.restore(run.now))
                .hasMessageContainingAll(lost + " is missing", "--at: " + run.points.lower(run.now));

        run.run(0, false);

        assertThat(run.gaps).singleElement().asString().contains(lost.toString());
        assertThat(run.restore(run.now)).isEqualTo(run.cuts.get(run.now));
    }

    @Test
    void pruningDeletesWhatNoKeptPointNeeds() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(200, false);
        run.keep = Duration.ofSeconds(1);
        run.run(0, false);

        assertThat(run.archive.list()).hasSize(2);
        ArchiveRecord.Point only = run.archive.point(run.archive.last(Kind.POINT) - 1);
        assertThat(run.archive.numbers(Kind.BASE)).isEqualTo(Archive.bases(only));
        assertThat(run.archive.numbers(Kind.SEGMENT).nextSetBit(0))
                .isEqualTo(Archive.firstSegment(only))
                .isGreaterThan(1);
        assertThatThrownBy(() -> run.restore(run.now.minusMillis(1_001)))
                .hasMessageContainingAll(
                        "no point at or before", run.now.minusSeconds(1).toString());
        assertThatThrownBy(() -> run.restore(new PointChoice(null, ChangingShards.KEYSPACE, 9_999)))
                .hasMessageContaining("not up to 9999");
    }

    @Test
    void namesTheFileThatIsTruncatedChangedOrForeign(@TempDir Path other) throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        Archive foreign = new ArchiveSimulation(2, other).run(0, false).archive;
        for (Kind kind : Kind.values()) {
            Path file = run.archive.file(kind, 1);
            byte[] intact = Files.readAllBytes(file);
            List<byte[]> variants = Lists.newArrayList(
                    Files.readAllBytes(foreign.file(kind, 1)),
                    Files.readAllBytes(run.archive.file(kind, 2)),
                    Arrays.copyOf(intact, intact.length + 1));
            for (int i = 0; i < intact.length; i += 4) {
                byte[] changed = intact.clone();
                changed[i] ^= 0x40;
                variants.addAll(List.of(changed, Arrays.copyOf(intact, i)));
            }
            for (byte[] variant : variants) {
                Files.write(file, variant);
                assertThatThrownBy(() -> run.restore(kind == Kind.POINT ? run.points.first() : run.now))
                        .hasMessageStartingWith("BACKUP_DAMAGED: " + file);
            }
            assertThatThrownBy(() -> run.archive.check(Progress.NONE))
                    .hasMessageStartingWith("BACKUP_DAMAGED: " + file);
            Files.write(file, intact);
        }
    }

    @Test
    void writesOnlyIntoAnEmptyDirectoryOrAnArchiveOfItsCluster() throws IOException {
        ClusterId other = new ClusterId(new UUID(1, 2));
        Path archive = new ArchiveSimulation(1, directory.resolve("archive")).archive.directory;

        assertThatThrownBy(() -> Archive.openOrCreate(archive, other, 1))
                .hasMessageContaining("ringkv-archive belongs to the cluster");
        assertThatThrownBy(() -> Archive.openOrCreate(directory, other, 1))
                .hasMessageContaining("neither empty nor an archive");
    }

    /** The sample has 20 steps of the simulation with the seed 1. */
    @Test
    void readsFormat1() {
        Backup backup = new PointChoice(null, "", 0)
                .check(
                        SourceTree.path("client/support/src/test/resources/archive-format-1"),
                        SortedSpool.Disk.of(directory),
                        Progress.NONE);
        backup.release();

        assertThat(backup.manifest().id())
                .isEqualTo("75ee7e7a56b82c628329edff41ec8ea2f5d908768c895c2b0825e8dbd390b025");
    }

    @Test
    void aTimeLongAfterAPointIsRefusedWhereverTheGapLies() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        Instant end = run.now;

        assertThat(run.restore(end.plusSeconds(60))).isEqualTo(run.cuts.get(end));
        assertThatThrownBy(() -> run.restore(end.plusSeconds(3_600))).hasMessageContaining("ends at " + end);

        run.advance(Duration.ofDays(2));
        run.run(0, false);

        assertThat(run.restore(end.plusSeconds(60))).isEqualTo(run.cuts.get(end));
        assertThatThrownBy(() -> run.restore(end.plusSeconds(3_600)))
                .hasMessageContaining("no point between " + end + " and " + run.points.higher(end));
    }

    @Test
    void aPointIsChosenByTimeOnlyIfBothClocksAgree() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        Instant good = run.now;
        run.advance(Duration.ofMinutes(5));
        run.cluster.write();
        run.hostAhead = Duration.ofMinutes(-4);
        run.run(0, false);

        assertThat(run.restore(good.plusSeconds(120))).isEqualTo(run.cuts.get(good));

        run.advance(Duration.ofHours(2));
        run.hostAhead = Duration.ofHours(-1);
        Instant label = run.run(0, false).now.plus(run.hostAhead);

        assertThatThrownBy(() -> run.restore(label.plusSeconds(5)))
                .hasMessageContainingAll("taken at " + run.now + " by the cluster's clock", "--at " + label);
        assertThat(run.restore(label)).isEqualTo(run.cuts.get(run.now));
    }

    @Test
    void aTimeNeedsAZoneOrCountsBackFromNow() {
        InstantSource clock = InstantSource.fixed(Instant.parse("2026-03-01T14:40:00Z"));

        assertThat(PointChoice.parseTime("2026-03-01 15:30+01:00", clock)).isEqualTo("2026-03-01T14:30:00Z");
        assertThat(PointChoice.parseTime("10m ago", clock)).isEqualTo("2026-03-01T14:30:00Z");
        for (String wrong : List.of("2026-03-01T14:30", "10m", "ago", "-10m ago", "10 ago")) {
            assertThatThrownBy(() -> PointChoice.parseTime(wrong, clock))
                    .hasMessageContaining("not a time with a zone");
        }
    }
}

package io.ringkv.client.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import io.ringkv.client.archive.Archive.Kind;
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
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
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
        ArchiveSimulation run = new ArchiveSimulation(seed, directory).run(400, losesHistory);
        Set<Instant> kept = run.points.tailSet(
                Objects.requireNonNullElse(run.points.floor(run.now.minus(ArchiveSimulation.KEEP)), Instant.MIN));

        assertThat(run.archive.list()).map(Archive.Listed::time).containsExactlyElementsOf(kept);
        run.archive.check(Progress.NONE);
        kept.forEach(time -> assertThat(run.restore(time)).isEqualTo(run.cuts.get(time)));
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
                assertThat(run.restore(time)).isEqualTo(run.cuts.get(time));
            } catch (RingKvException refusal) {
                assertThat(refusal.getMessage())
                        .containsAnyOf(lost.stream()
                                .map(file -> "BACKUP_INCOMPLETE: " + file)
                                .toArray(String[]::new));
            }
        }
    }

    @Test
    void aRestartContinuesWithoutCopyingAgain() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        IntStream.range(0, 50).forEach(i -> run.cluster.write());
        run.run(0, false);

        assertThat(run.gaps).isEmpty();
        assertThat(run.archive.last(Kind.BASE)).isEqualTo(2);
        assertThat(run.restore(run.now)).isEqualTo(run.cuts.get(run.now));
    }

    @Test
    void pointsGoOnWhileABaseIsRenewedAndANewKeyspaceDoesNotWaitForThat() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);
        run.now = run.now.plus(Duration.ofHours(25));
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
                state, new SortedSpool.Disk(directory, bytes -> spilledBytes.addAndGet(bytes) > 0))) {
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
        run.archive.prune(run.now.plusSeconds(1));

        assertThat(run.archive.list()).hasSize(1);
        ArchiveRecord.Point only = run.archive.point(run.archive.last(Kind.POINT));
        assertThat(run.archive.numbers(Kind.BASE)).isEqualTo(Archive.bases(only));
        assertThat(run.archive.numbers(Kind.SEGMENT).nextSetBit(0))
                .isEqualTo(Archive.firstSegment(only))
                .isGreaterThan(1);
        assertThatThrownBy(() -> run.restore(run.now.minusMillis(1)))
                .hasMessageContainingAll("no point at or before", run.now.toString());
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
                        SourceTree.path("client/library/src/test/resources/archive-format-1"),
                        SortedSpool.Disk.of(directory),
                        Progress.NONE);
        backup.release();

        assertThat(backup.manifest().id())
                .isEqualTo("75ee7e7a56b82c628329edff41ec8ea2f5d908768c895c2b0825e8dbd390b025");
    }

    @Test
    void aTimeLongAfterTheLastPointIsRefused() throws IOException {
        ArchiveSimulation run = new ArchiveSimulation(1, directory).run(0, false);

        assertThat(run.restore(run.now.plusSeconds(60))).isEqualTo(run.cuts.get(run.now));
        assertThatThrownBy(() -> run.restore(run.now.plusSeconds(3_600))).hasMessageContaining("ends at " + run.now);
    }

    @Test
    void aTimeNeedsAZone() {
        assertThat(PointChoice.parseTime("2026-03-01 15:30+01:00")).isEqualTo("2026-03-01T14:30:00Z");
        assertThatThrownBy(() -> PointChoice.parseTime("2026-03-01T14:30"))
                .hasMessageContaining("not a time with a zone");
    }
}

package io.ringkv.support.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.backup.Progress;
import io.ringkv.support.archive.Archive.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RetentionTest {
    private static final Duration PAST_KEEP = ArchiveSimulation.KEEP.plusHours(1);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private ArchiveSimulation run;

    @BeforeEach
    void writeFourPoints() throws IOException {
        run = new ArchiveSimulation(1, directory).run(0, false);
    }

    private int oldestPoint() {
        return run.archive.list().get(0).number();
    }

    private void followAfter(Duration pause) {
        run.advance(pause);
        run.run(0, false);
    }

    @ParameterizedTest
    @CsvSource({"30, 0", "-30, 0", "0, 30", "0, -30", "30, 30"})
    void aWrongClockNeitherExpiresPointsNorKeepsThem(int hostDays, int clusterDays) {
        run.hostAhead = Duration.ofDays(hostDays);
        run.clusterAhead = Duration.ofDays(clusterDays);
        followAfter(Duration.ZERO);
        run.hostAhead = Duration.ZERO;
        run.clusterAhead = Duration.ZERO;
        followAfter(Duration.ZERO);

        assertThat(oldestPoint()).isOne();

        followAfter(PAST_KEEP);

        assertThat(oldestPoint()).isEqualTo(14);
    }

    @Test
    void shardTimeAloneExpiresNothing() {
        run.cluster.advanceShardTime(PAST_KEEP);
        followAfter(Duration.ZERO);

        assertThat(oldestPoint()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"30, 0", "0, 30"})
    void aClockThatWasAheadHidesNoStaleArchive(int hostDays, int clusterDays) {
        run.hostAhead = Duration.ofDays(hostDays);
        run.clusterAhead = Duration.ofDays(clusterDays);
        followAfter(Duration.ZERO);
        PointTime newest = Objects.requireNonNull(run.archive.list().get(7).times());
        Duration maxAge = Duration.ofMinutes(5);

        assertThat(run.writer.newestPoint()).isEqualTo(run.now);
        assertThat(newest.isRecent(run.now.plusSeconds(60), maxAge)).isTrue();
        assertThat(newest.isRecent(run.now.plus(Duration.ofDays(1)), maxAge)).isFalse();
        assertThat(newest.isRecent(run.now.plus(Duration.ofDays(30)), maxAge)).isFalse();
        assertThat(newest.isRecent(run.now.minus(Duration.ofDays(1)), maxAge)).isFalse();
    }

    @Test
    void theArchiveRemembersKeepAlsoThroughASingleRunThatDeletesNothing() {
        run.keep = Duration.ofDays(30);
        followAfter(Duration.ZERO);
        run.keep = null;
        followAfter(Duration.ofDays(10));
        run.once = true;
        followAfter(Duration.ofDays(25));

        assertThat(oldestPoint()).isOne();

        run.once = false;
        followAfter(Duration.ZERO);

        assertThat(oldestPoint()).isEqualTo(9);
    }

    @Test
    void aLongerKeepOutlivesThePointsThatRecordIt() throws IOException {
        run.keep = Duration.ofDays(30);
        followAfter(Duration.ZERO);
        for (int point = 5; point <= run.archive.last(Archive.Kind.POINT); point++) {
            Files.writeString(run.archive.file(Archive.Kind.POINT, point), "damaged");
        }
        run.keep = null;

        followAfter(Duration.ofDays(10));

        assertThat(oldestPoint()).isOne();
    }

    @Test
    void theLastGoodPointsOutliveKeepUntilALaterOneIsIntact() throws IOException {
        Instant good = run.now;
        followAfter(Duration.ofDays(2));
        Path base = run.archive.file(Kind.BASE, run.archive.last(Kind.BASE));
        byte[] bytes = Files.readAllBytes(base);
        bytes[bytes.length / 2] ^= 1;
        Files.write(base, bytes);
        run.keep = Duration.ofSeconds(1);
        run.writer = run.start();
        try {
            assertThat(run.cutAndCopy(0)).isFalse();
            assertThat(run.gaps).first().asString().contains(base.toString());
            assertThat(run.restore(good)).isEqualTo(run.cuts.get(good));

            for (int i = 0; i < 4; i++) {
                run.cutAndCopy(100);
            }
        } finally {
            run.writer.close(true);
        }

        assertThat(base).doesNotExist();
        assertThat(run.restore(run.now)).isEqualTo(run.cuts.get(run.now));
    }

    @Test
    void aLowerKeepFreesRoomBeforeAnythingIsWritten() throws IOException {
        followAfter(Duration.ofDays(2));
        Set<String> before = names();

        run.keep = Duration.ofSeconds(1);
        run.start().close(true);

        assertThat(names()).isSubsetOf(before).doesNotContain("bases/000000001.base", "points/000000001.point");
        assertThat(run.restore(run.now)).isEqualTo(run.cuts.get(run.now));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStartDeletesTheBasesThatNoPointNeedsAndKeepsTheirNumbers(boolean hasPoints, @TempDir Path other)
            throws IOException {
        ArchiveSimulation failing = new ArchiveSimulation(1, other);
        if (hasPoints) {
            failing.run(0, false).advance(Duration.ofHours(25));
        }
        BitSet needed = failing.archive.numbers(Kind.BASE);
        for (int attempt = 0; attempt < 3; attempt++) {
            failing.writer = failing.start();
            assertThat(failing.archive.numbers(Kind.BASE)).isEqualTo(needed);
            failing.cut();
            while (failing.archive.numbers(Kind.BASE).equals(needed)) {
                assertThat(failing.writer.copyBase(Progress.NONE)).isTrue();
            }
            failing.writer.close(true);
            assertThat(failing.archive.last(Kind.BASE)).isEqualTo(needed.cardinality() + attempt + 1);
        }

        failing.run(0, false)
                .points
                .forEach(time -> assertThat(failing.restore(time)).isEqualTo(failing.cuts.get(time)));
    }

    private Set<String> names() throws IOException {
        return new TreeSet<>(run.files().stream()
                .map(file -> directory.relativize(file).toString())
                .toList());
    }

    private List<String> expired(Set<String> copy) {
        return new Retention(run.archive).expired(List.copyOf(copy));
    }

    @Test
    void aCopyLosesWhatRetentionDeletedOnceItHasTheOldestPoint() throws IOException {
        Set<String> copy = names();
        followAfter(Duration.ofDays(2));
        followAfter(PAST_KEEP);

        assertThat(expired(copy)).isEmpty();

        copy.addAll(names());
        expired(copy).forEach(copy::remove);

        assertThat(copy).isEqualTo(names()).doesNotContain("bases/000000001.base", "points/000000001.point");
    }

    @ParameterizedTest
    @CsvSource({"bases", "segments", "points", "''"})
    void aCopyKeepsWhatTheArchiveHasMerelyLost(String lost) throws IOException {
        Set<String> copy = names();
        for (String name : copy) {
            if (name.startsWith(lost) && name.contains("/")) {
                Files.delete(directory.resolve(name));
            }
        }
        followAfter(Duration.ofHours(1));
        copy.addAll(names());

        assertThat(expired(copy)).isEmpty();
    }
}

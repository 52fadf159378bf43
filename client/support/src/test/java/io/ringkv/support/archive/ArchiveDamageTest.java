package io.ringkv.support.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.backup.BackupFiles;
import io.ringkv.client.backup.Progress;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.support.archive.Archive.Kind;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Invariant: once any process has found a file damaged, no point that needs it counts as restorable or is written. */
final class ArchiveDamageTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private ArchiveSimulation run;

    @BeforeEach
    void writeFourPoints() throws IOException {
        run = new ArchiveSimulation(1, directory).run(0, false);
    }

    /** Changes the last byte of the newest file, which a listing does not read. */
    private Path flip(Kind kind) throws IOException {
        Path file = run.archive.file(kind, run.archive.last(kind));
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 1] ^= 1;
        return Files.write(file, bytes);
    }

    private Archive.Listed newestAsAnotherProcessListsIt() {
        return Archive.open(directory).list().get(3);
    }

    private void verifyFails() {
        assertThatThrownBy(() -> Archive.open(directory).check(Progress.NONE)).hasMessageContaining("is damaged");
    }

    @ParameterizedTest
    @CsvSource({"BASE, true", "SEGMENT, true", "POINT, true", "BASE, false", "SEGMENT, false", "POINT, false"})
    void whatVerifyHasFoundIsListedAndTheNextPointDoesWithoutIt(Kind kind, boolean isRunning) throws IOException {
        run.writer = run.start();
        try {
            Path file = flip(kind);
            verifyFails();
            assertThat(newestAsAnotherProcessListsIt().problem()).hasMessageContaining(file + " is damaged");
            if (isRunning) {
                run.writer.answerDamage();
                assertThat(run.writer.needsCut()).isTrue();
            } else {
                run.writer.close(true);
                run.writer = run.start();
            }
            assertThat(run.writer.newestPoint()).isNotEqualTo(run.now);
            var damaged = run.now;

            IntStream.range(0, 3).forEach(i -> run.cutAndCopy(100));

            assertThat(run.points.tailSet(damaged, false))
                    .contains(run.now)
                    .allSatisfy(time -> assertThat(run.restore(time)).isEqualTo(run.cuts.get(time)));
            assertThat(run.writer.newestPoint()).isEqualTo(run.now);
        } finally {
            run.writer.close(true);
        }
    }

    @Test
    void aRestoreRecordsADamagedBaseAndOnlyItsSourceIsCopiedAgain() throws IOException {
        flip(Kind.BASE);
        assertThatThrownBy(() -> run.restore(run.now)).hasMessageContaining("is damaged");

        run.run(0, false);

        assertThat(run.archive.last(Kind.BASE)).isEqualTo(3);
        assertThat(run.restore(run.now)).isEqualTo(run.cuts.get(run.now));
    }

    @Test
    void verifyRecordsEveryDamagedFileAndForgetsThoseThatWereReplaced() throws IOException {
        flip(Kind.BASE);
        flip(Kind.SEGMENT);
        verifyFails();
        assertThat(run.archive.damage.names()).hasSize(2);

        flip(Kind.BASE);
        flip(Kind.SEGMENT);
        Archive.open(directory).check(Progress.NONE);

        assertThat(newestAsAnotherProcessListsIt().problem()).isNull();
    }

    @ParameterizedTest
    @EnumSource
    void bothChecksOfFollowFindDamageAndItsRepair(Kind kind) throws IOException {
        try (FileCheck newest = FileCheck.ofNewestPoint(run.archive, new Random(1), run);
                FileCheck all = FileCheck.ofAllFiles(run.archive, new Random(1), run)) {
            for (FileCheck check : new FileCheck[] {newest, all}) {
                Path file = flip(kind);
                IntStream.range(0, 20).forEach(i -> check.step(0));
                assertThat(run.archive.damage.names())
                        .containsExactly(file.getFileName().toString());

                flip(kind);
                check.step(Duration.ofSeconds(59).toNanos());
                assertThat(run.archive.damage.names()).as("between two rounds").hasSize(1);
                IntStream.range(0, 20)
                        .forEach(i -> check.step(Duration.ofMinutes(1).toNanos()));
                assertThat(run.archive.damage.names()).isEmpty();
            }
        }
    }

    @Test
    void aRunningWriterReplacesTheFileThatIdentifiesTheArchive() throws IOException {
        Files.writeString(directory.resolve("ringkv-archive"), "bad sector");

        run.run(0, false);

        assertThat(run.restore(run.now)).isEqualTo(run.cuts.get(run.now));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withoutThatFileAnArchiveIsRestoredAndContinuedAndVerifySaysSo(boolean isMissing) throws IOException {
        Path identity = Files.writeString(directory.resolve("ringkv-archive"), "bad sector");
        if (isMissing) {
            Files.delete(identity);
        }

        assertThat(run.restore(run.now)).isEqualTo(run.cuts.get(run.now));
        assertThatThrownBy(() -> Archive.open(directory).check(Progress.NONE))
                .hasMessageContaining(identity.toString());
        Archive.openOrCreate(directory, run.cluster.map().cluster(), 99).repairIdentity();
        Archive.open(directory).check(Progress.NONE);
    }

    @Test
    void oldPointsThatCannotBeOpenedAreReportedAtTheStartAndNewOnesAreWritten() throws IOException {
        // The search for a restorable point then goes past the newest.
        flip(Kind.BASE);
        verifyFails();
        for (int number = 1; number <= 3; number++) {
            Path point = run.archive.file(Kind.POINT, number);
            Files.delete(point);
            // Unlike permissions, a loop also stops root.
            Files.createSymbolicLink(point, point);
        }
        List<RingKvException> warnings = new ArrayList<>();
        run.onFailure = warnings::add;

        run.writer = run.start();
        try {
            assertThat(warnings).isNotEmpty().allMatch(e -> e.code() == ErrorCode.DATA_DIRECTORY_UNREADABLE);
            for (int round = 0; round < 3; round++) {
                run.advance(Duration.ofSeconds(1));
                run.cut();
                for (int i = 0; i < 200; i++) {
                    run.readChanges();
                    run.writer.copyBase(Progress.NONE);
                }
            }
            assertThat(run.writer.newestPoint()).isEqualTo(run.now);
        } finally {
            run.writer.close(true);
        }
    }

    @Test
    void aRecordThatCannotBeStoredStillCountsInItsProcess() throws IOException {
        Path unwritable = directory.resolve("absent");
        DamageRecords records = new DamageRecords(unwritable);
        Path file = run.archive.file(Kind.BASE, 1);

        assertThat(records.note(file, BackupFiles.damaged(file, "it is truncated")))
                .hasMessageContaining("it is truncated");

        Files.createDirectory(unwritable);
        assertThat(records.names()).containsExactly("000000001.base");
    }

    @Test
    void aBadSectorIsDamageAndALackOfRightsOrAnInterruptIsNot() {
        assertThat(isDamage(new IOException("Input/output error"))).isTrue();
        assertThat(isDamage(new AccessDeniedException("file"))).isFalse();
        assertThat(isDamage(new ClosedByInterruptException())).isFalse();
    }

    private boolean isDamage(IOException failure) {
        return DamageRecords.isDamage(BackupFiles.unreadable(directory, failure));
    }
}

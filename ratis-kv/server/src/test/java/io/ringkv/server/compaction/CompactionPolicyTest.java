package io.ringkv.server.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.server.compaction.CompactionPolicy.Usage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CompactionPolicyTest {
    private final CompactionPolicy policy = new CompactionPolicy();

    private static Usage mebibytes(long disk, long data, long applied) {
        return new Usage(disk << 20, data << 20, applied << 20);
    }

    @ParameterizedTest
    @CsvSource({"5, 0, false", "6, 0, true", "405, 100, false", "406, 100, true"})
    void toleratesFourTimesTheDataAndFiveMebibytes(long disk, long data, boolean isDue) {
        assertThat(policy.isDue(mebibytes(disk, data, 0))).isEqualTo(isDue);
    }

    @Test
    void leavesABusyReplicaToItsSnapshotsButNotOneWithATrickleOfWrites() {
        assertThat(policy.isDue(mebibytes(100, 1, 50))).isFalse();
        assertThat(policy.isDue(mebibytes(100, 1, 52))).isFalse();
        assertThat(policy.isDue(mebibytes(100, 1, 53))).isTrue();
    }

    @Test
    void toleratesThePeakOfRegularSnapshotsUntilTheWritesEnd() {
        assertThat(policy.isDue(mebibytes(6_500, 1_000, 1))).isFalse();
        assertThat(policy.isDue(mebibytes(6_500, 500, 2))).as("after deletes").isTrue();
        assertThat(policy.isDue(mebibytes(6_500, 1_000, 2)))
                .as("without writes")
                .isTrue();
    }

    @Test
    void doesNotRepeatACompactionForWhatItCouldNotFree() {
        policy.succeeded(mebibytes(900, 100, 0), mebibytes(500, 100, 0));

        assertThat(policy.isDue(mebibytes(500, 100, 0))).isFalse();
        assertThat(policy.isDue(mebibytes(500, 90, 0))).as("after more deletes").isTrue();
    }

    @Test
    void freesWhatWasDeletedDuringTheLastCompaction() {
        policy.succeeded(mebibytes(900, 100, 0), mebibytes(220, 0, 0));

        assertThat(policy.isDue(mebibytes(220, 0, 0))).isTrue();
    }

    @Test
    void freesWhatWasOverwrittenDuringTheLastCompaction() {
        policy.succeeded(mebibytes(900, 1, 0), mebibytes(60, 1, 50));

        assertThat(policy.isDue(mebibytes(60, 1, 50))).as("just written").isFalse();
        assertThat(policy.isDue(mebibytes(60, 1, 50))).isTrue();
    }

    @Test
    void waitsTwiceAsLongAfterEachFailure() {
        for (int wait : new int[] {1, 2, 4, 8}) {
            policy.failed();
            assertThat(IntStream.range(0, wait)).noneMatch(check -> policy.isDue(mebibytes(100, 0, 0)));
            assertThat(policy.isDue(mebibytes(100, 0, 0))).isTrue();
        }
    }
}

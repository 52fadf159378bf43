package io.ringkv.server.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.ArchivedPoint;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReplicaReportsTest {
    /** Both clocks run; the wall clock was set back; the shard was down. */
    @ParameterizedTest
    @CsvSource({"1500, 9500", "1500, 10", "1000, 9500"})
    void oneClockThatLagsHidesNoAgeOfAPoint(long shardTimeMillis, long wallTimeMillis) {
        ArchivedPoint point = ArchivedPoint.newBuilder()
                .setShardTimeMillis(1_000)
                .setWallTimeMillis(9_000)
                .build();

        assertThat(ReplicaReports.ageOf(point, shardTimeMillis, wallTimeMillis).getAgeMillis())
                .isEqualTo(500);
    }
}

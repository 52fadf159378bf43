package io.ringkv.store.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.KeyspaceRecord;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class HistoryRoomTest {
    private static final long GIB = 1L << 30;

    @Test
    void theHistoriesGetAQuarterOfWhatMayStillBeWrittenHoweverMuchTheyHaveTaken() {
        assertThat(HistoryRoom.of(50 * GIB, 40 * GIB, 0, 2)).isEqualTo(5 * GIB);
        assertThat(HistoryRoom.of(42 * GIB, 32 * GIB, 8 * GIB, 2)).isEqualTo(5 * GIB);
    }

    @Test
    void aFullDiskLeavesALittleForBackupsAndDoesNotCountLargeHistoriesAsRoom() {
        assertThat(HistoryRoom.of(8 * GIB, -2 * GIB, 20 * GIB, 4)).isEqualTo(GIB / 8);
        assertThat(HistoryRoom.of(0, -10 * GIB, 0, 4)).isPositive();
    }

    @Test
    void onlyALargeChangeOfTheRoomIsLogged() {
        assertThat(List.of(70L, 80L, 140L, 160L))
                .filteredOn(room -> HistoryRoom.isOutdated(100, room))
                .containsExactly(70L, 160L);
        assertThat(HistoryRoom.isOutdated(0, 1)).isTrue();
    }

    @Test
    void aFullDiskCompactsTheLargestKeyspacesUntilTheOthersFit() {
        List<KeyspaceRecord> keyspaces = LongStream.of(10, 500, 30, 90)
                .mapToObj(bytes -> KeyspaceRecord.newBuilder()
                        .setName("k" + bytes)
                        .setHistoryBytes(bytes)
                        .build())
                .toList();

        assertThat(HistoryRoom.keyspacesToCompact(keyspaces, 100)).containsExactly("k500", "k90");
        assertThat(HistoryRoom.keyspacesToCompact(keyspaces, 630)).isEmpty();
    }
}

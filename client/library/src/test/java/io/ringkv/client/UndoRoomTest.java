package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class UndoRoomTest {
    private static final long GIB = 1L << 30;

    private static KeyspaceRecord keyspace(long historyBytes, long historyLimitBytes) {
        return KeyspaceRecord.newBuilder()
                .setName("shop")
                .setHistoryBytes(historyBytes)
                .setLimits(KeyspaceLimits.newBuilder().setQuotaBytes(20 * GIB).setHistoryBytes(historyLimitBytes))
                .build();
    }

    @Test
    void aDeletionBeyondWhatAPinHoldsIsRefusedWithALimitThatIsEnough() {
        UndoRoom undo = new UndoRoom(10 * GIB, 1 << 20);

        assertThatThrownBy(() -> undo.check(keyspace(10 * GIB, GIB / 2)))
                .hasMessageContainingAll("SAFETY_REFUSED", "ringkv keyspace set shop --history-size 10242MiB,");
        assertThat(undo.fits(keyspace(10 * GIB, 10_242L << 20))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"false, KEYSPACE_FULL", "true, KEYSPACE_CORRUPT"})
    void eachAlarmFailsADryRunAsItWouldTheFirstPut(boolean isCorrupt, String code) {
        KeyspaceRecord alarmed = keyspace(0, GIB).toBuilder()
                .addAlarms(KeyspaceAlarm.newBuilder().setCorrupt(isCorrupt))
                .build();

        assertThatThrownBy(() -> UndoRoom.checkWritable(alarmed, DeletionStep.getDefaultInstance()))
                .hasMessageStartingWith(code);
    }

    @Test
    void aKeyspaceThatHasMovedNamesTheCommandThatReadsTheKeysInItsSuccessor() {
        KeyspaceRecord mirror = keyspace(0, GIB).toBuilder()
                .setMirror(KeyspaceMirror.getDefaultInstance())
                .build();
        DeletionStep.Builder deletion =
                DeletionStep.newBuilder().setKeyspaceRevision(5).setStart(ByteString.copyFromUtf8("a'"));

        assertThatThrownBy(() -> UndoRoom.checkWritable(mirror, deletion.build()))
                .hasMessageContainingAll("KEYSPACE_MIRRORED", "etcdctl get $'\\x61\\x27' --from-key --rev 4,");
        deletion.setStart(ByteString.copyFromUtf8("a/")).setEnd(ByteString.copyFrom(new byte[] {'b', 0}));
        assertThatThrownBy(() -> UndoRoom.checkWritable(mirror, deletion.build()))
                .hasMessageContaining("etcdctl get 'a/' $'\\x62\\x01' --rev 4,");
    }

    @Test
    void theUndosOwnChangeRecordsCountAgainstThePin() {
        KeyspaceRecord atTheLimit = keyspace(2 * GIB - 100, GIB);

        assertThat(new UndoRoom(GIB, 100).fits(atTheLimit)).isTrue();
        assertThat(new UndoRoom(GIB, 101).fits(atTheLimit)).isFalse();
        assertThat(UndoRoom.NONE.fits(keyspace(10 * GIB, GIB))).isTrue();
    }
}

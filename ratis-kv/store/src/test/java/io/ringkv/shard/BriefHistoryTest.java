package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Feature;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.RetainOp;
import io.ringkv.shardlog.proto.TrimOp;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Invariant: brief history ends with its last pin, and never shortens the history that another reader relies on. */
class BriefHistoryTest {
    private static final long MINUTE = 60_000;

    private final Level2Shard shard = new Level2Shard();

    @BeforeEach
    void upgrade() {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(Feature.BRIEF_HISTORY.level()));
    }

    private long retain(RetainOp.Builder retain) {
        return shard.send(Opcode.RETAIN, retain.build()).revision();
    }

    private RetainOp.Builder openSnapshot(long reader) {
        return RetainOp.newBuilder()
                .setReader(reader << 32)
                .setReaderRevision(retain(RetainOp.newBuilder().setForMillis(10_000)));
    }

    private boolean isOnAt(long millis) {
        shard.at(millis).send(Opcode.TRIM, TrimOp.getDefaultInstance());
        return shard.summary().control().getHistoryOn();
    }

    @Test
    void itEndsWhenTheSnapshotIsClosed() {
        RetainOp.Builder pin = openSnapshot(1);
        assertThat(isOnAt(9_000)).isTrue();
        retain(pin);
        shard.put("k", "v");
        assertThat(isOnAt(30_000)).isTrue();

        retain(pin.setRelease(true));

        assertThat(isOnAt(30_000)).isFalse();
    }

    @Test
    void aSnapshotWhosePinLapsesGetsOrdinaryHistory() {
        retain(openSnapshot(1));

        assertThat(isOnAt(2 * MINUTE)).isTrue();
        assertThat(isOnAt(61 * MINUTE)).isTrue();
        assertThat(isOnAt(62 * MINUTE)).isFalse();
    }

    @Test
    void soDoesOneWhosePinIsRefused() {
        for (int reader = 1; reader <= 65; reader++) {
            retain(openSnapshot(reader));
        }
        for (int reader = 1; reader <= 64; reader++) {
            retain(openSnapshot(reader).setRelease(true));
        }

        assertThat(isOnAt(59 * MINUTE)).isTrue();
    }

    @Test
    void aWatchKeepsItsHour() {
        shard.retain();
        retain(RetainOp.newBuilder().setForMillis(0));

        assertThat(isOnAt(59 * MINUTE)).isTrue();
    }
}

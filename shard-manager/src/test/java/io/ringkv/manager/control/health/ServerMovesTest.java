package io.ringkv.manager.control.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.rpc.HeartbeatRequest;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ServerMovesTest {
    private static final ServerRecord SERVER =
            new ServerRecord(new ServerId(1), "s1", "old:1", "old:2", "old:3", "", "", ServerState.ACTIVE);

    private final ServerMoves moves = new ServerMoves();

    @Test
    void waitsUntilTheOldProcessHasBeenSilentForLongEnough() {
        assertThat(refusal(1, null, true)).isEqualTo(ErrorCode.UNAVAILABLE);
        assertThat(refusal(1, heartbeat(10), true)).isEqualTo(ErrorCode.UNAVAILABLE);
        assertThat(refusal(1, heartbeat(11), true)).isEqualTo(ErrorCode.UNAVAILABLE);
        assertThat(refusal(1, heartbeat(11), false)).isNull();
    }

    @Test
    void doesNotWaitForAProcessThatHasAnnouncedItsStop() {
        assertThat(refusal(1, heartbeat(10).toBuilder().setStopping(true).build(), true))
                .isNull();
    }

    @Test
    void refusesACopyWhileTheOriginalSendsHeartbeats() {
        assertThat(refusal(1, heartbeat(10), true)).isEqualTo(ErrorCode.UNAVAILABLE);
        assertThat(refusal(1, heartbeat(14), true)).isEqualTo(ErrorCode.ADDRESS_CHANGED);
    }

    @Test
    void doesNotHoldHeartbeatsFromBeforeItsStartAgainstAProcess() {
        assertThat(refusal(1, heartbeat(10), true)).isEqualTo(ErrorCode.UNAVAILABLE);
        assertThat(refusal(2, heartbeat(500), true)).isEqualTo(ErrorCode.UNAVAILABLE);
    }

    private @Nullable ErrorCode refusal(long bootId, @Nullable HeartbeatRequest latest, boolean mayBeAlive) {
        try {
            moves.check(SERVER, bootId, latest, mayBeAlive);
            return null;
        } catch (RingKvException e) {
            return e.code();
        }
    }

    private static HeartbeatRequest heartbeat(long sequence) {
        return HeartbeatRequest.newBuilder().setBootId(7).setSequence(sequence).build();
    }
}

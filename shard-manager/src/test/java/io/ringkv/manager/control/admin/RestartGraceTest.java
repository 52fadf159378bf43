package io.ringkv.manager.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.state.Clusters;
import io.ringkv.rpc.HeartbeatRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What begins and ends the manager's wait for a server that has shut down gracefully. */
final class RestartGraceTest extends AdminHandlerFixture {
    private static final int TICKS_UNTIL_DOWN = 21;

    @BeforeEach
    void stopTheFourthServer() {
        tick(1, 1, 2, 3, 4);
        HeartbeatCache.Reception unused = controller.heartbeat(
                Clusters.server(4),
                HeartbeatRequest.newBuilder()
                        .setServerId(4)
                        .setBootId(1)
                        .setSequence(++sequence)
                        .setStopping(true)
                        .build());
        tick(TICKS_UNTIL_DOWN, 1, 2, 3);
    }

    @Test
    void theServerIsDownOnTimeAndANoticeExplainsTheWait() {
        assertThat(stateOf(4)).isEqualTo(ServerState.DOWN);
        assertThat(isWaiting()).isTrue();
    }

    @Test
    void aConfirmationEndsTheWait() {
        change(confirm("s4"));

        assertThat(isWaiting()).isFalse();
    }

    @Test
    void aCrashAfterTheRestartGetsNoGrace() {
        tick(1, 1, 2, 3, 4);
        tick(TICKS_UNTIL_DOWN, 1, 2, 3);

        assertThat(stateOf(4)).isEqualTo(ServerState.DOWN);
        assertThat(isWaiting()).isFalse();
    }

    private boolean isWaiting() {
        return controller.notices().stream().anyMatch(notice -> notice.startsWith("Server s4 shut down gracefully"));
    }
}

package io.ringkv.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.raft.FollowerProgress;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Guards against these failures: a dead connection is kept for a snapshot that nobody receives; or a new connection
 * ends a copy that is nearly done.
 */
class SnapshotReceiversTest {
    private final SnapshotReceivers receivers = new SnapshotReceivers(500);

    @Test
    void countsOneThatHasAnsweredSinceItLacksWhatIsPurgedUntilItIsSilentForTooLong() {
        receives(100, 7, 20);
        assertThat(receives(100, 7, 20)).isTrue();
        assertThat(receives(100, 7, 40_000)).isTrue();
        assertThat(receives(100, 7, SnapshotReceivers.MOST_SILENT_MILLIS)).isFalse();
    }

    @Test
    void countsOneThatWasCutOffBeforeThePurgeOnlyWhenItAnswersAgain() {
        assertThat(receives(0, 7, 20)).isFalse();
        assertThat(receives(0, 7, 12_000)).isFalse();
        assertThat(receives(100, 7, 12_500)).isFalse();
        assertThat(receives(100, 7, 900)).as("answered, and the look is late").isTrue();
    }

    @Test
    void doesNotCountOneThatWasCutOffJustBeforeThePurge() {
        assertThat(receives(0, 7, 20)).isFalse();
        assertThat(receives(100, 7, 300)).isFalse();
        assertThat(receives(100, 7, 800)).isFalse();
    }

    @Test
    void doesNotCountOneThatANewLeaderHasNeverHeard() {
        assertThat(receives(100, -1, 1_200)).isFalse();
        assertThat(receives(100, -1, 1_700)).isFalse();
    }

    @Test
    void ceasesToCountOneThatCanGoOnFromTheLog() {
        receives(100, 98, 20);
        assertThat(receives(100, 98, 20)).isTrue();
        assertThat(receives(100, 99, 20)).isFalse();
        assertThat(receives(200, 99, 5_000)).isFalse();
    }

    @Test
    void remembersOverALookAtWhichTheFollowersAreNotKnown() {
        receives(100, 7, 20);
        assertThat(receives(100, 7, 20)).isTrue();
        assertThat(receivers.check(100, List.of())).isEmpty();
        assertThat(receives(100, 7, 1_020)).isTrue();
    }

    private boolean receives(long firstIndex, long matchIndex, long silentMillis) {
        return receivers
                .check(firstIndex, List.of(new FollowerProgress(2, matchIndex, silentMillis)))
                .contains(2L);
    }
}

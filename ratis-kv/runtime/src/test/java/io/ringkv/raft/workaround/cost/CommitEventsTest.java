package io.ringkv.raft.workaround.cost;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CommitEventsTest {
    @Test
    void dropsTheEventOnlyWhileTheLeaderNeedsAnAcknowledgementThatItLacks() {
        assertThat(CommitEvents.mayCommit(3, new long[] {7, 5}, 7)).isFalse();
        assertThat(CommitEvents.mayCommit(2, new long[] {7}, 7)).isFalse();

        assertThat(CommitEvents.mayCommit(3, new long[] {5, 8}, 7)).isTrue();
        assertThat(CommitEvents.mayCommit(1, new long[] {}, 7)).isTrue();
        assertThat(CommitEvents.mayCommit(1, new long[] {0}, 7))
                .as("a sole voter that adds a second")
                .isTrue();
    }
}

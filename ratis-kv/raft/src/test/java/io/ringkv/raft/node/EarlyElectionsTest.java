package io.ringkv.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EarlyElectionsTest {
    @Test
    void aColdFollowerCampaignsLastInEveryGroupAndEqualOnesTakeTurnsByGroup() {
        List<Long> followers = List.of(9L, 4L);
        for (int group : List.of(0, 1, -7, Integer.MIN_VALUE)) {
            assertThat(EarlyElections.turnOf(4, followers, Set.of(4L), group)).isEqualTo(1);
            assertThat(EarlyElections.turnOf(9, followers, Set.of(4L), group)).isZero();
            assertThat(EarlyElections.turnOf(4, followers, Set.of(), group)).isEqualTo(Math.floorMod(group, 2));
        }
    }

    @Test
    void aRunningPreVoteCostsNoAttemptForOneElectionTimeout() {
        EarlyElections.Attempts attempts = EarlyElections.Attempts.within(3_000);
        int all = attempts.left();
        assertThat(attempts.next(false).left()).isEqualTo(all - 1);

        for (int millis = 0; millis < 3_000; millis += 150) {
            attempts = attempts.next(true);
        }
        assertThat(attempts.left()).isEqualTo(all);
        assertThat(attempts.next(true).left()).isEqualTo(all - 1);
    }
}

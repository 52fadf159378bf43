package io.ringkv.raft.division;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.raft.FollowerProgress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LeadershipTransferTest {
    private final LeadershipTransfer handover = new LeadershipTransfer(() -> 0, 1_000);

    @Test
    void asksTheFollowerWithMostOfTheLogFirst() {
        assertThat(handover.candidates(
                        List.of(
                                new FollowerProgress(1, 90, 10),
                                new FollowerProgress(2, 100, 900),
                                new FollowerProgress(3, 95, 0)),
                        Set.of(1L, 2L, 3L),
                        Map.of(),
                        Set.of()))
                .containsExactly(2L, 3L, 1L);
    }

    @Test
    void asksAFollowerThatHasJustJoinedLastAlthoughItHasMostOfTheLog() {
        List<FollowerProgress> followers = List.of(new FollowerProgress(1, 100, 0), new FollowerProgress(2, 95, 50));

        assertThat(handover.candidates(followers, Set.of(1L, 2L), Map.of(1L, 100L, 2L, 4_000L), Set.of()))
                .containsExactly(2L, 1L);
        assertThat(handover.candidates(followers, Set.of(1L, 2L), Map.of(1L, 10_000L, 2L, 3_600_000L), Set.of()))
                .containsExactly(1L, 2L);
    }

    @Test
    void asksAColdFollowerLastAlthoughItHasMostOfTheLog() {
        List<FollowerProgress> followers = List.of(new FollowerProgress(1, 100, 0), new FollowerProgress(2, 95, 50));

        assertThat(handover.candidates(followers, Set.of(1L, 2L), Map.of(), Set.of(1L)))
                .containsExactly(2L, 1L);
        assertThat(handover.candidates(followers, Set.of(1L, 2L), Map.of(), Set.of()))
                .containsExactly(1L, 2L);
    }

    /** Guards against this failure: on an idle group one that died a moment ago has as much as any. */
    @Test
    void breaksTiesByTheMostRecentReply() {
        assertThat(handover.candidates(
                        List.of(new FollowerProgress(1, 100, 900), new FollowerProgress(2, 100, 10)),
                        Set.of(1L, 2L),
                        Map.of(),
                        Set.of()))
                .containsExactly(2L, 1L);
    }

    @Test
    void skipsUnresponsiveFollowers() {
        assertThat(handover.candidates(
                        List.of(new FollowerProgress(1, 100, 1_001), new FollowerProgress(2, 50, 1_000)),
                        Set.of(1L, 2L),
                        Map.of(),
                        Set.of()))
                .containsExactly(2L);
        assertThat(handover.candidates(List.of(), Set.of(1L), Map.of(), Set.of()))
                .isEmpty();
    }

    @Test
    void allowsForLongHeartbeatIntervals() {
        assertThat(new LeadershipTransfer(() -> 0, 10_000)
                        .candidates(List.of(new FollowerProgress(1, 100, 2_500)), Set.of(1L), Map.of(), Set.of()))
                .containsExactly(1L);
    }

    @Test
    void skipsFollowersThatAreNotVotersYet() {
        assertThat(handover.candidates(
                        List.of(new FollowerProgress(1, 100, 0), new FollowerProgress(2, 50, 0)),
                        Set.of(2L, 3L),
                        Map.of(),
                        Set.of()))
                .containsExactly(2L);
    }
}

package io.ringkv.raft.division;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ElectionTimerTest {
    private final ElectionTimer timer = new ElectionTimer();

    private int factorAfter(int checks, boolean isCandidate) {
        int factor = 0;
        for (int i = 0; i < checks; i++) {
            factor = timer.adapt(isCandidate, 0);
        }
        return factor;
    }

    private List<Integer> checksThatExpire() {
        return IntStream.rangeClosed(1, 200)
                .filter(check -> {
                    timer.adapt(false, 0);
                    return timer.expires();
                })
                .boxed()
                .toList();
    }

    @Test
    void aHeartbeatEndsAReportedSilence() {
        assertThat(checksThatExpire()).hasSize(1);
        assertThat(timer.isSilent()).isTrue();

        timer.onLeaderContact();

        assertThat(timer.isSilent()).isFalse();
    }

    @Test
    void aSlowServerWaitsLongerUpToTheLimitAndOnlyWhileItIsSlow() {
        assertThat(DoubleStream.of(0.2, 0.25, 0.5, 50, 0).mapToInt(lag -> timer.adapt(false, lag)))
                .containsExactly(1, 2, 3, 3, 1);
    }

    @Test
    void aSlowServerStillNoticesASilentLeader() {
        assertThat(IntStream.rangeClosed(1, 200).filter(check -> {
                    timer.adapt(false, 50);
                    return timer.expires();
                }))
                .containsExactly(30);
    }

    @Test
    void theTimeThatALagAddsEndsOneTimeoutBeforeTheExpiry() {
        assertThat(timer.isInAddedTime()).isFalse();

        timer.adapt(false, 50);
        for (int check = 0; check < 20; check++) {
            assertThat(timer.isInAddedTime()).isTrue();
            assertThat(timer.expires()).isFalse();
        }
        assertThat(timer.isInAddedTime()).isFalse();

        timer.onLeaderContact();
        assertThat(timer.isInAddedTime()).isTrue();
    }

    @Test
    void quickElectionsAndRefusedVotesChangeNothing() {
        timer.onVoteRequest();
        for (int election = 0; election < 100; election++) {
            assertThat(factorAfter(2, true)).isOne();
            assertThat(factorAfter(8, false)).isOne();
        }
    }

    @Test
    void aMemberThatWasCutOffNoticesASilentLeaderAfterOneTimeout() {
        timer.onVoteRequest();
        timer.onLeaderContact();
        assertThat(factorAfter(1_000, true)).isOne();
        assertThat(checksThatExpire()).containsExactly(10);
    }

    @Test
    void growsToItsLimitAndReturnsWithinEightTimeouts() {
        timer.onVoteRequest();
        assertThat(factorAfter(9, true)).isOne();
        assertThat(factorAfter(1, true)).isEqualTo(2);
        assertThat(factorAfter(1_000, true)).isEqualTo(3);
        assertThat(factorAfter(79, false)).isEqualTo(2);
        assertThat(factorAfter(1, false)).isOne();
    }

    @Test
    void expiresOnceWheneverTheSilenceBegins() {
        for (int calm = 0; calm < 100; calm++) {
            timer.onVoteRequest();
            factorAfter(1_000, true);
            factorAfter(calm, false);
            timer.onLeaderContact();
            assertThat(checksThatExpire()).singleElement().matches(check -> check >= 10 && check <= 30);
        }
    }
}

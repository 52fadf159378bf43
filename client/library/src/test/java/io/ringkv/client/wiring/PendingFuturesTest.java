package io.ringkv.client.wiring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.fake.ManualLoop;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class PendingFuturesTest {
    private static final Duration TIME = Duration.ofSeconds(5);

    private final ManualLoop loop = new ManualLoop(0);
    private final PendingFutures answers = new PendingFutures(loop);
    private final CompletableFuture<String> answer = new CompletableFuture<>();
    private final List<String> done = new ArrayList<>();

    /** Otherwise an application with many requests and long timeouts would retain every result until its timeout. */
    @Test
    void keepsNothingForWhatIsAnswered() {
        answers.add(answer, TIME, () -> done.add("late"));
        answers.awaitMap(answer, () -> done.add("map"));

        answer.complete("yes");

        assertThat(loop.waiting()).isZero();
        answers.mapLearned();
        assertThat(done).isEmpty();
    }

    @Test
    void saysWhenTimeIsOver() {
        answers.add(answer, TIME, () -> done.add("late"));

        loop.runFor(TIME.minusMillis(1).toNanos());
        assertThat(done).isEmpty();
        loop.runFor(TIME.toNanos());
        assertThat(done).containsExactly("late");
    }

    @Test
    void failsAllThatIsOpenWhenTheClientCloses() {
        answers.add(answer);
        answers.close();
        CompletableFuture<String> late = new CompletableFuture<>();
        answers.add(late, TIME, () -> done.add("late"));

        for (CompletableFuture<String> open : List.of(answer, late)) {
            assertThat(open)
                    .failsWithin(Duration.ZERO)
                    .withThrowableThat()
                    .havingCause()
                    .isInstanceOfSatisfying(
                            RingKvException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.CLIENT_CLOSED));
        }
        assertThat(loop.waiting()).isZero();
    }

    @Test
    void goesOnOnceWhenThereIsAMap() {
        answers.add(answer);
        answers.awaitMap(answer, () -> done.add("map"));

        answers.mapLearned();
        answers.mapLearned();

        assertThat(done).containsExactly("map");
    }
}

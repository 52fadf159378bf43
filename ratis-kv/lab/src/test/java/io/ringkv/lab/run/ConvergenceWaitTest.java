package io.ringkv.lab.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.RingKvClient;
import io.ringkv.lab.FakeStore;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.testing.lab.check.Verdict;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Replicas are compared at an entry that comes after the last writes, which are tried until they succeed. */
final class ConvergenceWaitTest {
    private static final long MILLI = 1_000_000;

    private final FakeStore store = new FakeStore();
    private final RingKvClient client = store.client();
    private long nowMillis;

    private final ConvergenceWait convergence = new ConvergenceWait(
            client,
            new ConvergenceWait.Clock() {
                @Override
                public long nowNanos() {
                    return nowMillis * MILLI;
                }

                @Override
                public void sleep(long millis) {
                    nowMillis += millis;
                }
            },
            new ReplicaWatch(),
            new KeySpace("run"),
            Duration.ofSeconds(90));

    /** Returns the statuses in order, and repeats the last one. */
    private void answers(long eachMillis, ClusterStatus... all) {
        Deque<ClusterStatus> left = new ArrayDeque<>(List.of(all));
        store.status = () -> {
            nowMillis += eachMillis;
            return left.size() > 1 ? left.remove() : left.element();
        };
    }

    /** A slow first status may predate the last writes, so it must not prove that the replicas are equal. */
    @Test
    void aSlowFirstAnswerProvesNothing() throws InterruptedException {
        answers(1_300, FakeStore.replicas(5, "a", "a", "a"), FakeStore.replicas(7, "b", "b", "c"));

        assertThat(convergence.await(0).verdict()).isEqualTo(Verdict.VIOLATED);
    }

    @Test
    void agreesAfterTheLastWrites() throws InterruptedException {
        answers(10, FakeStore.replicas(7, "b", "b", "b"));

        assertThat(convergence.await(0).verdict()).isEqualTo(Verdict.OK);
        assertThat(nowMillis).isBetween(1_200L, 1_500L);
    }

    @Test
    void isUnknownAsLongAsNotAllIsTold() throws InterruptedException {
        answers(
                10,
                FakeStore.replicas(7, "b", "b", "b"),
                FakeStore.replicas(7, "b", "b", "b").toBuilder()
                        .setComplete(false)
                        .build());

        assertThat(convergence.await(0).verdict()).isEqualTo(Verdict.UNKNOWN);
        assertThat(nowMillis).isGreaterThan(90_000);
    }

    @Test
    void triesTheLastWritesAgain() throws InterruptedException {
        store.refusedWrites = 100;

        assertThat(convergence.writeToAllShards(client.blocking().shardMap())).isEmpty();
        assertThat(store.refusedWrites).isZero();
    }

    @Test
    void saysWhereNothingIsWrittenAnyMore() throws InterruptedException {
        store.refusedWrites = Integer.MAX_VALUE;

        assertThat(convergence.writeToAllShards(client.blocking().shardMap()))
                .startsWith("1 of 1 shards for 90 s, last error: UNAVAILABLE");
    }
}

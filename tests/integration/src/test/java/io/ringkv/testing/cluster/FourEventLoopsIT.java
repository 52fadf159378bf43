package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients share a counter on servers with four event loops, so their requests meet from different loops. */
@Tag("system")
final class FourEventLoopsIT {
    private static final Duration WAIT = Duration.ofMinutes(2);
    private static final int CLIENTS = 8;
    private static final int ROUNDS_PER_PHASE = 20;
    private static final Bytes COUNTER = Bytes.utf8("counter");

    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong increments = new AtomicLong();
    private final AtomicLong inDoubt = new AtomicLong();
    private final AtomicLongArray rounds = new AtomicLongArray(CLIENTS);
    private final AtomicBoolean stopping = new AtomicBoolean();
    private final List<CompletableFuture<Void>> callers = new ArrayList<>();

    @Test
    void noReadIsStaleAndNoIncrementIsLostWhenTheLeaderIsCutOff() {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(2)
                .withServerSetting("event-loop-threads", "4");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            IntStream.range(0, CLIENTS).forEach(caller -> {
                BlockingRingKvClient client = cluster.newClient().blocking();
                callers.add(CompletableFuture.runAsync(
                        () -> {
                            try (client) {
                                count(caller, client);
                            }
                        },
                        task -> new Thread(task).start()));
            });
            awaitProgress();
            cluster.partition(cluster.leaderOf(COUNTER));
            awaitProgress();
            cluster.heal();
            awaitProgress();
            stopping.set(true);
            callers.forEach(CompletableFuture::join);

            assertThat(cluster.client()
                            .increment(COUNTER, 0, LongTimeouts.WRITE)
                            .join()
                            .value())
                    .isBetween(increments.get(), increments.get() + inDoubt.get());
        } finally {
            stopping.set(true);
        }
    }

    /** Increments and reads until it is stopped. A read must see every increment that was acknowledged before it. */
    private void count(int caller, BlockingRingKvClient client) {
        while (!stopping.get()) {
            try {
                long counted = client.increment(COUNTER, 1, LongTimeouts.WRITE).value();
                increments.incrementAndGet();
                long least = acknowledged.accumulateAndGet(counted, Math::max);
                assertThat(client.get(COUNTER, LongTimeouts.READ)
                                .entry()
                                .orElseThrow()
                                .version())
                        .isGreaterThanOrEqualTo(least);
                rounds.incrementAndGet(caller);
            } catch (RingKvException e) {
                // On a starved machine an election can take so long that calls fail.
                if (e.family() == ErrorFamily.OUTCOME_UNKNOWN) {
                    inDoubt.incrementAndGet();
                } else if (e.family() != ErrorFamily.UNAVAILABLE) {
                    throw e;
                }
            }
        }
    }

    private void awaitProgress() {
        long[] before = IntStream.range(0, CLIENTS).mapToLong(rounds::get).toArray();
        EmbeddedCluster.await(
                WAIT,
                () -> {
                    callers.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
                    return IntStream.range(0, CLIENTS).allMatch(i -> rounds.get(i) >= before[i] + ROUNDS_PER_PHASE);
                },
                () -> "not all clients make progress: " + rounds);
    }
}

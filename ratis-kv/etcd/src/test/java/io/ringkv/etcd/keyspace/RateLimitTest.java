package io.ringkv.etcd.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.ringkv.rpc.KeyspacePage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RateLimitTest {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final List<Integer> reservedMicros = new ArrayList<>();
    private int rate = 100;
    private final RateLimit limit = new RateLimit(
            read -> {
                reservedMicros.add(read.getReserveMicros());
                return CompletableFuture.completedFuture(
                        KeyspacePage.newBuilder().setWaitMillis(70).build());
            },
            () -> rate,
            channel.eventLoop());

    private void pass(long millis) {
        channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
    }

    @Test
    void requestsWaitForTheirReservedTimeAndThoseBeyondASecondAreRefused() {
        channel.freezeTime();
        List<CompletableFuture<?>> requests = Stream.<CompletableFuture<?>>generate(() -> limit.admit(1))
                .limit(100)
                .toList();
        assertThat(limit.admit(1)).isCompletedExceptionally();

        pass(69);
        assertThat(requests).noneMatch(CompletableFuture::isDone);
        pass(1);
        assertThat(requests).filteredOn(CompletableFuture::isDone).isEqualTo(requests.subList(0, 5));
        assertThat(reservedMicros).containsExactly(50_000, 50_000);

        rate = 0;
        pass(70);
        assertThat(requests).allMatch(request -> request.isDone() && !request.isCompletedExceptionally());
    }
}

package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ringkv.client.fake.FakeCluster;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.testing.record.HistoryRecorder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A wait on the thread that runs callbacks fails at once, and the client keeps working. */
final class CallbacksIT {

    private static final Bytes KEY = Bytes.utf8("key");

    private final FakeCluster cluster = FakeCluster.start(1, 1);
    private final EventLoops loops = EventLoops.start(1, "callbacks");
    private final RingKvClient client = RingKvClient.connect(ClientOptions.builder()
            .endpoints(cluster.endpoints())
            .eventLoops(loops)
            .build());

    @AfterEach
    void stop() {
        client.close();
        loops.close();
        cluster.close();
    }

    @Test
    void aRefusedBlockingWriteIsNotSent() throws Exception {
        assertRefused(() -> client.blocking().put(KEY, KEY));
        assertRefused(() -> new HistoryRecorder().record(client).blocking().put(KEY, KEY));

        client.blocking().put(Bytes.utf8("later"), KEY);
        assertThat(client.blocking().get(KEY).entry()).isEmpty();
    }

    @Test
    void aRefusedScanContinuesOnAnotherThread() throws Exception {
        client.blocking().put(KEY, KEY);
        try (Scan scan = client.blocking().scan(ScanRequest.all())) {
            assertRefused(scan::hasNext);

            assertThat(scan.next().key()).isEqualTo(KEY);
        }
    }

    @Test
    void everyWaitForAnIncompleteFutureIsRefused() throws Exception {
        assertRefused(() -> client.get(KEY).join());
        assertRefused(() -> client.get(KEY).get());
        assertRefused(() -> client.get(KEY).get(1, TimeUnit.HOURS));
        assertRefused(() -> client.get(KEY).thenApply(GetResult::value).join());
        assertRefused(() -> client.multiGet(List.of(KEY)).join());
        assertRefused(() -> client.scan(ScanRequest.all()).nextPage().join());
        assertRefused(() -> client.status().join());
        assertRefused(() -> new HistoryRecorder().record(client).get(KEY).join());
    }

    @Test
    void aBlockingCallOfAnotherClientIsRefused() throws Exception {
        try (RingKvClient other = cluster.connect()) {
            assertRefused(() -> other.blocking().get(KEY));
        }
    }

    @Test
    void aCompletedFutureCanBeJoined() throws Exception {
        CompletableFuture<PutResult> put = client.put(KEY, KEY);
        PutResult result = put.join();

        assertThat(loops.next().submit(put::join).get()).isEqualTo(result);
    }

    private void assertRefused(ThrowingCallable call) throws Exception {
        assertThat(loops.next().submit(() -> catchThrowable(call)).get(1, TimeUnit.MINUTES))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("thread callbacks-", "thenCompose");
    }
}

package io.ringkv.testing.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Batch;
import io.ringkv.client.Bytes;
import io.ringkv.client.CacheOptions;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.ClusterHistory;
import io.ringkv.client.Consistency;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchEvent;
import io.ringkv.client.WatchRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.Await;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A transaction is acknowledged before the shards other than its home have applied it. No read may notice that. */
@RingKvTest(managers = 1, shards = 3)
class AcknowledgedWritesIT {
    private static final int KEYS = 10;
    private static final ReadOptions READ = ReadOptions.defaults().withTimeout(Await.DEADLINE);
    private static final WriteOptions WRITE = WriteOptions.defaults().withTimeout(Await.DEADLINE);

    private static void afterEachTransaction(RingKvClient writer, String prefix, BiConsumer<Bytes, Bytes> check) {
        for (int round = 0; round < 2 * KEYS; round++) {
            Batch.Builder batch = Batch.builder();
            for (int i = 0; i < KEYS; i++) {
                batch.put(prefix + i, "v" + round);
            }
            writer.transact(batch.build(), WRITE).join();
            check.accept(Bytes.utf8(prefix + round % KEYS), Bytes.utf8("v" + round));
        }
    }

    @Test
    void theHistoryOfAKeyBeginsWithIt(EmbeddedCluster cluster) {
        ClusterHistory history = cluster.client().history().withTimeout(Await.DEADLINE);
        history.configure(true, Duration.ofMinutes(10)).join();
        afterEachTransaction(
                cluster.client(),
                "history/",
                (key, value) -> assertThat(history.changes(key, 1).join().changes())
                        .extracting(event -> ((WatchEvent.Put) event).entry().value())
                        .containsExactly(value));
    }

    @Test
    void aWatchListsIt(EmbeddedCluster cluster) {
        afterEachTransaction(cluster.client(), "listing/", (key, value) -> {
            try (Watch watch = cluster.client()
                    .watch(WatchRequest.prefix("listing/").withListing().withTimeout(Await.DEADLINE))
                    .join()) {
                assertThat(Stream.generate(watch.iterator()::next)
                                .takeWhile(WatchEvent.Listed.class::isInstance)
                                .map(event ->
                                        ((WatchEvent.Listed) event).entry().value()))
                        .hasSize(KEYS)
                        .containsOnly(value);
            }
        });
    }

    @Test
    void expiryAndDeletionByPrefixFindItsNewKeys(EmbeddedCluster cluster) {
        RingKvClient client = cluster.client();
        afterEachTransaction(client, "new/", (key, value) -> {
            assertThat(client.expiry(key, READ).join()).isPresent();
            assertThat(client.deletePrefix(Bytes.utf8("new/")).join()).isEqualTo(KEYS);
        });
    }

    @Test
    void sessionReadsOfAnotherClientSeeItWithTheToken(EmbeddedCluster cluster) {
        try (RingKvClient reader = cluster.newClient()) {
            afterEachTransaction(cluster.client(), "session/", (key, value) -> {
                reader.joinSession(cluster.client().sessionToken().join()).join();
                assertThat(reader.get(key, READ.withConsistency(Consistency.SESSION))
                                .join()
                                .value())
                        .contains(value);
            });
        }
    }

    @Test
    void aWatchedCacheSeesIt(EmbeddedCluster cluster) {
        try (RingKvClient cached = RingKvClient.connect(ClientOptions.builder()
                .endpoints(cluster.endpoints())
                .cache(CacheOptions.watched("cached/"))
                .build())) {
            afterEachTransaction(
                    cached,
                    "cached/",
                    (key, value) -> assertThat(cached.get(key, READ.withConsistency(Consistency.STALE))
                                    .join()
                                    .value())
                            .contains(value));
        }
    }
}

package io.ringkv.testing.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.Expectation;
import io.ringkv.client.RingKvClient;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import io.ringkv.testing.record.HistoryRecorder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

// What docs/guide/testing.md shows stands between the region marks, which a test compares.
// region seats
@RingKvTest
final class SeatsIT {
    private final Bytes seat = Bytes.utf8("seat/17");

    @Test
    void aSeatIsSoldOnceAlthoughItsLeaderDies(EmbeddedCluster cluster, HistoryRecorder recorder) {
        RingKvClient client = recorder.record(cluster.client());
        String leader = cluster.leaderOf(seat);

        List<CompletableFuture<CompareAndSetResult>> offers = Stream.of("ada", "bob", "eve")
                .map(buyer -> client.compareAndSet(seat, Expectation.absent(), Bytes.utf8(buyer)))
                .toList();
        cluster.kill(leader);

        assertThat(offers.stream().map(CompletableFuture::join).filter(CompareAndSetResult::applied))
                .hasSize(1);
        assertThat(client.blocking().get(seat).value()).isPresent();
    }

    @Test
    @RingKvTest(shards = 1)
    void aLeaderThatIsCutOffIsReplaced(EmbeddedCluster cluster, BlockingRingKvClient client) {
        client.put(seat, Bytes.utf8("ada"));
        cluster.partition(cluster.leaderOf(seat));

        client.put(seat, Bytes.utf8("bob"));

        assertThat(client.get(seat).value()).contains(Bytes.utf8("bob"));
    }
}
// endregion

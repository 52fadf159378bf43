package io.ringkv.testing.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.traffic.ChannelTrafficShapingHandler;
import io.ringkv.client.Batch;
import io.ringkv.client.BatchResult;
import io.ringkv.client.Bytes;
import io.ringkv.client.GetResult;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.Await;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client that needs two seconds to send the decision of a transaction whose part is prepared. */
@RingKvTest(servers = 1, managers = 1, shards = 2)
class SlowClientIT {
    private static final int BYTES_PER_SECOND = 400_000;
    private static final Bytes LARGE = Bytes.wrap(new byte[2 * BYTES_PER_SECOND]);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReaderWaitsForItOnlyWhileItIsAlive(boolean alive, EmbeddedCluster cluster) {
        Bytes home = keyOn(cluster, 1, alive);
        Bytes participant = keyOn(cluster, 2, alive);
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        try (EventLoops link = EventLoops.start(1, "slow-link", SlowClientIT::slowChannel);
                RingKvClient slow = RingKvClient.connect(
                        cluster.clientOptions().eventLoops(link).build())) {
            CompletableFuture<BatchResult> commit = slow.transact(
                    Batch.builder().put(home, LARGE).put(participant, home).build(),
                    WriteOptions.defaults().withTimeout(Duration.ofMinutes(4)));
            Await.until(
                    "the part",
                    () -> cluster.server("s1").replicas().replicas().stream()
                            .anyMatch(replica ->
                                    replica.reader().summary().transactions().hasLocks()));
            if (!alive) {
                // Its connection stays open, like that of a stopped process.
                link.next().execute(resumed::join);
            }
            GetResult read = cluster.client()
                    .get(participant, ReadOptions.defaults().withTimeout(Await.DEADLINE))
                    .whenComplete((result, failure) -> resumed.complete(true))
                    .join();

            assertThat(read.value().isPresent()).isEqualTo(alive);
            assertThat(commit.join().applied()).isTrue();
            assertThat(cluster.client().blocking().get(participant).value()).contains(home);
        }
    }

    private static NioSocketChannel slowChannel() {
        NioSocketChannel channel = new NioSocketChannel();
        channel.pipeline().addFirst(new ChannelTrafficShapingHandler(BYTES_PER_SECOND, 0, 0));
        return channel;
    }

    private static Bytes keyOn(EmbeddedCluster cluster, int shard, boolean alive) {
        return Stream.iterate(0, i -> i + 1)
                .map(i -> Bytes.utf8(alive + "/" + i))
                .filter(key -> cluster.client().locate(key).join().shard().id().value() == shard)
                .findFirst()
                .orElseThrow();
    }
}

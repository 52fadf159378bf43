package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.ExitCode;
import io.ringkv.rpc.ShardStatus;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Splits the only shard of a cluster by command, and then its child. */
final class ShardSplitCommandIT {
    private static final int KEYS = 300;

    @Test
    void splitsAShardAndKeepsItsKeys() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofServers(3).withManagers(1).withShards(1))) {
            IntStream.range(0, KEYS)
                    .mapToObj(key ->
                            cluster.client().put(Bytes.utf8("key" + key), Bytes.utf8("v" + key), LongTimeouts.WRITE))
                    .toList()
                    .forEach(CompletableFuture::join);
            String records = ringkv(cluster, "export").exitsWith(0).out();
            assertThat(records).hasLineCount(KEYS);

            assertThat(accepted(cluster, "shard split 1 --plan").out()).contains("New shard 2 gets");
            assertThat(accepted(cluster, "shard split 1 --wait").out())
                    .isEqualTo("Shard 1 was split. Its lower half is shard 2.\n");
            assertThat(accepted(cluster, "shard split 2 --wait -o json").out()).containsPattern("\"childShard\" : 3");

            assertThat(ringkv(cluster, "export").exitsWith(0).out()).isEqualTo(records);
            EmbeddedCluster.await(
                    Duration.ofMinutes(2),
                    () -> cluster.client().blocking().status().getShardsList().stream()
                                    .mapToLong(ShardStatus::getKeys)
                                    .sum()
                            == KEYS,
                    () -> "the status to count each key once");
            assertThat(ringkv(cluster, "op list --all").out()).containsPattern("SPLIT .* DONE");
            assertThat(ringkv(cluster, "ring history").out()).contains("shard 2 split: new shard 3");
            assertThat(ringkv(cluster, "explain shard 3").out()).contains("the split of shard 2");
            ringkv(cluster, "shard split 9").exitsWith(3);
            ringkv(cluster, "cluster set auto-split maybe").exitsWith(2);
            assertThat(ringkv(cluster, "cluster set split-size 1GB")
                            .exitsWith(2)
                            .err())
                    .contains("write KiB, MiB");
            ringkv(cluster, "cluster set auto-split on").exitsWith(0);
            assertThat(ringkv(cluster, "status").out()).contains("auto-split above 256.0 MiB");
            assertThat(ringkv(cluster, "cluster set split-size 1GiB --plan").out())
                    .contains("will be on. Shards above 1024 MiB: 0 of 3");
        }
    }

    /** A split is refused while a replica lags or the leader is being moved. */
    private static CommandOutput accepted(EmbeddedCluster cluster, String command) {
        AtomicReference<CommandOutput> last = new AtomicReference<>(new CommandOutput(0, "", ""));
        EmbeddedCluster.await(
                Duration.ofMinutes(2),
                () -> {
                    CommandOutput output = ringkv(cluster, command);
                    last.set(output);
                    return output.exitCode() != ExitCode.SAFETY.value();
                },
                () -> "another result than " + last.get());
        return Objects.requireNonNull(last.get()).exitsWith(0);
    }

    private static CommandOutput ringkv(EmbeddedCluster cluster, String command) {
        return CommandOutput.of(
                (Object[]) (command + " --timeout 2m --endpoints " + cluster.endpoints()).split(" ", -1));
    }
}

package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.EtcdProcess.etcdctl;
import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.backup.Waits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.process.ClusterPorts;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An etcd with 8 KB of keys and a long history needs at most twice the memory for a mirror as for a snapshot. */
@Tag("system")
final class MirrorLoadIT {
    private static final int VALUE_BYTES = 8_000;

    /** The most heap that the process has ever had. */
    private static final String HEAP = "go_memstats_heap_sys_bytes";

    private final Path directory;
    private final int port = ClusterPorts.freeBase("127.0.0.1");

    MirrorLoadIT(@TempDir Path directory) {
        this.directory = directory;
    }

    /** With a short Raft log, a restart frees the memory that the writes have taken. */
    private EtcdProcess start() {
        return new EtcdProcess(directory.resolve("etcd"), port, "--snapshot-count=1000");
    }

    private long write(int revisions) {
        try (EtcdProcess etcd = start();
                PortClient source = new PortClient(etcd.address, Optional.empty())) {
            String value = "x".repeat(VALUE_BYTES);
            var unused = Waits.inParallel(IntStream.range(0, revisions).boxed().toList(), i -> source.put("a", value));
            long last = source.put("b", "last");
            etcd.stop();
            return last;
        }
    }

    private String mirrorWithinTwiceTheHeapOfASnapshot(EmbeddedCluster cluster) {
        try (EtcdProcess etcd = start()) {
            etcdctl(directory, etcd.address, "snapshot save " + directory.resolve("snapshot.db"));
            double forSnapshot = etcd.metric(HEAP);
            String output = command(cluster, 0, "keyspace mirror --once --from-etcd " + etcd.address);
            assertThat(etcd.metric(HEAP)).isLessThanOrEqualTo(2 * forSnapshot);
            etcd.stop();
            return output;
        }
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void neitherAFirstCopyNorALongPauseMakesEtcdLoadItsHistory() throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        EmbeddedClusterOptions.ofNodes(1).withShards(1).withServerSetting("etcd.port", "0"));
                PortClient target =
                        new PortClient(cluster, cluster.runningServers().get(0), "etcd")) {
            long copied = write(50_000);
            mirrorWithinTwiceTheHeapOfASnapshot(cluster);
            KeyspaceRecord first = RunningMirror.describe(cluster, "default");
            long oldest = first.getCompacted();
            assertThat(first.getRevision()).isEqualTo(copied);
            assertThat((copied - oldest) * VALUE_BYTES).isBetween(31L << 20, 32L << 20);
            assertThat(target.watchInFragments("key: 'a' start_revision: " + oldest)
                            .read()
                            .getEvents(0)
                            .getKv()
                            .getModRevision())
                    .isEqualTo(oldest);
            assertThat(target.watch("key: 'a' start_revision: " + (oldest - 1))
                            .read()
                            .getCompactRevision())
                    .isEqualTo(oldest);

            long resumed = write(10_000);
            assertThat(mirrorWithinTwiceTheHeapOfASnapshot(cluster)).contains("continues after revision " + copied);
            assertThat(RunningMirror.describe(cluster, "default"))
                    .extracting(KeyspaceRecord::getId, KeyspaceRecord::getRevision)
                    .containsExactly(first.getId(), resumed);
        }
    }
}

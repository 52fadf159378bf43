package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@link EmbeddedCluster#restoreAll} and its deprecated alias undo partitions and restart stopped members. */
final class RestoreAllIT {
    @Test
    @SuppressWarnings("deprecation")
    void bothNamesHealPartitionsAndRestartMembers() {
        EmbeddedClusterOptions options =
                EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(1);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            long count = 0;
            for (Runnable restore : List.<Runnable>of(cluster::restoreAll, cluster::mend)) {
                cluster.partition("s1");
                cluster.kill("s1");
                cluster.kill("m1");

                restore.run();

                assertThat(cluster.runningServers()).containsExactly("s1");
                assertThat(cluster.runningManagers()).containsExactly("m1");
                assertThat(cluster.client()
                                .blocking()
                                .increment(Bytes.utf8("n"), 1, LongTimeouts.WRITE)
                                .value())
                        .isEqualTo(++count);
            }
        }
    }
}

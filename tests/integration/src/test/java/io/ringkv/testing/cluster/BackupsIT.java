package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.Backups;
import io.ringkv.client.RingKvClient;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupsIT {

    @Test
    void aProgramTakesAndChecksABackup(@TempDir Path directory) {
        Duration timeout = Duration.ofSeconds(60);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(2))) {
            RingKvClient client = cluster.client();
            client.blocking().put("a", "1");
            client.blocking().put("b", "2");
            assertThatThrownBy(() -> Backups.create(client, directory, Duration.ZERO))
                    .hasMessageContaining("must be positive");

            Backups.Summary made = Backups.create(client, directory, timeout);

            assertThat(made.records()).isEqualTo(2);
            assertThatThrownBy(() -> Backups.create(client, directory, timeout)).hasMessageContaining("is not empty");
            assertThat(Backups.check(directory)).isEqualTo(made);
        }
    }
}

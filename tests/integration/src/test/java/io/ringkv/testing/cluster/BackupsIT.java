package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.Backups;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.BackupArchive;
import io.ringkv.client.backup.BackupWriter;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupsIT {

    @Test
    void aProgramTakesAndChecksABackup(
            @TempDir Path directory, @TempDir Path copy, @TempDir Path retry, @TempDir Path cut) throws IOException {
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

            ByteArrayOutputStream pipe = new ByteArrayOutputStream();
            Manifest streamed = BackupWriter.write(
                            Shards.of(client), pipe, null, timeout, InstantSource.system(), Progress.NONE)
                    .manifest();
            BackupArchive.extract(new ByteArrayInputStream(pipe.toByteArray()), copy);
            assertThat(Backups.check(copy).digest()).isEqualTo(made.digest());
            assertThatThrownBy(() -> BackupArchive.extract(
                            new ByteArrayInputStream(pipe.toByteArray(), 0, pipe.size() / 2), cut))
                    .hasMessageContaining("truncated");
            assertThat(streamed.restoreRevision(streamed.created().plusSeconds(3)))
                    .isEqualTo(streamed.restoreRevision(streamed.created().plusSeconds(2)) + 1_000_000);

            // Only the marker of an interrupted backup allows deleting files, and never those of a complete backup.
            Files.writeString(retry.resolve("shard-1.data"), "half");
            assertThatThrownBy(() -> Backups.create(client, retry, timeout)).hasMessageContaining("is not empty");
            Files.writeString(retry.resolve(".ringkv-unfinished"), "1");
            assertThat(Backups.create(client, retry, timeout)).isEqualTo(Backups.check(retry));
            Files.writeString(retry.resolve(".ringkv-unfinished"), "1");
            assertThatThrownBy(() -> Backups.create(client, retry, timeout)).hasMessageContaining("is not empty");
        }
    }
}

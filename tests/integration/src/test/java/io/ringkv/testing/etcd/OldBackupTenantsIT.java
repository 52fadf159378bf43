package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.hash.Hashing;
import io.ringkv.client.Keyspaces;
import io.ringkv.rpc.DeletedKeyspace;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No access outlives its keyspace through a backup from below feature level 7. */
final class OldBackupTenantsIT extends TenantsWithCertificates {

    private void backUpAtLevel6(Path backup) throws IOException {
        run("backup create " + backup);
        Path manifest = backup.resolve("manifest");
        String body = Files.readString(manifest)
                .replace("ringkv-backup 5", "ringkv-backup 3")
                .replaceFirst("(?m)^level .*", "level 6")
                .replaceAll("(?m)^(record|checksum) .*\n", "");
        Files.writeString(
                manifest, body + "checksum " + Hashing.sha256().hashString(body, StandardCharsets.UTF_8) + "\n");
    }

    @Test
    void aBackupWithoutALineageIsNotRestoredForALaterOwner(@TempDir Path backup) throws IOException {
        create("forge");
        issue("forge/root").put("owner", "first");
        backUpAtLevel6(backup);
        run("keyspace delete forge --yes");
        create("forge");
        String restore = "keyspace restore forge --from " + backup;

        assertThat(command(cluster, 4, restore)).contains("may have another owner");
        run("keyspace delete forge --keep-users");
        assertThat(command(cluster, 10, restore)).contains("could read the restored keys", "--same-owner");
        assertThat(Keyspaces.of(cluster.client()).get("forge").join()).isEmpty();
    }

    @Test
    void aBackupWithoutALineageEndsTheAccessOfALaterOwnerWhoseUsersItReplaces(@TempDir Path backup) throws IOException {
        create("quarry");
        backUpAtLevel6(backup);
        run("keyspace delete quarry --yes");
        create("quarry");
        PortClient second = issue("quarry/root");
        run("keyspace delete quarry --keep-users");

        assertThat(run("keyspace restore quarry --with-users --from " + backup)).contains("another owner's");

        assertThatThrownBy(second::all).hasMessageContaining(OTHER_OWNER);
    }

    @Test
    void aKeyspaceFromABackupWithoutALineageCountsAsACopy(@TempDir Path backup) throws IOException {
        create("kiln");
        backUpAtLevel6(backup);
        run("keyspace delete kiln --keep-users");

        assertThat(run("keyspace restore kiln --from " + backup)).contains("ringkv keyspace accept-certificates kiln");

        assertThatThrownBy(issue("kiln/root")::all).hasMessageContaining(OTHER_OWNER);
    }

    @Test
    void aBackupWithoutALineageContinuesNoKeyspace(@TempDir Path backup) throws IOException {
        create("mill");
        backUpAtLevel6(backup);
        deleteUnrecorded("mill");
        run("keyspace create mill");
        PortClient second = issue("mill/root");
        run("keyspace delete mill");

        assertThat(run("keyspace restore mill --with-users --from " + backup))
                .contains("ringkv keyspace accept-certificates mill");

        assertThatThrownBy(second::all).hasMessageContaining(OTHER_OWNER);
        assertThat(cluster.manager("n1").state().access().deleted("mill").lives())
                .hasSize(2)
                .noneMatch(DeletedKeyspace::getAccepted);
    }
}

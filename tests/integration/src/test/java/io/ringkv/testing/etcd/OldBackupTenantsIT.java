package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.Keyspaces;
import io.ringkv.client.backup.BackupWriter;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.Feature;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.DeletedKeyspace;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No access outlives its keyspace through a backup from below feature level 7. */
final class OldBackupTenantsIT extends TenantsWithCertificates {

    private void backUpAtLevel6(Path backup) {
        ShardMap map = Shards.of(cluster.client()).map();
        ShardMap earlier = new ShardMap(
                map.cluster(),
                map.ringEpoch(),
                map.replicationFactor(),
                map.shards(),
                map.servers(),
                map.managers(),
                Feature.LINEAGES.level() - 1);
        BackupWriter.write(shardsWith(Map.of("map", earlier)), backup, null, PortClient.WAIT, Progress.NONE);
    }

    @Test
    void aBackupWithoutALineageIsNotRestoredForALaterOwner(@TempDir Path backup) {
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
    void aBackupWithoutALineageEndsTheAccessOfALaterOwnerWhoseUsersItReplaces(@TempDir Path backup) {
        create("quarry");
        backUpAtLevel6(backup);
        run("keyspace delete quarry --yes");
        create("quarry");
        PortClient second = issue("quarry/root");
        run("keyspace delete quarry --keep-users");

        assertThat(run("keyspace restore quarry --with-users --from " + backup)).contains("another owner's");

        assertThatThrownBy(second::all).hasMessageContaining(EARLIER);
    }

    @Test
    void aBackupWithoutALineageContinuesNoKeyspace(@TempDir Path backup) {
        create("mill");
        backUpAtLevel6(backup);
        deleteUnrecorded("mill");
        run("keyspace create mill");
        PortClient second = issue("mill/root");
        run("keyspace delete mill");

        assertThat(run("keyspace restore mill --with-users --from " + backup))
                .contains("ringkv keyspace accept-certificates mill");

        assertThatThrownBy(second::all).hasMessageContaining(EARLIER);
        assertThat(cluster.manager("n1").state().access().deleted("mill").lives())
                .hasSize(2)
                .noneMatch(DeletedKeyspace::getAccepted);
    }
}

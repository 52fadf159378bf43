package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static io.ringkv.testing.etcd.RunningMirror.describe;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Backups;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.testing.cluster.CommandOutput;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No command leaves out a mirror that is closed without naming it and exiting with 1. */
final class ClosedMirrorBackupIT {
    private static final String NAMED = "Mirrors left out because .*: standby";

    @Test
    void backupsAndRestoresNameItAndAnArchiveStillHasItsLastState(@TempDir Path directory) {
        Path backup = directory.resolve("backup");
        Path archive = directory.resolve("archive");
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1).withShards(1))) {
            command(cluster, 0, "keyspace create shop");
            command(cluster, 0, "keyspace mirror standby --once --source shop --from-cluster " + cluster.endpoints());
            command(cluster, 0, "backup follow --once " + archive);
            step(cluster, "copy { id: 9 revision: 5 limits {} }");
            step(cluster, "close { id: 9 former_users: 1 }");

            assertThat(command(cluster, 1, "backup create " + backup)).containsPattern(NAMED);
            assertThat(command(cluster, 1, "backup follow --once " + archive)).containsPattern(NAMED);
            assertThat(Backups.check(backup).mirrorsLeftOut()).containsExactly("standby");
            assertThat(CommandOutput.of("backup", "verify", archive)
                            .exitsWith(0)
                            .err())
                    .containsPattern(NAMED);

            step(cluster, "discard: true");
            command(cluster, 0, "backup create " + directory.resolve("next") + " --base " + backup);
            command(cluster, 0, "keyspace delete --yes standby");
            command(cluster, 0, "keyspace restore standby --from " + archive);
            assertThat(describe(cluster, "standby").hasMirror()).isTrue();
            command(cluster, 0, "backup follow --once " + archive);
        }
        Backup checked = Backup.check(backup, Progress.NONE);
        try (EmbeddedCluster restored = EmbeddedCluster.startForRestore(
                EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(1),
                checked.manifest().id(),
                checked.manifest().restoreRevision())) {
            List<Object> restore =
                    new ArrayList<>(List.of("cluster", "bootstrap", "--servers", 1, "--restore", backup));
            restore.add("--managers=" + restored.manager("m1").self().clientAddress());
            assertThat(CommandOutput.of(restore.toArray()).exitsWith(1).err()).containsPattern(NAMED);
            assertThat(CommandOutput.of(restore.toArray()).exitsWith(1).err())
                    .as("a retry")
                    .contains("lacks these mirrors: standby");
            restore.add("--allow-missing-mirrors");
            CommandOutput.of(restore.toArray()).exitsWith(0);
            assertThat(describe(restored, "shop").getName()).isEqualTo("shop");
        }
    }

    private static void step(EmbeddedCluster cluster, String step) {
        Shards.of(cluster.client())
                .keyspace("standby", PortClient.WAIT)
                .administer(
                        describe(cluster, "standby").getId(),
                        PortClient.parse("mirror { " + step + " }", KeyspaceAdminOp.class).toBuilder())
                .join();
    }
}

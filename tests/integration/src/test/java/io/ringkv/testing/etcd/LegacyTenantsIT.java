package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.backup.BackupWriter;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.Feature;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Passwords;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No access outlives its keyspace through a client or a backup of release 0.6. */
final class LegacyTenantsIT extends TenantsWithCertificates {
    @Test
    void aCreationByAClientOfRelease06RecordsAMissedDeletion() {
        create("hostel");
        PortClient former = issue("hostel/root");
        deleteUnrecorded("hostel");
        ChangeRequest setRoot = ChangeRequest.newBuilder()
                .setChangeAccess(AccessChange.newBuilder()
                        .setName("hostel")
                        .setSetRoot(Passwords.ofBcrypt(ByteString.copyFromUtf8("$2a$04$" + "a".repeat(53)))))
                .build();

        cluster.client().admin().change(setRoot, PortClient.WAIT).join();
        createAsRelease06("hostel", 0);

        assertThatThrownBy(former::all).hasMessageContaining(EARLIER);
        assertThat(issue("hostel/root").all().getCount()).isZero();
    }

    private KeyspaceCalls callsOf(String name) {
        return Shards.of(cluster.client()).keyspace(name, PortClient.WAIT);
    }

    /** @param loadRevision 0 for an empty keyspace, and otherwise that of an import or restore */
    private void createAsRelease06(String name, long loadRevision) {
        KeyspaceCalls calls = callsOf(name);
        long id = new SecureRandom().nextLong(1, Long.MAX_VALUE);
        KeyspaceAdminOp.Create.Builder create = KeyspaceAdminOp.Create.newBuilder()
                .setFormerId(calls.describe().join().getId())
                .setLoadRevision(loadRevision);
        calls.administer(id, KeyspaceAdminOp.newBuilder().setCreate(create)).join();
        calls.administer(id, KeyspaceAdminOp.newBuilder().setOpenMillis(0)).join();
        awaitRules();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 50})
    void aClientOfRelease06EndsTheFormerAccessOnAllNodesEachTimeThatItUsesAName(long loadRevision) {
        String name = "inn" + loadRevision;
        create(name);
        for (int owner = 0; owner < 2; owner++) {
            PortClient former = issue(name + "/root");
            assertThat(former.all().getCount()).isZero();
            deleteUnrecorded(name);
            long formerRules = cluster.manager("n1").state().access().version();

            createAsRelease06(name, loadRevision);

            assertThat(callsOf(name).describe().join().getAccessVersion()).isGreaterThan(formerRules);
            create(name);
            assertThatThrownBy(former::all).hasMessageContaining(EARLIER);
        }
    }

    @Test
    void aLoadByAClientOfRelease06KeepsTheOwnerOfAnEmptyKeyspace() {
        run("keyspace create barn");
        KeyspaceCalls calls = callsOf("barn");
        calls.administer(
                        calls.describe().join().getId(),
                        KeyspaceAdminOp.newBuilder().setDeleteUnused(true))
                .join();

        createAsRelease06("barn", 50);

        assertThat(KeyspaceRules.deleted(cluster.manager("n1").state().access().rules(), "barn"))
                .isEmpty();
    }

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

    @Test
    void aDeletionByAClientOfRelease06IsRecordedWithTheIdOfItsKeyspace(@TempDir Path backup) {
        create("legacy");
        PortClient first = issue("legacy/root");
        first.put("owner", "first");
        run("backup create " + backup);
        ChangeRequest deleteUsers = ChangeRequest.newBuilder()
                .setChangeAccess(AccessChange.newBuilder().setName("legacy").setDeleteKeyspace(true))
                .build();
        deleteOnlyTheKeys("legacy");
        for (int attempt = 0; attempt < 2; attempt++) {
            cluster.client().admin().change(deleteUsers, PortClient.WAIT).join();
        }
        create("legacy");
        PortClient second = issue("legacy/root");
        assertThatThrownBy(first::all).hasMessageContaining(EARLIER);

        run("keyspace restore legacy --with-users --from " + backup);

        assertThat(first.all().getCount()).isOne();
        assertThatThrownBy(second::all).hasMessageContaining(EARLIER);
    }
}

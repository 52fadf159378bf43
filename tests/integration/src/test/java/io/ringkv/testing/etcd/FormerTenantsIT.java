package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.KVGrpc;
import io.grpc.StatusException;
import io.ringkv.auth.rules.Policy;
import io.ringkv.auth.rules.SignedToken;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.Role;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.support.restore.Restore;
import io.ringkv.support.restore.UserCopy;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.compat.CertificateClient;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No access outlives its keyspace. The cluster's own authentication is off, so the keyspace default is open. */
final class FormerTenantsIT extends TenantsWithCertificates {
    private static final String OTHER_ID = "is bound to the id of another keyspace";
    private static final String MISSING = "that user or keyspace does not exist";

    @Test
    void theCertificateOrTokenOfAMissingTenantLeadsIntoNoOtherKeyspace() {
        PortClient early = issue("late/root");
        assertThatThrownBy(early::all).hasMessageContaining(MISSING);

        create("late");
        assertThat(early.put("k", "v")).as("issued before its keyspace").isEqualTo(2);

        run("keyspace delete late --yes");
        assertThatThrownBy(early::all).hasMessageContaining(MISSING);
        early.setHeader(
                "token",
                SignedToken.issue(
                        User.newBuilder().setName("late/root").build(),
                        ByteString.copyFromUtf8("secret"),
                        Instant.EPOCH));
        assertThatThrownBy(early::all).hasMessageContaining("invalid auth token");
    }

    @Test
    void aFormerCustomerStaysOutUnlessAnAdminAcceptsItsCertificates() throws Exception {
        create("shop");
        PortClient former = issue("shop/root");
        var stream = former.watch("key: 'k'");
        run("keyspace delete shop");
        create("shop");
        issueFor("shop", "shop/root").put("k", "secret");
        assertThatThrownBy(issue("shop/root")::all).as("whatever its date").hasMessageContaining(OTHER_OWNER);
        assertThatThrownBy(former::all).hasMessageContaining(OTHER_OWNER);
        try {
            assertThat(stream.read()).matches(reply -> reply.getCanceled() && reply.getEventsCount() == 0);
        } catch (StatusException ended) {
            assertThat(ended).hasMessageContaining("does not exist");
        }

        run("keyspace accept-certificates shop");
        assertThat(former.all().getCount()).isOne();
        run("keyspace accept-certificates shop --off");
        assertThatThrownBy(former::all).hasMessageContaining(OTHER_OWNER);
    }

    @Test
    void theHealthCheckOfAFormerCustomerFails() throws Exception {
        create("probed");
        CertificateClient former = new CertificateClient(cluster.tlsDirectory(), "probed/root");
        String address = issue("probed/root").address;
        assertThat(former.statusOf(address, "/health")).isEqualTo(200);

        run("keyspace delete probed --yes");
        assertThat(former.statusOf(address, "/health")).isEqualTo(503);

        create("probed");
        assertThat(former.statusOf(address, "/health")).isEqualTo(503);
        assertThat(former.statusOf(address, "/health?serializable=true")).isEqualTo(200);
    }

    @Test
    void aCertificateWithAnIdOpensOnlyThatKeyspaceAndItsCopies(@TempDir Path backup) {
        create("bound");
        String firstId = idOf("bound");
        PortClient first = issue("bound/root", firstId);
        first.put("owner", "first");
        run("backup create " + backup);
        run("keyspace delete bound --yes");
        create("bound");
        PortClient second = issue("bound/root", idOf("bound"));
        PortClient renewed = issue("bound/root", firstId);

        second.put("owner", "second");
        assertThatThrownBy(first::all).hasMessageContaining(OTHER_ID);
        assertThatThrownBy(renewed::all).hasMessageContaining(OTHER_ID);
        assertThatThrownBy(() -> renewed.ask(AuthGrpc.getRoleAddMethod(), "name: 'backdoor'"))
                .hasMessageContaining(OTHER_ID);

        run("keyspace delete bound --yes");
        run("keyspace restore bound --with-users --from " + backup);
        assertThat(renewed.all().getCount()).isOne();
        assertThatThrownBy(second::all).hasMessageContaining(OTHER_ID);

        run("keyspace delete bound --yes --keep-users");
        run("keyspace create bound");
        assertThat(first.all().getCount()).as("handed over").isZero();
    }

    @Test
    void customersThatWereFilledFromOneTemplateStayApart(@TempDir Path backups) {
        create("template");
        run("backup create " + backups.resolve("template"));
        String fill = "keyspace restore filled --source template --with-users --from " + backups.resolve("template");
        run(fill);
        PortClient plain = issue("filled/root");
        PortClient bound = issue("filled/root", idOf("filled"));
        run("keyspace delete filled --yes");
        run(fill);
        run("backup create " + backups.resolve("second"));

        run("keyspace delete filled --yes");
        run("keyspace restore filled --with-users --from " + backups.resolve("second"));

        assertThatThrownBy(plain::all).hasMessageContaining(OTHER_OWNER);
        assertThatThrownBy(bound::all).hasMessageContaining(OTHER_ID);
    }

    /** The name may have gone to another customer in the cluster that has taken over. */
    @Test
    void aFencedKeyspaceRefusesCertificatesWithoutAnId() {
        create("moved");
        KeyspaceCalls calls = Shards.of(cluster.client()).keyspace("moved", PortClient.WAIT);
        long id = calls.describe().join().getId();
        KeyspaceAlarm fence = KeyspaceMirrors.alarmOf(
                KeyspaceMirrors.fenceOf(KeyspaceMirror.newBuilder().setTag(1).build()));
        calls.administer(id, KeyspaceAdminOp.newBuilder().setRaise(fence)).join();
        PortClient later = issue("moved/root");

        assertThatThrownBy(later::all).hasMessageContaining(OTHER_OWNER);
        assertThat(issue("moved/root", idOf("moved")).all().getCount()).isZero();

        calls.administer(id, KeyspaceAdminOp.newBuilder().setDisarm(fence)).join();
        later.put("k", "v");
    }

    @Test
    void aMirrorRefusesCertificatesWithoutAnIdUntilAnAdminAcceptsThem() {
        try (EmbeddedCluster primary =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1).withShards(1))) {
            Keyspaces source = Keyspaces.of(primary.client());
            String id = source.create("copied", WITH_ROOT).join().keyspace().id();
            PortClient unbound = issue("copied/root");
            run("keyspace mirror copied --once --from-cluster " + primary.endpoints());
            String read = "key: 'k' serializable: true";

            assertThat(issue("copied/root", id)
                            .ask(KVGrpc.getRangeMethod(), read)
                            .getCount())
                    .isZero();
            assertThatThrownBy(() -> unbound.ask(KVGrpc.getRangeMethod(), read)).hasMessageContaining(OTHER_OWNER);
            run("keyspace accept-certificates copied");
            assertThat(unbound.ask(KVGrpc.getRangeMethod(), read).getCount()).isZero();
        }
    }

    @Test
    void aUserOfTheClusterLosesItsGrantsAndItsCertificate() {
        create("mall");
        run("role add kube");
        run("role grant kube readwrite --all-keys --keyspace mall");
        run("user add kube --role kube --no-password --certificate");
        run("user keyspace kube mall");
        PortClient former = issue("kube");
        former.put("k", "v");

        run("keyspace delete mall --yes");
        create("mall");
        PortClient next = issueFor("mall", "kube");
        assertThatThrownBy(next::all).hasMessageContaining("permission denied");

        run("role grant kube readwrite --all-keys --keyspace mall");
        assertThat(next.all().getCount()).isZero();
        assertThatThrownBy(former::all).hasMessageContaining(OTHER_OWNER);
    }

    @Test
    void anInterruptedLoadHasInstalledTheUsersOnlyIfTheRolesAreThoseOfItsSourceToo() {
        create("twice");
        AccessRules own = KeyspaceRules.of(
                cluster.manager(cluster.runningManagers().getFirst())
                        .state()
                        .access()
                        .rules(),
                "twice");
        AccessRules wider = own.toBuilder()
                .addRoles(Role.newBuilder().setName("twice/revoked"))
                .build();
        KeyspaceRecord loading = KeyspaceRecord.newBuilder()
                .setState(KeyspaceRecord.State.LOADING)
                .build();
        UserCopy copy =
                new UserCopy(cluster.client(), Shards.of(cluster.client()).keyspace("twice", PortClient.WAIT), _ -> {});

        assertThat(copy.wasInterrupted(loading, UserCopy.Source.of(own))).isTrue();
        assertThat(copy.wasInterrupted(loading, UserCopy.Source.of(wider))).isFalse();
    }

    @Test
    void certificatesWithoutAnIdCannotBeRefusedForANameWithOneOwner() {
        create("only");

        assertThat(PortClient.command(cluster, 4, "keyspace accept-certificates only --off"))
                .contains("still open keyspace only");
    }

    @Test
    void aCreationWithARootCompletesAnInterruptedDeletion() {
        create("half");
        PortClient former = issue("half/root");
        deleteOnlyTheKeys("half");

        create("half");

        assertThatThrownBy(former::all).hasMessageContaining(OTHER_OWNER);
    }

    @Test
    void aCreationWithoutARootKeepsTheUsersAndTheProtectionThatAreLeft() {
        create("kept");
        PortClient owner = issue("kept/root");
        deleteOnlyTheKeys("kept");
        assertThat(run("keyspace create kept")).contains("has left users or roles");
        owner.put("k", "v");

        deleteOnlyTheKeys("kept");
        Keyspaces.of(cluster.client())
                .create("kept", KeyspaceSettings.defaults())
                .join();
        awaitRules();

        assertThat(owner.all().getCount()).isZero();
        assertThat(KeyspaceRules.isProtected(
                        cluster.manager("n1").state().access().rules(), "kept"))
                .isTrue();
    }

    @Test
    void aCreationNamesTheRolesWhoseGrantsItRevokes() {
        create("farm");
        deleteUnrecorded("farm");
        run("role add farmer");
        run("role grant farmer readwrite --all-keys --keyspace farm");
        assertThat(run("keyspace create farm")).contains("have lost their grants", "farmer");

        run("role grant farmer readwrite --all-keys --keyspace farm");
        run("keyspace delete farm");
        assertThat(run("keyspace create farm")).as("after a recorded deletion").doesNotContain("Warning");
    }

    @Test
    void aLoadForANewCustomerRecordsAMissedDeletion(@TempDir Path backups) {
        create("newcomer");
        run("backup create " + backups.resolve("new"));
        create("inn");
        PortClient former = issue("inn/root");
        deleteUnrecorded("inn");

        run("keyspace restore inn --source newcomer --with-users --from " + backups.resolve("new"));

        assertThatThrownBy(former::all).hasMessageContaining(OTHER_OWNER);
        assertThat(issueFor("inn", "inn/root").all().getCount()).isZero();
    }

    @Test
    void eachRestoreOfOneBackupContinuesItsCustomer(@TempDir Path backup) {
        create("twice");
        run("role add twice");
        run("role grant twice readwrite --all-keys --keyspace twice");
        PortClient owner = issue("twice/root");
        owner.put("k", "v");
        run("backup create " + backup);

        for (int round = 0; round < 2; round++) {
            PortClient later = issue("twice/root");
            run("keyspace delete twice --yes");
            // It fails if the grant has not returned.
            run("keyspace restore twice --with-users --from " + backup);

            assertThat(owner.all().getCount()).isOne();
            assertThat(later.all().getCount()).isOne();
        }
    }

    @Test
    void aRestoreIntoAKeyspaceThatWasCreatedForItsKeptUsersAdmitsThem(@TempDir Path backup) {
        create("heir");
        PortClient owner = issue("heir/root");
        owner.put("k", "v");
        run("backup create " + backup);
        run("keyspace delete heir --yes --keep-users");
        run("keyspace create heir");

        assertThat(run("keyspace restore heir --from " + backup)).doesNotContain("certificates");

        assertThat(owner.all().getCount()).isOne();
    }

    @Test
    void aRestoreEndsTheEmptyKeyspaceOfALaterCustomer(@TempDir Path backup) {
        create("lent");
        PortClient first = issueFor("lent", "lent/root");
        first.put("owner", "first");
        run("backup create " + backup);
        run("keyspace delete lent --yes");
        create("lent");
        PortClient second = issueFor("lent", "lent/root");
        PortClient unbound = issue("lent/root");

        for (int round = 0; round < 2; round++) {
            run("keyspace restore lent --with-users --from " + backup);

            assertThat(first.all().getCount()).isOne();
            assertThatThrownBy(second::all).hasMessageContaining(OTHER_ID);
            assertThatThrownBy(unbound::all).hasMessageContaining(OTHER_OWNER);
            run("keyspace delete lent --yes");
        }
    }

    @Test
    void aLoadOfAnUnknownOwnerEndsAnEmptyKeyspaceOnlyIfItsNameWasUsedBefore(@TempDir Path backup) {
        create("unknown");
        run("backup create " + backup);
        create("reused");
        run("keyspace delete reused");
        create("reused");
        create("prepared");
        PortClient later = issue("reused/root");
        PortClient only = issue("prepared/root");

        String load = " --source unknown --with-users --from " + backup;
        assertThat(run("keyspace restore reused" + load)).contains("certificates and grants have ended");
        run("keyspace restore prepared" + load);

        assertThatThrownBy(later::all).hasMessageContaining(OTHER_OWNER);
        assertThat(only.all().getCount()).isZero();
    }

    @Test
    void theRestoreOfAClusterFailsIfItLacksTheDeletions(@TempDir Path directory) {
        create("past");
        run("keyspace delete past");
        run("backup create " + directory);
        Backup backup = Backup.check(directory, Progress.NONE);
        Shards forgetful = shardsWith(Map.of(
                "installUsers",
                true,
                "users",
                backup.users().toBuilder().clearDeletedKeyspaces().build()));

        assertThatThrownBy(new Restore(backup, forgetful, PortClient.WAIT, Progress.NONE)::loadAndVerify)
                .hasMessageContaining("differ from those of the backup");
    }

    @Test
    void keptUsersAndARestoreContinueOnlyTheirOwnCustomer(@TempDir Path backups) {
        create("bank");
        PortClient first = issueFor("bank", "bank/root");
        first.put("owner", "first");
        run("keyspace delete bank --yes --keep-users");
        run("keyspace create bank");
        first.put("owner", "first");
        run("backup create " + backups.resolve("first"));

        run("keyspace delete bank --yes");
        create("bank");
        PortClient second = issueFor("bank", "bank/root");
        second.put("owner", "second");
        run("keyspace delete bank --yes");
        run("keyspace restore bank --with-users --from " + backups.resolve("first"));

        assertThat(first.ask(KVGrpc.getRangeMethod(), "key: 'owner'")
                        .getKvs(0)
                        .getValue()
                        .toStringUtf8())
                .isEqualTo("first");
        assertThatThrownBy(second::all).hasMessageContaining(OTHER_ID);
        assertThatThrownBy(issue("bank/root")::all).hasMessageContaining(OTHER_OWNER);
    }

    @Test
    void aChangeOfUsersThatWasOnItsWayDuringTheDeletionIsRefused() {
        create("racy");
        ChangeRequest late = ChangeRequest.newBuilder()
                .setChangeAccess(AccessChange.newBuilder()
                        .setName("racy/backdoor")
                        .setAddRole(true)
                        .setDeletedMillis(0))
                .build();
        run("keyspace delete racy");
        create("racy");

        assertThatThrownBy(() ->
                        cluster.client().admin().change(late, PortClient.WAIT).join())
                .hasMessageContaining("was deleted during the call");
    }

    @Test
    void aTokenEndsWithItsUserEvenIfTheNextOneHasTheSameHash() {
        create("same");
        Policy rules = cluster.server("n1").access().policy();
        PortClient former = issue("nobody");
        former.setHeader(
                "token", SignedToken.issue(rules.user("same/root"), rules.tokenSecret("same/root"), Instant.now()));
        run("keyspace delete same --keep-users");
        run("keyspace create same");
        former.put("k", "v");

        run("keyspace delete same --yes");
        create("same");
        assertThatThrownBy(former::all).hasMessageContaining("invalid auth token");
        assertThat(cluster.server("n1").access().policy().keyspaceOfUser("same/unknown"))
                .isEqualTo("same");
    }
}

package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.MaintenanceGrpc;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.backup.Shards;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A server that cannot reach the managers keeps its former access rules, and still reaches the shards. */
final class CutOffPortIT {
    private static final String GONE = "does not exist";

    @Test
    void aFormerCustomerDoesNotReachTheNextKeyspaceOfItsNameThroughIt() throws Exception {
        try (EmbeddedCluster cluster = start()) {
            Keyspaces keyspaces = Keyspaces.of(cluster.client());
            KeyspaceSettings settings = KeyspaceSettings.defaults().withRootPassword(BadNeighbour.PASSWORD);
            keyspaces.create("shop", settings).join();
            awaitRules(cluster, "s3");
            try (PortClient former = signIn(cluster, "s3")) {
                former.put("k", "former");
                long formerRules = cluster.server("s3").access().policy().version();
                cluster.cutLink("s3", "m1");
                keyspaces.delete("shop").join();
                keyspaces.create("shop", settings).join();
                awaitRules(cluster, "s1");
                try (PortClient next = signIn(cluster, "s1")) {
                    next.put("k", "secret");

                    assertThatThrownBy(former::all).hasMessageContaining(GONE);
                    assertThatThrownBy(() -> former.put("k", "stolen")).hasMessageContaining(GONE);
                    assertThatThrownBy(() -> former.ask(KVGrpc.getRangeMethod(), "key: 'k' serializable: true"))
                            .hasMessageContaining(GONE);
                    assertThatThrownBy(() -> former.ask(
                                    MaintenanceGrpc.getAlarmMethod(), "action: ACTIVATE memberID: 1 alarm: NOSPACE"))
                            .hasMessageContaining(GONE);
                    assertThatThrownBy(() -> former.ask(MaintenanceGrpc.getStatusMethod(), ""))
                            .hasMessageContaining(GONE);
                    assertThatThrownBy(() -> former.watch("key: 'k'").read()).hasMessageContaining(GONE);
                    assertThat(cluster.server("s3").access().policy().version()).isEqualTo(formerRules);
                    assertThat(next.all().getKvs(0).getValue().toStringUtf8()).isEqualTo("secret");
                }

                cluster.heal();
                awaitRules(cluster, "s3");
                assertThatThrownBy(former::all).hasMessageContaining("invalid auth token");
            }
            try (PortClient next = signIn(cluster, "s3")) {
                assertThat(next.all().getCount()).isOne();
            }
        }
    }

    @Test
    void aMirrorTakesANewCopyWithoutItAndKeepsItsFormerUsersOut() {
        try (EmbeddedCluster cluster = start()) {
            String mirror = "keyspace mirror standby --once --source shop --from-cluster " + cluster.endpoints();
            Keyspaces keyspaces = Keyspaces.of(cluster.client());
            KeyspaceSettings settings = KeyspaceSettings.defaults().withRootPassword(BadNeighbour.PASSWORD);
            keyspaces.create("shop", settings).join();
            PortClient.command(cluster, 0, mirror);
            try (PortClient former = signIn(cluster, "s3", "standby")) {
                former.ask(KVGrpc.getRangeMethod(), "key: 'k' serializable: true");
                cluster.cutLink("s3", "m1");
                keyspaces.delete("shop").join();
                keyspaces.create("shop", settings).join();
                awaitRules(cluster, "s1");
                try (PortClient next = signIn(cluster, "s1")) {
                    next.put("k", "secret");
                }

                PortClient.command(cluster, 0, mirror + " --accept-source");

                PortClient.command(cluster, 0, "keyspace promote standby --force");
                awaitRules(cluster, "s1");
                try (PortClient next = signIn(cluster, "s1", "standby")) {
                    assertThat(next.all().getKvs(0).getValue().toStringUtf8()).isEqualTo("secret");
                }
                assertThatThrownBy(former::all).hasMessageContaining(GONE);
                assertThatThrownBy(() -> former.put("k", "stolen")).hasMessageContaining(GONE);

                cluster.heal();
                awaitRules(cluster, "s3");
                assertThatThrownBy(former::all).hasMessageContaining("invalid auth token");
            }
        }
    }

    /** What brings a protection to a mirror. */
    enum Arrival {
        FIRST_COPY,
        ACCEPTED_SOURCE,
        CHANGE_OF_USERS
    }

    @ParameterizedTest
    @EnumSource
    void aMirrorGetsItsProtectionWithoutItAndIsNeverOpenThere(Arrival arrival, @TempDir Path backup) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options().withServerSetting("etcd.keyspace", "standby"));
                PortClient anybody = new PortClient(cluster, "s3", "etcd")) {
            String mirror = "keyspace mirror standby --once --source shop --from-cluster " + cluster.endpoints();
            PortClient.command(cluster, 0, "keyspace create shop");
            PortClient.command(cluster, 0, "backup create " + backup);
            Shards.of(cluster.client())
                    .keyspace("shop", PortClient.WAIT)
                    .write(PortClient.parse("txn { then { put { key: 'k' } } }", KeyspaceWriteOp.class).toBuilder())
                    .join();
            if (arrival != Arrival.FIRST_COPY) {
                PortClient.command(cluster, 0, mirror);
            }
            cluster.cutLink("s3", "m1");
            if (arrival == Arrival.ACCEPTED_SOURCE) {
                PortClient.command(cluster, 0, "keyspace delete shop --yes --keep-users");
                PortClient.command(cluster, 0, "keyspace restore shop --from " + backup);
            }
            Keyspaces.of(cluster.client())
                    .update("shop", KeyspaceSettings.defaults().withRootPassword(BadNeighbour.PASSWORD))
                    .join();

            PortClient.command(cluster, 0, mirror + (arrival == Arrival.ACCEPTED_SOURCE ? " --accept-source" : ""));

            PortClient.command(cluster, 0, "keyspace promote standby --force");
            assertThatThrownBy(anybody::all).hasMessageContaining(GONE);
            assertThatThrownBy(() -> anybody.put("k", "stolen")).hasMessageContaining(GONE);
            cluster.heal();
            awaitRules(cluster, "s3");
            assertThatThrownBy(anybody::all).hasMessageContaining("user name is empty");
        }
    }

    private static EmbeddedCluster start() {
        return EmbeddedCluster.start(options());
    }

    private static EmbeddedClusterOptions options() {
        return EmbeddedClusterOptions.ofServers(3).withManagers(1).withShards(1).withServerSetting("etcd.port", "0");
    }

    private static PortClient signIn(EmbeddedCluster cluster, String server) {
        return signIn(cluster, server, "shop");
    }

    private static PortClient signIn(EmbeddedCluster cluster, String server, String keyspace) {
        return Neighbour.signIn(
                Objects.requireNonNull(
                        cluster.server(server).gateway().addresses().get("etcd")),
                keyspace + "/root");
    }

    private static void awaitRules(EmbeddedCluster cluster, String server) {
        long version = cluster.manager("m1").state().access().version();
        EmbeddedCluster.await(
                PortClient.WAIT, () -> cluster.server(server).access().storedVersion() >= version, () -> "the rules");
    }
}

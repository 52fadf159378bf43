package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.KVGrpc;
import io.grpc.StatusException;
import io.ringkv.auth.rules.SignedToken;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.operation.KeyspaceCalls;
import io.ringkv.process.tls.CertificateAuthority;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.User;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No access outlives its keyspace. The cluster's own authentication is off, so the keyspace default is open. */
final class FormerTenantsIT {
    private static final String EARLIER = "was issued before the former keyspace";
    private static final String MISSING = "that user or keyspace does not exist";
    private static final KeyspaceSettings WITH_ROOT =
            KeyspaceSettings.defaults().withRootPasswordHash("$2b$04$" + "a".repeat(21) + "." + "a".repeat(31));

    private static EmbeddedCluster cluster;

    private final List<PortClient> ports = new ArrayList<>();

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1).withShards(1).withTls(true).withServerSetting("etcd.port", "0"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @AfterEach
    void disconnect() {
        ports.forEach(PortClient::close);
    }

    /** Connects with a certificate that is issued now. */
    private PortClient issue(String user) {
        Path files = cluster.tlsDirectory();
        String name = user.replace('/', '_') + ports.size();
        new CertificateAuthority(files, Instant.now(), new SecureRandom()).issueClient(name, user, Duration.ofDays(1));
        TlsOptions tls = TlsOptions.trusting(files.resolve("ca.crt"))
                .withCertificate(files.resolve(name + ".crt"), files.resolve(name + ".key"));
        ports.add(new PortClient(cluster, "n1", "etcd", Optional.of(tls)));
        return ports.get(ports.size() - 1);
    }

    private static void create(String name) {
        Keyspaces.of(cluster.client()).create(name, WITH_ROOT).join();
        awaitRules();
    }

    private static void run(String words) {
        command(cluster, 0, words);
        awaitRules();
    }

    private static void awaitRules() {
        long version = cluster.manager("n1").state().access().version();
        EmbeddedCluster.await(
                PortClient.WAIT, () -> cluster.server("n1").access().storedVersion() >= version, () -> "the rules");
    }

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
        PortClient next = issue("shop/root");
        create("shop");

        next.put("k", "secret");
        assertThatThrownBy(former::all).hasMessageContaining(EARLIER);
        try {
            assertThat(stream.read()).matches(reply -> reply.getCanceled() && reply.getEventsCount() == 0);
        } catch (StatusException ended) {
            assertThat(ended).hasMessageContaining("does not exist");
        }

        run("keyspace accept-certificates shop");
        assertThat(former.all().getCount()).isOne();
        run("keyspace accept-certificates shop --off");
        assertThatThrownBy(former::all).hasMessageContaining(EARLIER);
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
        PortClient next = issue("kube");
        assertThatThrownBy(next::all).hasMessageContaining("permission denied");

        run("role grant kube readwrite --all-keys --keyspace mall");
        assertThat(next.all().getCount()).isZero();
        assertThatThrownBy(former::all).hasMessageContaining(EARLIER);
    }

    @Test
    void aCreationCompletesAnInterruptedDeletion() {
        create("half");
        PortClient former = issue("half/root");
        KeyspaceCalls calls = Shards.of(cluster.client()).keyspace("half", PortClient.WAIT);
        calls.administer(
                        calls.describe().join().getId(),
                        KeyspaceAdminOp.newBuilder().setDelete(true))
                .join();

        run("keyspace create half");

        assertThatThrownBy(former::all).hasMessageContaining(MISSING);
    }

    @Test
    void keptUsersAndARestoreContinueOnlyTheirOwnCustomer(@TempDir Path backups) {
        create("bank");
        PortClient first = issue("bank/root");
        first.put("owner", "first");
        run("keyspace delete bank --yes --keep-users");
        run("keyspace create bank");
        first.put("owner", "first");
        run("backup create " + backups.resolve("first"));

        run("keyspace delete bank --yes");
        create("bank");
        PortClient second = issue("bank/root");
        second.put("owner", "second");
        run("keyspace delete bank --yes");
        run("keyspace restore bank --with-users --from " + backups.resolve("first"));

        assertThat(first.ask(KVGrpc.getRangeMethod(), "key: 'owner'")
                        .getKvs(0)
                        .getValue()
                        .toStringUtf8())
                .isEqualTo("first");
        assertThatThrownBy(second::all).hasMessageContaining(EARLIER);
    }
}

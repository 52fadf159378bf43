package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.ClusterGrpc;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LockGrpc;
import com.ibm.etcd.api.WatchCreateRequest;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.ringkv.auth.rules.Policy;
import io.ringkv.auth.rules.SignedToken;
import io.ringkv.client.Credentials;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** TLS, sign-in, rights and the audit log on the etcd port. */
final class EtcdAccessIT {
    private static final String DENIED = "etcdserver: permission denied";

    private static Path directory;
    private static EmbeddedCluster cluster;
    private static TlsOptions tls;

    @BeforeAll
    static void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(2)
                .withManagers(1)
                .withShards(1)
                .withTls(true)
                .withDirectory(directory.resolve("cluster"))
                .withServerSetting("etcd.port", "0")
                .withServerSetting("etcd.keyspace-ports", "default=0"));
        tls = TlsOptions.trusting(cluster.tlsDirectory().resolve("ca.crt"));
        cluster.enableAuthentication();
        Files.writeString(directory.resolve("password"), "correct horse");
        command(cluster, 0, "keyspace create orders");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static void change(String words) {
        command(cluster, 0, words);
        long version = cluster.manager("m1").state().access().version();
        EmbeddedCluster.await(
                PortClient.WAIT,
                () -> cluster.runningServers().stream()
                        .allMatch(name -> cluster.server(name).access().storedVersion() >= version),
                () -> "the rules");
    }

    /**
     * Adds a user with all native keys, and the prefix {@code own/} in the keyspace {@code orders}. Returns its token.
     */
    private static String addUser(String name) {
        Credentials credentials = cluster.addUser(name, "");
        change("role grant " + name + " readwrite own/ --keyspace orders");
        change("user keyspace " + name + " orders");
        return credentials.authorization().substring("Bearer ".length());
    }

    private static PortClient connect(String server, String port) {
        return new PortClient(cluster, server, port, Optional.of(tls));
    }

    private static String signIn(PortClient port, String name, String password) {
        return port.ask(AuthGrpc.getAuthenticateMethod(), "name: '%s' password: '%s'".formatted(name, password))
                .getToken();
    }

    @Test
    void aCallerNeedsTlsAndAUser() throws Exception {
        Path files = cluster.tlsDirectory();
        try (PortClient plain = new PortClient(cluster, "s1", "etcd");
                PortClient anonymous = connect("s1", "etcd");
                PortClient admin = new PortClient(
                        cluster,
                        "s1",
                        "etcd",
                        Optional.of(tls.withCertificate(files.resolve("client.crt"), files.resolve("client.key"))))) {
            assertThatThrownBy(() -> plain.ask(ClusterGrpc.getMemberListMethod(), ""))
                    .isInstanceOf(StatusRuntimeException.class);
            assertThat(plain.json("/v3/cluster/member/list", "")).contains("TLS_REQUIRED");
            assertThatThrownBy(anonymous::all).hasMessageEndingWith("etcdserver: user name is empty");
            assertThat(anonymous.ask(ClusterGrpc.getMemberListMethod(), "").toString())
                    .contains("https://" + anonymous.address);
            assertThat(admin.put("k", "v")).isEqualTo(2);
        }
    }

    @Test
    void aTokenWorksOnEveryServerUntilThePasswordChanges() throws Exception {
        addUser("shop");
        change("user passwd shop --new-password-file " + directory.resolve("password"));
        try (PortClient first = connect("s1", "etcd");
                PortClient second = connect("s2", "etcd")) {
            assertThatThrownBy(() -> signIn(first, "shop", "wrong")).hasMessageContaining("authentication failed");
            String token = signIn(first, "shop", "correct horse");
            Policy policy = cluster.server("s2").access().policy();
            for (String invalid : List.of(
                    "x",
                    token.replace("shop", "admin"),
                    token.replace(".1", ".2"),
                    SignedToken.issue(
                            policy.user("shop"),
                            policy.memberSecret(),
                            Instant.now().minusSeconds(3_601)))) {
                second.setHeader("token", invalid);
                assertThatThrownBy(() -> second.put("own/1", ""))
                        .hasMessageEndingWith("etcdserver: invalid auth token");
            }
            // The last of these has only expired.
            assertThat(second.watch(PortClient.parse("key: 'own/1'", WatchCreateRequest.class))
                            .read()
                            .getCancelReason())
                    .endsWith("invalid auth token");
            assertThat(second.ask(
                                    LeaseGrpc.getLeaseKeepAliveMethod().toBuilder()
                                            .setType(MethodDescriptor.MethodType.UNARY)
                                            .build(),
                                    "ID: 99")
                            .getID())
                    .isEqualTo(99);
            second.setHeader("token", token);
            assertThat(second.put("own/1", "")).isPositive();

            change("user passwd shop --delete");
            assertThatThrownBy(() -> second.put("own/1", "")).hasMessageEndingWith("etcdserver: invalid auth token");
        }
    }

    @Test
    void aUserReachesOnlyItsPrefixInItsKeyspace() throws Exception {
        String token = addUser("clerk");
        try (PortClient port = connect("s1", "etcd");
                PortClient other = connect("s1", "etcd-default")) {
            port.setHeader("authorization", signIn(port, "clerk", token));
            other.setHeader("token", token);
            assertThatThrownBy(() -> other.put("own/1", "")).hasMessageEndingWith(DENIED);
            assertThatThrownBy(() -> other.ask(LeaseGrpc.getLeaseLeasesMethod(), ""))
                    .hasMessageEndingWith(DENIED);
            assertThatThrownBy(port::all).hasMessageEndingWith(DENIED);
            assertThatThrownBy(() -> port.ask(KVGrpc.getCompactMethod(), "revision: 1"))
                    .hasMessageEndingWith(DENIED);
            assertThatThrownBy(() -> port.ask(LockGrpc.getLockMethod(), "name: 'x'"))
                    .hasMessageEndingWith(DENIED);
            for (String txn : List.of(
                    "compare { key: 'x' }",
                    "failure { request_txn { failure { request_put { key: 'x' } } } }",
                    "success { request_delete_range { key: 'own/' range_end: 'own1' } }")) {
                assertThatThrownBy(() -> port.ask(KVGrpc.getTxnMethod(), txn)).hasMessageEndingWith(DENIED);
            }
            assertThat(port.watch(PortClient.parse("key: 'x'", WatchCreateRequest.class))
                            .read()
                            .getCancelReason())
                    .endsWith(DENIED);

            var watch = port.watch("key: 'own/2'");
            port.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 1 TTL: 999");
            change("role revoke clerk read own/ --keyspace orders");
            port.ask(KVGrpc.getPutMethod(), "key: 'own/2' lease: 1");
            assertThat(watch.read()).matches(reply -> reply.getCanceled() && reply.getEventsCount() == 0);
            assertThatThrownBy(() -> port.ask(KVGrpc.getPutMethod(), "key: 'own/2' prev_kv: true"))
                    .hasMessageEndingWith(DENIED);
            assertThatThrownBy(() -> port.ask(LeaseGrpc.getLeaseTimeToLiveMethod(), "ID: 1 keys: true"))
                    .hasMessageEndingWith(DENIED);
            change("role grant clerk read own/ --keyspace orders");
            change("role revoke clerk write own/ --keyspace orders");
            assertThatThrownBy(() -> port.ask(LeaseGrpc.getLeaseRevokeMethod(), "ID: 1"))
                    .hasMessageEndingWith(DENIED);
        }
        EmbeddedCluster.await(
                PortClient.WAIT,
                () -> audit().contains("KV/Put without a right in keyspace default"),
                EtcdAccessIT::audit);
    }

    @Test
    void theRootOfAKeyspaceManagesOnlyItsOwnUsers() throws Exception {
        addUser("cashier");
        Path files = cluster.tlsDirectory();
        try (PortClient admin = new PortClient(
                        cluster,
                        "s1",
                        "etcd",
                        Optional.of(tls.withCertificate(files.resolve("client.crt"), files.resolve("client.key"))));
                PortClient root = connect("s1", "etcd")) {
            assertThatThrownBy(() -> admin.ask(AuthGrpc.getAuthEnableMethod(), ""))
                    .hasMessageEndingWith("etcdserver: root user does not exist");
            change("user add orders/root --role orders/root --new-password-file " + directory.resolve("password"));
            String token = signIn(root, "orders/root", "correct horse");
            root.setHeader("token", token);

            root.ask(AuthGrpc.getUserAddMethod(), "name: 'zoë' password: '1'");
            root.ask(AuthGrpc.getRoleAddMethod(), "name: 'admin'");
            root.ask(AuthGrpc.getRoleGrantPermissionMethod(), "name: 'admin' perm { key: 'a' range_end: 'c' }");
            root.ask(AuthGrpc.getUserGrantRoleMethod(), "user: 'zoë' role: 'admin'");

            assertThat(root.ask(AuthGrpc.getUserListMethod(), "").getUsersList())
                    .containsExactly("root", "zoë");
            assertThat(admin.ask(AuthGrpc.getUserListMethod(), "").getUsersList())
                    .isEmpty();
            assertThatThrownBy(() -> root.ask(AuthGrpc.getUserDeleteMethod(), "name: 'cashier'"))
                    .hasMessageEndingWith("etcdserver: user name not found");
            assertThatThrownBy(() -> root.ask(AuthGrpc.getAuthDisableMethod(), ""))
                    .hasMessageContaining("whole cluster");
            assertThat(command(cluster, 0, "role list")).contains("orders/admin", "a (up to c) in keyspace orders");
            try (PortClient other = connect("s1", "etcd-default")) {
                other.setHeader("token", token);
                assertThatThrownBy(other::all).hasMessageEndingWith(DENIED);
            }
            root.setHeader("token", signIn(root, "orders/zoë", "1"));
            assertThat(root.ask(KVGrpc.getRangeMethod(), "key: 'b'").getCount()).isZero();
            assertThat(root.ask(AuthGrpc.getRoleGetMethod(), "role: 'admin'").getPermCount())
                    .isOne();
            assertThatThrownBy(() -> root.put("b", "")).hasMessageEndingWith(DENIED);
            assertThatThrownBy(() -> root.ask(AuthGrpc.getUserListMethod(), "")).hasMessageEndingWith(DENIED);
        }
    }

    @Test
    void aRightInAKeyspaceGivesNoneOnNativeKeys() {
        Credentials tenant = cluster.addUser("tenant", "native/");
        change("role grant tenant readwrite --all-keys --keyspace orders");
        try (RingKvClient client = cluster.newClient(tenant)) {
            assertThatThrownBy(() -> client.blocking().get("k")).hasMessageStartingWith("PERMISSION_DENIED");
        }
    }

    private static String audit() {
        try {
            return Files.readString(directory.resolve("cluster/s1/audit.log"));
        } catch (IOException notYet) {
            return notYet.toString();
        }
    }
}

package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.KVGrpc;
import io.ringkv.auth.AccessControl;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.Passwords;
import io.ringkv.rpc.support.Secrets;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.compat.CapturedLog;
import io.ringkv.testing.compat.PortRequests;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a tenant writes stays text, and bounded, wherever an operator reads it. */
final class TenantTextIT {
    private static Path directory;
    private static EmbeddedCluster cluster;
    private static PortClient root;

    @BeforeAll
    static void start(@TempDir Path temporary) {
        directory = temporary;
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1)
                .withShards(1)
                .withDirectory(directory)
                .withServerSetting("etcd.port", "0"));
        String hash = Passwords.bcrypt(BadNeighbour.PASSWORD).getHash().toStringUtf8();
        Keyspaces.of(cluster.client())
                .create("shop", KeyspaceSettings.defaults().withRootPasswordHash(hash))
                .join();
        long version = cluster.manager("n1").state().access().version();
        EmbeddedCluster.await(
                PortClient.WAIT, () -> cluster.server("n1").access().storedVersion() >= version, () -> "the rules");
        root = Neighbour.signIn(address("etcd"), "shop/root");
    }

    @AfterAll
    static void stop() {
        root.close();
        cluster.close();
    }

    private static String address(String port) {
        return Objects.requireNonNull(cluster.server("n1").gateway().addresses().get(port));
    }

    private static String console() {
        return PortRequests.http(address("http"), "GET /console/cluster", HttpResponse.BodyHandlers.ofString())
                .body();
    }

    @Test
    void aRolesNameStaysInsideItsFieldOfTheLog() {
        try (CapturedLog log = new CapturedLog()) {
            root.ask(AuthGrpc.getRoleAddMethod(), "name: 'x\" event=made-up'");

            assertThat(log.matching("made-up")).singleElement().asString().endsWith("shop/x\\\" event=made-up\"");
        }
    }

    @Test
    void theHistoryAndTheConsoleShowANameUnchangedAndCutOffALongKey() {
        root.ask(AuthGrpc.getRoleAddMethod(), "name: 'my server'");
        root.ask(
                AuthGrpc.getRoleGrantPermissionMethod(), "name: 'my server' perm { key: '" + "k".repeat(4_000) + "' }");

        EmbeddedCluster.await(PortClient.WAIT, () -> console().contains("kkk"), TenantTextIT::console);
        for (String shown : new String[] {console(), command(cluster, 0, "ring history --all")}) {
            assertThat(shown).contains("add role shop/my server", "kkk...").doesNotContain("k".repeat(1_001));
        }
    }

    @Test
    void doctorNamesOnlySomeOfATenantsUsers() {
        User user = User.newBuilder().setPassword(Secrets.hash("", 1_000)).build();
        IntStream.range(0, 25)
                .mapToObj(each -> ChangeRequest.newBuilder()
                        .setChangeAccess(AccessChange.newBuilder()
                                .setName("shop/empty" + each)
                                .setAddUser(user))
                        .build())
                .forEach(change ->
                        cluster.client().admin().change(change, PortClient.WAIT).join());

        assertThat(command(cluster, 8, "doctor")).containsPattern("empty password: .* and 5 more\\R");
    }

    @Test
    void aFailingCallThatIsRepeatedLeavesTheAdminsCommandsInTheAuditLog() throws IOException {
        String name = "n".repeat(300);
        BadNeighbour.addUser(root, name);
        root.ask(AuthGrpc.getUserGrantRoleMethod(), "user: '" + name + "' role: 'root'");
        Path excess = directory.resolve("n1/audit-excess.log");
        try (PortClient job = Neighbour.signIn(address("etcd"), "shop/" + name)) {
            for (int call = 0; call < 2_500; call++) {
                assertThatThrownBy(() -> job.ask(KVGrpc.getCompactMethod(), "revision: 1000000"))
                        .hasMessageContaining("future revision");
            }
        }

        EmbeddedCluster.await(PortClient.WAIT, () -> Files.exists(excess), excess::toString);
        String audit = Files.readString(directory.resolve("n1/audit.log"));
        assertThat(audit).contains("set the user root of keyspace shop");
        assertThat(audit.length()).as("the tenant's share is 1 MiB").isLessThan(1_100_000);
    }

    @Test
    void manyVersionsOfTheRulesGetFewLinesInTheLog(@TempDir Path files) throws Exception {
        try (CapturedLog log = new CapturedLog();
                AccessControl access =
                        new AccessControl(files, false, () -> {}, true, () -> 0, InstantSource.system())) {
            for (int version = 1_000; version < 1_200; version++) {
                access.enforce(AccessRules.newBuilder().setVersion(version).build());
            }

            assertThat(log.matching("event=access-rules version=1\\d{3} ")).hasSizeBetween(100, 101);
        }
    }
}

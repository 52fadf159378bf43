package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.EtcdProcess.etcdctl;
import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;

import com.ibm.etcd.api.RangeRequest;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.Secrets;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users, roles and protection on their way from a real etcd, through a backup, and back. */
@Tag("system")
final class ProtectionIT {
    private static EmbeddedCluster cluster;
    private final Path directory;

    ProtectionIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1)
                .withShards(1)
                .withServerSetting("etcd.keyspace-ports", "filed=0,live=0,restored=0,old=0"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void protectionTravelsWithTheDataUnlessTheAdminDeclines() throws Exception {
        Path snapshot = directory.resolve("in.db");
        try (EtcdProcess etcd = new EtcdProcess(directory.resolve("source"))) {
            Stream.of(
                            "put shop/k 42",
                            "user add root:secret",
                            "user grant-role root root",
                            "user add zoe:pw",
                            "role add shop",
                            "role grant-permission shop read shop/ --prefix",
                            "user grant-role zoe shop",
                            "user add all:pw",
                            "role add all",
                            "role grant-permission all read  --prefix",
                            "user grant-role all all",
                            "auth enable",
                            "--user root:secret snapshot save " + snapshot)
                    .forEach(words -> etcdctl(directory, etcd.address, words));
            assertThat(command(
                            cluster,
                            ErrorCode.UNAVAILABLE.exitCode().value(),
                            "keyspace import unread --from-etcd " + etcd.address
                                    + " --etcd-user all --etcd-password-file "
                                    + Files.writeString(directory.resolve("all"), "pw")))
                    .contains("The users of the source cannot be copied", "--without-users");
            assertCarries(
                    "import",
                    "live",
                    "--from-etcd " + etcd.address + " --etcd-user root --etcd-password-file "
                            + Files.writeString(directory.resolve("password"), "secret"));
        }
        assertCarries("import", "filed", "--from-snapshot " + snapshot);
        command(cluster, 0, "backup create " + directory.resolve("backup"));
        assertCarries("restore", "restored", "--source filed --from " + directory.resolve("backup"));
        try (EtcdProcess etcd = restoreIntoEtcd("restored")) {
            assertProtected(etcd.address);
        }
    }

    private void assertCarries(String verb, String keyspace, String source) {
        String bare = "keyspace " + verb + " bare-" + keyspace + " " + source;
        assertThat(command(cluster, 2, bare + " --with-users --without-users")).contains("Give either");
        assertThat(command(cluster, 0, bare + " --without-users")).contains("are not copied", "open to everybody");
        command(cluster, 4, bare);
        assertThat(command(cluster, 0, "user list"))
                .as("after a refused command")
                .doesNotContain("bare-");

        command(cluster, 0, "keyspace " + verb + " " + keyspace + " " + source);
        assertProtected(address("etcd-" + keyspace));
        assertOwnUsersStayUnlessTheyLeaveItOpen(verb, "own-" + keyspace, source);
    }

    private void assertOwnUsersStayUnlessTheyLeaveItOpen(String verb, String keyspace, String source) {
        String load = "keyspace " + verb + " " + keyspace + " " + source;
        addUser(keyspace + "/own", User.newBuilder());
        assertThat(command(cluster, ErrorCode.SAFETY_REFUSED.exitCode().value(), load))
                .contains("--with-users", "--without-users");
        assertThat(command(cluster, 0, "keyspace list")).doesNotContain(keyspace);

        Keyspaces.of(cluster.client())
                .create(keyspace, KeyspaceSettings.defaults().withRootPassword("own"))
                .join();
        assertThat(command(cluster, verb.equals("restore") ? 1 : 0, load)).contains("keeps its own users");
        assertThat(command(cluster, 0, "user list"))
                .contains(keyspace + "/root")
                .doesNotContain(keyspace + "/zoe");

        command(cluster, 0, "keyspace delete --yes --keep-users " + keyspace);
        command(cluster, 0, load + " --with-users");
        assertThat(command(cluster, 0, "user list")).contains(keyspace + "/zoe");
    }

    private void assertProtected(String address) {
        try (ComparedServer anonymous = new ComparedServer(address)) {
            assertThat(anonymous.call(PortClient.parse("key: 'shop/k'", RangeRequest.class)))
                    .asString()
                    .contains("user name is empty");
        }
        assertThat(etcdctl(directory, address, "--user zoe:pw get shop/k")).contains("42");
        assertThat(etcdctl(directory, address, "--user root:secret role get shop"))
                .containsOnlyOnce("[shop/, shop0)");
    }

    @Test
    void oldHashesStayValidAndEveryReportNamesWhatIsOpen() throws Exception {
        command(cluster, 0, "keyspace create old");
        addUser("old/root", User.newBuilder().addRoles("old/root").setPassword(Secrets.hash("secret", 1_000)));
        addUser("old/emptied", User.newBuilder().setPassword(Secrets.hash("", 1_000)));
        etcdctl(directory, address("etcd-old"), "user add new:bcrypt");
        etcdctl(directory, address("etcd-old"), "auth enable");

        String doctor = command(cluster, 8, "doctor");
        assertThat(doctor)
                .containsPattern("empty password: old/emptied\\R")
                .containsPattern("no bcrypt hash: old/emptied, old/root\\R");
        assertThat(List.of(doctor, command(cluster, 0, "auth status")))
                .allSatisfy(report -> assertThat(report)
                        .containsPattern("only the etcd ports of keyspace.* old")
                        .contains("ringkv auth enable"));
        try (EtcdProcess etcd = restoreIntoEtcd("old")) {
            assertThat(etcdctl(directory, etcd.address, "--user root:secret auth status"))
                    .contains("true");
            assertThat(etcdctl(directory, etcd.address, "--user new:bcrypt user get new"))
                    .contains("new");
        }
    }

    private static void addUser(String name, User.Builder user) {
        cluster.client()
                .admin()
                .change(
                        ChangeRequest.newBuilder()
                                .setChangeAccess(
                                        AccessChange.newBuilder().setName(name).setAddUser(user))
                                .build(),
                        PortClient.WAIT)
                .join();
    }

    private EtcdProcess restoreIntoEtcd(String keyspace) {
        Path file = directory.resolve("out.db");
        String address = address("etcd-" + keyspace);
        etcdctl(directory, address, "--user root:secret snapshot save " + file);
        etcdctl(directory, address, "snapshot restore " + file + " --data-dir " + directory.resolve("out"));
        return new EtcdProcess(directory.resolve("out"));
    }

    private static String address(String port) {
        return Objects.requireNonNull(cluster.server("n1").gateway().addresses().get(port));
    }
}

package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;

import com.google.common.reflect.Reflection;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.process.tls.CertificateDirectory;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;

/** One node with TLS for all tests of a class, which create tenants and connect with their certificates. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class TenantsWithCertificates {
    static final String OTHER_OWNER = "may have had another owner";

    static final KeyspaceSettings WITH_ROOT =
            KeyspaceSettings.defaults().withRootPasswordHash("$2b$04$" + "a".repeat(21) + "." + "a".repeat(31));

    EmbeddedCluster cluster;

    private final List<PortClient> ports = new ArrayList<>();

    @BeforeAll
    final void start() {
        cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1).withShards(1).withTls(true).withServerSetting("etcd.port", "0"));
    }

    @AfterAll
    final void stop() {
        cluster.close();
    }

    @AfterEach
    final void disconnect() {
        ports.forEach(PortClient::close);
        ports.clear();
    }

    /** Connects with a certificate that is issued now. */
    final PortClient issue(String user) {
        return issue(user, null);
    }

    final PortClient issue(String user, @Nullable String keyspaceId) {
        Path files = cluster.tlsDirectory();
        String name = user.replace('/', '_') + ports.size();
        new CertificateDirectory(files, Instant.now(), new SecureRandom())
                .issueClient(name, user, keyspaceId, Duration.ofDays(1));
        TlsOptions tls = TlsOptions.trusting(files.resolve("ca.crt"))
                .withCertificate(files.resolve(name + ".crt"), files.resolve(name + ".key"));
        ports.add(new PortClient(cluster, cluster.runningServers().getFirst(), "etcd", Optional.of(tls)));
        return ports.get(ports.size() - 1);
    }

    final String idOf(String name) {
        return Keyspaces.of(cluster.client()).get(name).join().orElseThrow().id();
    }

    /** Connects with a certificate that is bound to the present keyspace of this name. */
    final PortClient issueFor(String keyspace, String user) {
        return issue(user, idOf(keyspace));
    }

    final void create(String name) {
        Keyspaces.of(cluster.client()).create(name, WITH_ROOT).join();
        awaitRules();
    }

    final String run(String words) {
        String output = command(cluster, 0, words);
        awaitRules();
        return output;
    }

    final void awaitRules() {
        long version = cluster.manager(cluster.runningManagers().getFirst())
                .state()
                .access()
                .version();
        EmbeddedCluster.await(
                PortClient.WAIT,
                () -> cluster.server(cluster.runningServers().getFirst())
                                .access()
                                .storedVersion()
                        >= version,
                () -> "the rules");
    }

    /** Leaves the users and records nothing, as an interrupted deletion or --keep-users of release 0.6 does. */
    final void deleteOnlyTheKeys(String name) {
        KeyspaceCalls calls = Shards.of(cluster.client()).keyspace(name, PortClient.WAIT);
        new KeyspaceCopy(calls, Progress.NONE).delete(calls.describe().join().getId());
    }

    /** Has the result of a deletion below level 7. */
    final void deleteUnrecorded(String name) {
        deleteOnlyTheKeys(name);
        for (AccessChange.Builder change : List.of(
                AccessChange.newBuilder().setSetProtected(false),
                AccessChange.newBuilder().setInstallKeyspace(AccessRules.getDefaultInstance()))) {
            ChangeRequest request = ChangeRequest.newBuilder()
                    .setChangeAccess(change.setName(name))
                    .build();
            cluster.client().admin().change(request, PortClient.WAIT).join();
        }
    }

    /** The cluster, except that these methods only return the given results. */
    final Shards shardsWith(Map<String, Object> results) {
        Shards real = Shards.of(cluster.client());
        return Reflection.newProxy(
                Shards.class,
                (proxy, method, arguments) -> results.containsKey(method.getName())
                        ? results.get(method.getName())
                        : method.invoke(real, arguments));
    }
}

package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import com.ibm.etcd.api.AuthGrpc;
import io.ringkv.client.KeyspaceInfo;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.rpc.AccessQuestion;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.Question;
import io.ringkv.support.health.KeyspaceRanking;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.compat.PortRequests;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A platform with many tenants. */
final class TenantsIT {
    private static final EmbeddedClusterOptions OPTIONS =
            EmbeddedClusterOptions.ofNodes(1).withShards(1).withServerSetting("etcd.port", "0");
    private static final KeyspaceSettings WITH_ROOT =
            KeyspaceSettings.defaults().withRootPassword("secret");

    private static PortClient signIn(EmbeddedCluster cluster, String user, String password) {
        PortClient port = new PortClient(cluster, cluster.runningServers().get(0), "etcd");
        try {
            port.setHeader(
                    "token",
                    port.ask(AuthGrpc.getAuthenticateMethod(), "name: '%s' password: '%s'".formatted(user, password))
                            .getToken());
            return port;
        } catch (RuntimeException e) {
            port.close();
            throw e;
        }
    }

    private static void awaitRules(EmbeddedCluster cluster) {
        Question question = Question.newBuilder()
                .setAccess(AccessQuestion.getDefaultInstance())
                .build();
        EmbeddedCluster.await(
                PortClient.WAIT,
                () -> cluster.client()
                                .admin()
                                .ask(question, PortClient.WAIT)
                                .join()
                                .getAccess()
                                .getServersBehindCount()
                        == 0,
                () -> "the rules on the node");
    }

    @Test
    void eachCallOfAPlatformMayBeRepeatedAndNoTenantInheritsUsers() throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(OPTIONS)) {
            Keyspaces keyspaces = Keyspaces.of(cluster.client());
            assertThat(Stream.generate(() -> keyspaces.create("shop", WITH_ROOT.withQuotaBytes(5_000)))
                            .limit(3)
                            .toList()
                            .stream()
                            .filter(made -> made.join().isNew()))
                    .hasSize(1);
            awaitRules(cluster);
            try (PortClient root = signIn(cluster, "shop/root", "secret")) {
                root.ask(AuthGrpc.getUserAddMethod(), "name: 'app' password: 'secret'");
                root.put("k", "v");

                KeyspaceInfo again = keyspaces
                        .create("shop", WITH_ROOT.withMaxTxnOps(9))
                        .join()
                        .keyspace();

                assertThat(List.of(again.keys(), again.quotaBytes(), (long) again.maxTxnOps()))
                        .containsExactly(1L, 5_000L, 9L);
                assertThat(root.all().getCount()).as("with the former token").isOne();
                signIn(cluster, "shop/app", "secret").close();
            }
            command(cluster, 0, "keyspace delete shop --yes --keep-users");
            assertThatThrownBy(() -> keyspaces.update("shop", WITH_ROOT).join()).hasMessageContaining("does not exist");
            keyspaces.create("shop", WITH_ROOT.withRootPassword("other")).join();
            awaitRules(cluster);
            assertThat(command(cluster, 0, "user list")).contains("shop/root").doesNotContain("shop/app");

            try (PortClient root = signIn(cluster, "shop/root", "other")) {
                assertThat(List.of(
                                keyspaces.delete("shop").join(),
                                keyspaces.delete("shop").join()))
                        .containsExactly(true, false);
                awaitRules(cluster);
                assertThatThrownBy(() -> root.put("k", "in the port's keyspace"))
                        .hasMessageContaining("invalid auth token");
            }
            assertThat(keyspaces.get("shop").join()).isEmpty();
            assertThat(command(cluster, 0, "user list")).doesNotContain("shop/");
            assertHealthyWithoutDefault(cluster);
        }
    }

    private static void assertHealthyWithoutDefault(EmbeddedCluster cluster) throws Exception {
        try (PortClient port = new PortClient(cluster, "n1", "etcd")) {
            port.all();
            command(cluster, 0, "keyspace delete default");
            for (String path : List.of("/health", "/readyz", "/metrics")) {
                assertThat(PortRequests.http(port.address, "GET " + path, HttpResponse.BodyHandlers.ofString())
                                .statusCode())
                        .as(path)
                        .isEqualTo(200);
            }
        }
    }

    @Test
    void aCrowdedShardSplitsUnderAnIdleWatcherAndReportsStaySmall(@TempDir Path archive) throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(OPTIONS)) {
            Keyspaces keyspaces = Keyspaces.of(cluster.client());
            keyspaces.create("zoo", WITH_ROOT).join();
            awaitRules(cluster);
            try (PortClient root = signIn(cluster, "zoo/root", "secret")) {
                var watch = root.watch("key: 'k'");
                for (List<Integer> some :
                        Lists.partition(IntStream.range(0, 2_500).boxed().toList(), 250)) {
                    some.stream()
                            .map(number -> keyspaces.create("customer" + number, KeyspaceSettings.defaults()))
                            .toList()
                            .forEach(CompletableFuture::join);
                }
                root.put("k", "before");
                assertThat(watch.read().getEvents(0).getKv().getValue().toStringUtf8())
                        .isEqualTo("before");
                command(cluster, 0, "cluster set auto-split on");
                Supplier<ClusterStatus> status =
                        () -> cluster.client().blocking().status();
                EmbeddedCluster.await(
                        PortClient.WAIT,
                        () -> status.get().getShardsCount() == 2
                                && status.get().getOperationsCount() == 0
                                && KeyspaceRanking.count(status.get()) == 2_502,
                        () -> "two shards with all keyspaces");
                root.put("k", "after");
                assertThat(watch.read().getEvents(0).getKv().getValue().toStringUtf8())
                        .isEqualTo("after");

                assertThat(KeyspaceRanking.reported(status.get()))
                        .hasSizeLessThanOrEqualTo(202)
                        .anyMatch(each -> each.getName().equals("zoo"));
                assertThat(command(cluster, 0, "status --wait ready")).contains("There are 2502 keyspaces", "zoo");
                assertThat(keyspaces.list().join()).hasSize(2_502);
                assertThat(command(cluster, 0, "backup follow " + archive + " --once"))
                        .contains("Point");

                command(cluster, 0, "keyspace delete zoo --yes --keep-users");
                assertThatThrownBy(watch::read).hasMessageContaining("does not exist");
            }
        }
    }
}

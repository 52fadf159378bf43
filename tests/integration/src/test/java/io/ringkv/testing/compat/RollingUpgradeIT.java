package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.FeatureLevel;
import io.ringkv.lab.run.LoadOptions;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Upgrades three nodes of the latest release one at a time, and takes one back, while the lab checks a mixed workload,
 * in which no call may fail, transactions, and a keyspace through the etcd port. A continuous backup that the old
 * release has begun goes on without a new copy.
 */
@Tag("system")
@Tag("exclusive")
final class RollingUpgradeIT extends UpgradeSteps {
    private static final String OLD_FOLLOW = "old-follow";
    private static final String NEW_FOLLOW = "new-follow";
    private static final Pattern POINT = Pattern.compile("Point \\d+ at (\\S+Z)");

    /** The key {@code mixed}, and all keys that begin with it. */
    private static final String MIXED_KEY = "{\"key\": \"bWl4ZWQ=\"}";

    private static final String MIXED_PREFIX = "{\"key\": \"bWl4ZWQ=\", \"range_end\": \"bWl4ZWU=\"}";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void upgradesNodesWithAKeyspaceUnderLoad() throws Exception {
        Release release = Release.latest();
        Path old = release.distribution(root);
        cluster.linkSnapshots();
        for (String name : MixedCluster.NODES) {
            cluster.start(name, old);
        }
        awaitReady();
        if (FeatureLevel.fromField(view.status().getLevel()) < release.level()) {
            Commands.upgrade(cluster.endpoints());
        }
        FutureTask<RunResult> mixed =
                startLoad(WorkloadKind.MIXED, new LoadOptions(8, 2, 100, Duration.ofMinutes(1), 1));
        FutureTask<RunResult> bank = startLoad(WorkloadKind.BANK, new LoadOptions(2, 1, 10, Duration.ofMinutes(1), 1));
        FutureTask<RunResult> etcd = startLoad(WorkloadKind.ETCD, new LoadOptions(4, 3, 30, Duration.ofMinutes(1), 1));

        follow(OLD_FOLLOW, old);
        awaitArchived(OLD_FOLLOW, "old");
        undoInKeyspace();

        restart("n1", NEW);
        useEachEtcdPort();
        awaitEveryServerLeadsAndFollows();
        awaitArchived(OLD_FOLLOW, "mixed");
        cluster.stop(OLD_FOLLOW);
        follow(NEW_FOLLOW, NEW);
        awaitArchived(NEW_FOLLOW, "continued");
        restart("n2", NEW);
        restart("n3", NEW);
        restart("n2", old);
        awaitEveryServerLeadsAndFollows();
        awaitRefusal("(?s)SAFETY_REFUSED.*n2", "n2", old);
        restart("n2", NEW);
        for (String name : MixedCluster.NODES) {
            assertThat(cluster.data(name).resolve("identity")).content().contains("format: " + release.level() + "\n");
        }

        awaitUpgrade("feature level was raised|already at the highest");
        String killed = Objects.requireNonNull(view.managerLeader());
        cluster.kill(killed);
        await("the level is active", seen -> seen.status().getActiveLevel() == FeatureLevel.HIGHEST);
        cluster.start(killed, NEW);
        awaitNewestFormat(killed);
        awaitReplication();

        endLoads();
        awaitArchived(NEW_FOLLOW, "upgraded");
        cluster.stop(NEW_FOLLOW);
        assertThat(cluster.log(OLD_FOLLOW) + cluster.log(NEW_FOLLOW)).doesNotContain("copied again");
        assertThat(ringkv("backup restore " + root.resolve("archive") + " --prefix archived/ --dry-run")
                        .output())
                .contains("0 created, 0 replaced, 0 deleted, 4 unchanged");
        assertThat(Commands.run("backup verify " + root.resolve("archive")).output())
                .contains("Restored and read back");
        assertCorrect(mixed.get());
        assertThat(mixed.get().figures().errors()).isEmpty();
        assertCorrect(bank.get());
        assertCorrect(etcd.get());
    }

    /**
     * The restarted node leads nothing yet, so its port needs a leader of the old release. The etcd load does not tell
     * a refusal from a restart.
     */
    private void useEachEtcdPort() throws Exception {
        for (String port : etcdPorts()) {
            post(port, "put", MIXED_KEY);
            post(port, "range", MIXED_KEY);
        }
    }

    /** This build's command must send nothing that a leader of the old release refuses. */
    private void undoInKeyspace() throws Exception {
        String port = etcdPorts().get(0);
        post(port, "put", MIXED_KEY);
        post(port, "deleterange", MIXED_PREFIX);
        String id = Pattern.compile("rkv1_\\p{XDigit}+")
                .matcher(ringkv("undelete")
                        .output()
                        .lines()
                        .filter(line -> line.contains("mixed"))
                        .findFirst()
                        .orElseThrow())
                .results()
                .findFirst()
                .orElseThrow()
                .group();

        succeed("undelete " + id);

        assertThat(post(port, "range", MIXED_KEY)).contains("\"kvs\"");
    }

    private List<String> etcdPorts() {
        await(
                "all etcd ports are open",
                seen -> seen.servers().stream()
                        .allMatch(server -> server.getVitals().containsEtcdAddresses("etcd")));
        return view.servers().stream()
                .map(server -> server.getVitals().getEtcdAddressesOrThrow("etcd"))
                .toList();
    }

    private String post(String port, String method, String body) throws Exception {
        URI route = URI.create("http://" + port + "/v3/kv/" + method);
        HttpResponse<String> reply = http.send(
                HttpRequest.newBuilder(route)
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(reply.statusCode()).as("%s: %s", route, reply.body()).isEqualTo(200);
        return reply.body();
    }

    private void follow(String name, Path distribution) throws IOException {
        cluster.launch(
                name,
                distribution,
                List.of(
                        "backup",
                        "follow",
                        root.resolve("archive").toString(),
                        "--point-every",
                        "2s",
                        "--endpoints",
                        cluster.addresses(MixedCluster.NODES)));
    }

    /** Writes a key, and waits for a point whose cut was taken afterwards. */
    private void awaitArchived(String follow, String stage) {
        succeed("put archived/" + stage + " 1");
        // A point has the time at which its cut had ended, and the next cut begins later.
        Instant written = Instant.now();
        EmbeddedCluster.await(
                PATIENCE,
                () -> POINT.matcher(cluster.log(follow))
                                .results()
                                .filter(point -> Instant.parse(point.group(1)).isAfter(written))
                                .count()
                        > 1,
                () -> cluster.log(follow));
        say(follow + " has a point with the key " + stage);
    }
}

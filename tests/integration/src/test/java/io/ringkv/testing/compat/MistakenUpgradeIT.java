package io.ringkv.testing.compat;

import static io.ringkv.testing.compat.MixedCluster.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tries a rolling upgrade of real nodes that serve below level 7, and then follows the advice of its refusal. */
@Tag("system")
@Tag("exclusive")
final class MistakenUpgradeIT {
    private static final Path NEW = MixedCluster.thisBuild();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path root;

    private MixedCluster cluster;

    @BeforeEach
    void open() {
        cluster = new MixedCluster(root, NodeData.BASE_PORT);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void thePreviousReleaseAtLevel3IsMigratedAndCanRunTheResult() throws Exception {
        Release release = Release.withLaggingNode();
        Path old = refuseRollingUpgradeAndMigrate(release, "lagging");

        cluster.start("n3", old);
        awaitReady(old);
        for (String name : List.of("n1", "n2")) {
            cluster.stop(name);
            cluster.start(name, old);
            awaitReady(old);
        }
        assertHasAllKeys(release, "lagging");
    }

    @Test
    @Tag("soak")
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void aNodeThatReturnsWithAnOlderReleaseIsRefusedAndLaterCatchesUp() throws Exception {
        Release release = Release.all().get(5);
        Path old = refuseRollingUpgradeAndMigrate(release, "nodes");

        cluster.start("n3", old);
        assertThat(cluster.exitCode("n3")).isNotZero();
        assertThat(cluster.log("n3")).containsPattern("supports only level 6|level 7 \\(known");

        cluster.start("n3", NEW);
        awaitReady(NEW);
        cluster.stop("n1");
        assertHasAllKeys(release, "nodes");
    }

    /** Leaves n1 and n2 running on this build, and n3 stopped. Returns the old distribution. */
    private Path refuseRollingUpgradeAndMigrate(Release release, String set) throws Exception {
        Path old = release.distribution(root);
        release.unzip(set, root, true);
        for (String name : NODES) {
            cluster.start(name, old);
        }
        awaitReady(old);
        assertThat(Commands.run("get 1/0 --endpoints " + cluster.addresses(NODES))
                        .output())
                .contains("OPERATION_UNSUPPORTED", "runs an older release");

        cluster.stop("n1");
        Map<Path, String> before = FileFormatsTest.describe(cluster.data("n1"));
        cluster.start("n1", NEW);
        assertIsRefused("n1");
        assertThat(FileFormatsTest.describe(cluster.data("n1"))).isEqualTo(before);
        cluster.start(
                "node",
                "n4",
                NEW,
                List.of("base-port=" + (NodeData.BASE_PORT + 30), "join=" + cluster.addresses(NODES)));
        assertIsRefused("n4");
        assertThat(cluster.data("n4")).doesNotExist();
        cluster.start("n1", old);
        awaitReady(old);

        for (String name : NODES) {
            cluster.stop(name);
        }
        cluster.start("n1", NEW);
        cluster.start("n2", NEW);
        Commands.awaitOutput("status -o json --endpoints " + cluster.addresses(NODES), "\"activeFeatureLevel\" : 7");
        assertHasAllKeys(release, set);
        return old;
    }

    private void assertIsRefused(String name) throws InterruptedException {
        assertThat(cluster.exitCode(name)).as(cluster.log(name)).isEqualTo(ExitCode.SAFETY.value());
        assertThat(cluster.log(name)).contains("runs an older release", "has changed nothing", "Stop all nodes");
    }

    private void awaitReady(Path distribution) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of("status", "--wait", "ready", "--timeout", "100s"));
        words.addAll(List.of("--endpoints", cluster.addresses(NODES)));
        cluster.launch("status", distribution, words);
        assertThat(cluster.exitCode("status")).as(cluster.log("status")).isZero();
    }

    private void assertHasAllKeys(Release release, String set) throws IOException {
        try (RingKvClient client = RingKvClient.connect(ClientOptions.of(cluster.addresses(NODES)))) {
            assertThat(StoredData.keysIn(StoredData.describe(client)))
                    .isEqualTo(StoredData.keysIn(release.lines(set + "-state.txt")));
        }
    }
}

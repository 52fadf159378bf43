package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import io.ringkv.support.build.BuildVersion;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The command line shows the version and commit of itself and of every process in the cluster. */
final class BuildVersionIT {
    private static final String TEXT = BuildVersion.current() + " (commit " + BuildVersion.commit();
    private static final String JSON =
            "\"version\":\"" + BuildVersion.current() + "\",\"commit\":\"" + BuildVersion.commit() + "\"";

    @Test
    void versionShowsTheCommit() {
        assertThat(BuildVersion.commit()).matches(Files.exists(SourceTree.path(".git")) ? "[0-9a-f]{7,}" : "unknown");
        assertThat(run("version")).startsWith("ringkv " + TEXT).isEqualTo(run("--version"));
        assertThat(run("version", "-o", "json")).containsIgnoringWhitespaces(JSON);
    }

    @Test
    void statusShowsTheBuildOfServersAndManagers() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1)) {
            String endpoints = "--endpoints=" + cluster.endpoints();
            // Followers report their build with their next heartbeat to the leader.
            EmbeddedCluster.await(
                    Duration.ofSeconds(30),
                    () -> run("status", endpoints).contains("Build     " + TEXT + ") on m1-m3, s1"),
                    () -> run("status", endpoints));

            assertThat(run("status", endpoints, "-o", "json").replaceAll("\\s", ""))
                    .containsSubsequence("\"managers\"", JSON, "\"servers\"", JSON);
        }
    }

    private static String run(String... words) {
        return Commands.run(String.join(" ", words)).output();
    }
}

package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import io.ringkv.testing.cluster.OperatorCommandsIT;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the restore drill of docs/operate/backup.md, on other ports. */
@Tag("system")
final class RestoreDrillIT {
    private static final String PREAMBLE = """
        set -eu
        cd "$SOURCE"
        trap '[ ! -e "$drill/cluster" ] || scripts/cluster destroy --yes --dir "$drill/cluster"' EXIT
        """;

    @Test
    void theDrillRestoresTheSameData(@TempDir Path directory) throws IOException {
        Matcher drill = Pattern.compile("(?s)## Restore drill.*?```sh\n(.*?)```")
                .matcher(Files.readString(SourceTree.path("docs/operate/backup.md")));
        assertThat(drill.find()).isTrue();
        String script = PREAMBLE
                + drill.group(1)
                        .replace("9400", Integer.toString(ClusterPorts.freeBase("127.0.0.1")))
                        .replace("\nrm -r", "\ncat \"$drill/restored\"\nrm -r");

        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1).withShards(3))) {
            OperatorCommandsIT.fillKeyspace(cluster, 50);
            for (int i = 0; i < 20; i++) {
                // Several chunks in each file, with values up to the largest.
                cluster.client().blocking().put("key" + i, new byte[(1 << 20) >> (i % 5)], LongTimeouts.WRITE);
            }
            Map<String, String> environment = Map.of(
                    "SOURCE", SourceTree.ROOT.toString(),
                    "TMPDIR", directory.toString(),
                    "RINGKV_ENDPOINTS", cluster.endpoints(),
                    "RINGKV_CLASS_DATA", "keep",
                    "RINGKV_JAVA_OPTS", "-XX:TieredStopAtLevel=1");

            try (CommandRun run = CommandRun.start(directory, environment, List.of("bash", "-c", script))) {
                assertThat(run.exitCode()).as(run.said()).isZero();
                assertThat(run.said())
                        .contains(
                                "Backed up 20 records",
                                "keyspace pods: 50 records",
                                "Restored and read back 20 records",
                                "Restored and verified 20 records");
            }
        }
    }
}

package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import io.ringkv.testing.scripts.FreshMachine.Finished;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Which settings of its environment {@code scripts/cluster} gives to which process, with stand-ins for them. */
@EnabledOnOs(OS.LINUX)
@Tag("system")
final class ClusterSettingsScriptIT {
    /** Processes write down their settings and arguments; the cluster is ready when both have. */
    private static final String LAUNCHER = """
        case "$1" in
          server | manager) { env | grep '^RINGKV'; printf '%s\\n' "$@"; } >"$1.new"; mv "$1.new" "$1"; exec sleep 60 ;;
          status) until [ -e server ] && [ -e manager ]; do sleep 0.05; done ;;
        esac
        """;

    /** A server setting must not keep the managers from starting, and a misspelled one must not be dropped. */
    @Test
    void eachProcessGetsAllButWhatOnlyTheOtherKindHas(@TempDir Path directory) throws Exception {
        FreshMachine machine = new FreshMachine(directory, "ID=debian\n", 0)
                .script("ringkv", LAUNCHER)
                .variable("RINGKV_SNAPSHOT_ENTRIES", "100")
                .variable("RINGKV_DOWN_AFTER", "30s")
                .variable("RINGKV_STOP_TIMEOUT", "9s")
                .variable("RINGKV_FRONTEND_IDLE_TIMEOUT", "7s")
                .variable("RINGKV_RESP_PORT", "+4")
                .variable("RINGKV_SNAPSHOT", "misspelled");
        Path tree = directory.resolve("tree");
        copyConfiguration(tree);

        try {
            Finished up = machine.run("cluster", "up", "--servers", "1", "--managers", "1");
            assertThat(up.exitCode()).as(up.err()).isZero();
        } finally {
            machine.run("cluster", "destroy", "--yes");
        }

        assertThat(Files.readAllLines(tree.resolve("server")))
                .contains("RINGKV_SNAPSHOT_ENTRIES=100", "RINGKV_STOP_TIMEOUT=9s", "RINGKV_SNAPSHOT=misspelled")
                .contains("RINGKV_FRONTEND_IDLE_TIMEOUT=7s", "RINGKV_RESP_PORT=+4")
                .doesNotContain("RINGKV_DOWN_AFTER=30s");
        assertThat(Files.readAllLines(tree.resolve("manager")))
                .contains("RINGKV_DOWN_AFTER=30s", "RINGKV_STOP_TIMEOUT=9s", "RINGKV_SNAPSHOT=misspelled")
                .contains("member.replace-after=10s")
                .doesNotContain("RINGKV_SNAPSHOT_ENTRIES=100", "RINGKV_FRONTEND_IDLE_TIMEOUT=7s", "down-after=10s");
    }

    private static void copyConfiguration(Path tree) throws IOException {
        Path conf = Files.createDirectory(tree.resolve("conf"));
        for (String name : List.of("server.yaml", "manager.yaml")) {
            Files.copy(SourceTree.path("conf").resolve(name), conf.resolve(name));
        }
    }
}

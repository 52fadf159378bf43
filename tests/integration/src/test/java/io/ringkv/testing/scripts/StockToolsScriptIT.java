package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.scripts.FreshMachine.Finished;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The scripts without what macOS lacks: flock, setsid, /proc, {@code readlink -f} and {@code mapfile}. */
@EnabledOnOs(OS.LINUX)
@Tag("system")
final class StockToolsScriptIT {
    /** While `up` holds the lock, its bootstrap tries a second command. */
    private static final String LAUNCHER = """
            case "$1" in
              server | manager) exec sleep 600 ;;
              cluster) bash scripts/cluster down 2>second 9>&- || true ;;
            esac
            """;

    /** Prints the columns state and lstart, padded as BSD's ps pads them. */
    private static final String PS = """
            read -r -a stat <"/proc/${*: -1}/stat" || exit 1
            case "$*" in *state=*) printf '%s+   ' "${stat[2]}" ;; esac
            echo "Thu Jan  1 ${stat[21]} 2026    "
            """;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private FreshMachine machine;

    @BeforeEach
    void takeAwayWhatOnlyLinuxHas() throws IOException {
        machine = new FreshMachine(directory, "ID=debian\n", 0)
                .without("flock")
                .without("setsid")
                .program("readlink", "[ $# = 1 ] && exec " + FreshMachine.realTool("readlink") + " \"$1\"")
                .file("bashrc", "enable -n mapfile readarray\n")
                .variable("BASH_ENV", directory.resolve("root/bashrc").toString());
        try (Stream<Path> files = Files.walk(directory.resolve("tree/scripts"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Files.writeString(file, Files.readString(file).replace("/proc/", "/no-proc/"));
            }
        }
    }

    @Test
    void runsAClusterOnAFreshVolumeWithPerlAndPs() throws Exception {
        machine.script("ringkv", LAUNCHER)
                .program("ps", PS)
                .program("perl", "exec " + FreshMachine.realTool("perl") + " \"$@\"");
        Path volume = directory.resolve("tree/.ringkv/7400");
        Files.createDirectories(volume.resolve("lost+found"));
        Files.createDirectories(volume.resolve(".snapshot"));
        try {
            cluster("up", "--servers", "2", "--managers", "1");
            assertThat(directory.resolve("tree/second")).content().contains("another scripts/cluster command");
            cluster("kill", "s2");
            assertThat(cluster("status")).containsPattern("s1 +running").containsPattern("s2 +stopped");
            cluster("start", "servers");
            assertThat(cluster("status")).doesNotContain("stopped");
            cluster("down");
            assertThat(cluster("status")).doesNotContain("running");
        } finally {
            cluster("destroy", "--yes");
        }
        assertThat(volume.toFile().list()).containsExactlyInAnyOrder("lost+found", ".snapshot");
    }

    @Test
    void namesTheProgramThatIsMissing() throws Exception {
        machine.script("ringkv", LAUNCHER);

        assertThat(machine.run("cluster", "up").err()).contains("needs /proc or the program ps");
        assertThat(machine.program("ps", PS).run("cluster", "up").err())
                .contains("needs the program flock or perl")
                .doesNotContain("another");
    }

    @Test
    void theLauncherBuildsAndRunsThroughARelativeLink() throws Exception {
        Path links = Files.createDirectory(directory.resolve("tree/links"));
        Files.createSymbolicLink(links.resolve("rk"), Path.of("../scripts/ringkv"));

        Finished finished = machine.workingPackages().run("../links/rk", "version");

        assertThat(finished.out()).as(finished.err()).startsWith("ran io.ringkv.cli.Main version");
    }

    private String cluster(String... arguments) throws Exception {
        Finished finished = machine.run("cluster", arguments);
        assertThat(finished.exitCode()).as(finished.err()).isZero();
        return finished.out();
    }
}

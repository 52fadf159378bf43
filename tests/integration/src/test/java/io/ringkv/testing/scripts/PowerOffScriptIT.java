package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.scripts.FreshMachine.Finished;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What a server of {@code scripts/cluster} learns of its host, with stand-ins for processes and disks. */
@EnabledOnOs(OS.LINUX)
@Tag("system")
final class PowerOffScriptIT {
    /** A server writes down its boot id. */
    private static final String LAUNCHER = """
            case "$1" in
              server) for word; do [ "${word%%=*}" != boot-id-file ] || cp "${word#*=}" told.new; done; mv told.new told ;;
              manager) ;;
              *) exit 0 ;;
            esac
            exec sleep 60
            """;

    /** A simulated power loss must not look like a crash, or recovery from a real one would never be tested. */
    @Test
    void aHostHasAnotherBootIdAfterItsPowerFailedButNotAfterAKill(@TempDir Path directory) throws Exception {
        FreshMachine machine = new FreshMachine(directory, "ID=debian\n", 0)
                .script("ringkv", LAUNCHER)
                .program("mountpoint", "[ -e \"$2.mounted\" ]")
                .program("mount", "touch \"${*: -1}.mounted\"")
                .program("umount", "rm \"$1.mounted\"")
                .program("truncate", "touch \"$3\"");
        for (String idle : new String[] {"mkfs.ext4", "losetup", "perl", "fallocate", "df"}) {
            machine.program(idle, "true");
        }
        Path told = directory.resolve("tree").resolve("told");
        try {
            run(machine, "up", "--servers", "1", "--managers", "1", "--disks");
            String first = take(told);

            run(machine, "kill", "s1");
            run(machine, "start", "s1");
            assertThat(take(told)).isNotBlank().isEqualTo(first);

            run(machine, "power-off", "s1");
            run(machine, "start", "s1");
            assertThat(take(told)).isNotBlank().isNotEqualTo(first);
        } finally {
            machine.run("cluster", "destroy", "--yes");
        }
    }

    private static void run(FreshMachine machine, String... words) throws Exception {
        Finished finished = machine.run("cluster", words);
        assertThat(finished.exitCode()).as(finished.err()).isZero();
    }

    private static String take(Path told) throws Exception {
        EmbeddedCluster.await(
                Duration.ofSeconds(30), () -> Files.exists(told), () -> "a server that was told its boot id");
        String bootId = Files.readString(told);
        Files.delete(told);
        return bootId;
    }
}

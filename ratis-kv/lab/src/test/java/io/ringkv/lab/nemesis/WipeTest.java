package io.ringkv.lab.nemesis;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** With a stand-in for the script of the cluster. */
@EnabledOnOs(OS.LINUX)
final class WipeTest {
    /** Never used. */
    @AutoClose
    private final RingKvClient observer = RingKvClient.connect(ClientOptions.of("127.0.0.1:1"));

    /** If a server that has forgotten its votes is accepted under its old identity, the run must not pass by luck. */
    @Test
    void failsIfTheServerIsAdmitted(@TempDir Path directory) throws IOException {
        Wipe wipe = wipe(directory, "true");

        assertThatIOException()
                .isThrownBy(wipe::inflict)
                .withMessageContaining("s1 has lost its data and was admitted");
    }

    @Test
    void isMadeIfTheServerIsRefused(@TempDir Path directory) throws IOException {
        Wipe wipe = wipe(directory, "[ \"$1\" != start ]");

        assertThatCode(wipe::inflict).doesNotThrowAnyException();
    }

    private Wipe wipe(Path directory, String commands) throws IOException {
        Path script = Files.writeString(directory.resolve("cluster"), "#!/bin/sh\n" + commands + "\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        ProcessCluster cluster = new ProcessCluster(script, directory, directory.resolve("output"), Map.of());
        return new Wipe(cluster, new Rejoin(cluster, new Members(observer, MemberIds.first(3, 1)), () -> false), "s1");
    }
}

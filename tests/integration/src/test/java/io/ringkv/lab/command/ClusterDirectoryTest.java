package io.ringkv.lab.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.cli.bench.MemberProcess;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.nemesis.MemberIds;
import io.ringkv.lab.schedule.Capability;
import io.ringkv.testing.fuzz.DamagedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class ClusterDirectoryTest {
    private static final String ALIVE = Long.toString(ProcessHandle.current().pid());

    /** No process has this number (Linux: at most 2^22). */
    private static final String DEAD = "99999999";

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private ClusterDirectory cluster(String more) throws IOException {
        Files.writeString(directory.resolve("cluster.env"), "BASE_PORT=7400\nSERVERS=3\nMANAGERS=1\n" + more);
        return ClusterDirectory.read(directory);
    }

    private void member(String id, String pid) throws IOException {
        boolean isOnLinux = Files.exists(Path.of("/proc/self"));
        member(id, pid, isOnLinux ? MemberProcess.statOf(ProcessHandle.current().pid())[19] : "then");
    }

    private void member(String id, String pid, String start) throws IOException {
        Files.createDirectories(directory.resolve(id));
        Files.writeString(directory.resolve(id).resolve("pid"), pid + " " + start + "\n");
    }

    @Test
    void namesThoseThatRun() throws IOException {
        member("s1", ALIVE);
        member("s2", DEAD);
        member("s10", ALIVE);
        member("s9", ALIVE);
        member("m1", ALIVE);
        Files.createDirectories(directory.resolve("m2"));
        assertThat(cluster("PER_JVM=1\n").running())
                .isEqualTo(new MemberIds(List.of("s1", "s9", "s10"), List.of("m1"), 11));
    }

    /** Process ids are reused; an unrelated process must not be mistaken for a server. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void takesNoLaterProcessForAServer() throws IOException {
        member("s1", ALIVE, "123");
        member("m1", ALIVE);
        ClusterDirectory stopped = cluster("PER_JVM=1\n");
        assertThatThrownBy(stopped::running).hasMessageContaining("0 servers and 1 managers");
    }

    @Test
    void refusesFaultsWhenServersShareProcessesOrAreStopped() throws IOException {
        ClusterDirectory shared = cluster("PER_JVM=10\n");
        assertThatThrownBy(shared::running).isInstanceOf(RingKvException.class).hasMessageContaining("--per-jvm 1");
        member("m1", ALIVE);
        ClusterDirectory stopped = cluster("PER_JVM=1\n");
        assertThatThrownBy(stopped::running).hasMessageContaining("0 servers and 1 managers");
    }

    @Test
    void knowsAddressesAndCapabilities() throws IOException {
        ClusterDirectory plain = cluster("NETWORK=\nDISKS=no\nCLOCKS=no\nSYNCS=no\n");
        assertThat(plain.endpoints()).isEqualTo("127.0.0.1:7400,127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:8400");
        assertThat(plain.capabilities()).isEmpty();
        ClusterDirectory able = cluster("NETWORK=7\nDISKS=yes\nCLOCKS=no\nSYNCS=yes\n");
        assertThat(able.endpoints()).startsWith("10.77.7.1:7400,").endsWith(",10.77.7.121:8400");
        assertThat(able.capabilities())
                .containsExactlyInAnyOrder(Capability.NETWORKS, Capability.DISKS, Capability.SYNCS);
    }

    @Test
    void whatIsDamagedIsReadOrRefused() throws IOException {
        cluster("PER_JVM=1\nNETWORK=7\nDISKS=yes\n");
        member("s1", ALIVE);
        member("m1", ALIVE);
        DamagedFile.assertReadOrRefused(directory.resolve("cluster.env"), () -> {
            ClusterDirectory read = ClusterDirectory.read(directory);
            assertThat(read.endpoints() + read.capabilities() + read.running()).isNotEmpty();
        });
    }

    @Test
    void saysWhenThereIsNone() {
        assertThatThrownBy(() -> ClusterDirectory.read(directory.resolve("nowhere")))
                .hasMessageContaining("There is no cluster in");
    }
}

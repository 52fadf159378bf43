package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.process.CloseStack;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real server in the surroundings that a container platform gives it. */
@Tag("system")
final class PlatformIT {
    private static final int OPEN_FILES = 400;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    @Test
    void runsInAPodAndSurvivesMoreConnectionsThanItMayHaveFiles() throws Exception {
        Files.createDirectories(root.resolve("volume/lost+found"));
        Map<String, String> pod = Map.of(
                "RINGKV_PORT", "tcp://127.0.0.1:7400",
                "RINGKV_BASE_PORT", "tcp://127.0.0.1:9000",
                "RINGKV_DOWN_AFTER", "1m",
                "RINGKV_MEMORY", "512m",
                "JAVA_TOOL_OPTIONS", "-XX:+UseParallelGC -Djava.io.tmpdir=" + root.resolve("missing"));

        try (CommandRun server = server(pod);
                CloseStack sockets = new CloseStack()) {
            EmbeddedCluster.await(
                    ClusterProcesses.PATIENCE, () -> server.err().contains(") listens on "), server::said);
            Matcher address = Pattern.compile("\\) listens on [\\d.]+:(\\d+)").matcher(server.err());
            assertThat(address.find()).as(server.said()).isTrue();
            for (int i = 0; i < OPEN_FILES; i++) {
                Socket socket =
                        sockets.add(new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(address.group(1))));
                socket.setSoTimeout((int) ClusterProcesses.PATIENCE.toMillis());
                // Returns when the server has greeted or closed the connection; it could do neither without a file.
                int unused = socket.getInputStream().read();
            }
            EmbeddedCluster.await(
                    ClusterProcesses.PATIENCE,
                    () -> server.err().contains("event=too-many-connections limit=127"),
                    server::said);
            server.process().destroy();

            assertThat(server.exitCode()).as(server.said()).isZero();
            assertThat(server.err())
                    .contains("RINGKV_BASE_PORT, RINGKV_PORT", "unknown variable RINGKV_DOWN_AFTER")
                    .doesNotContain("Too many open files");
        }
    }

    @Test
    void refusesAnotherRatisBeforeItTouchesTheVolume() throws Exception {
        Files.writeString(root.resolve("ratis-version.properties"), "version=9.9.9\n");

        try (CommandRun server =
                server(Map.of("RINGKV_JAVA_OPTS", "-Xbootclasspath/a:" + root, "RINGKV_CLASS_DATA", "off"))) {
            assertThat(server.exitCode()).as(server.said()).isEqualTo(78);
            assertThat(server.err()).contains("UNSUPPORTED_LIBRARY", "Apache Ratis 9.9.9");
            assertThat(root.resolve("volume")).doesNotExist();
        }
    }

    private CommandRun server(Map<String, String> environment) {
        String script = "ulimit -n " + OPEN_FILES + " && exec \"$0\" server --data \"$1\" --base-port 0";
        return CommandRun.start(
                root,
                environment,
                List.of(
                        "bash",
                        "-c",
                        script,
                        ClusterProcesses.LAUNCHER.toString(),
                        root.resolve("volume").toString()));
    }
}

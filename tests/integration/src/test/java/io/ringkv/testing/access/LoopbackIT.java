package io.ringkv.testing.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.Prerequisites;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node without a key stays on loopback, and serves only its own account. */
final class LoopbackIT {
    private static final int ROOT = 0;
    private static final int NOBODY = 65_534;

    /** A gRPC port answers the preface of HTTP/2, and the others refuse it with a message. */
    private static final String PREFACE = "PRI * HTTP/2.0\\r\\n\\r\\nSM\\r\\n\\r\\n\\0\\0\\0\\4\\0\\0\\0\\0\\0";

    @ParameterizedTest
    @CsvSource({"auto, false", "off, true"})
    @EnabledOnOs(OS.LINUX)
    void anotherAccountGetsAnAnswerFromNoPortUnlessTlsModeIsOff(String mode, boolean isAnswered) throws Exception {
        Prerequisites.require(System.getProperty("user.name").equals("root"), "only root can act as another account");
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofNodes(1)
                .withShards(1)
                .withServerSetting("tls.mode", mode)
                .withServerSetting("resp.port", "0")
                .withServerSetting("json.port", "0")
                .withServerSetting("etcd.port", "0");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            ProcessAddresses server = cluster.server("n1").addresses();
            var manager = cluster.manager("n1").self();
            List<String> ports =
                    new ArrayList<>(cluster.server("n1").gateway().addresses().values());
            ports.addAll(List.of(
                    server.client(), server.peer(), server.raft(), manager.peerAddress(), manager.raftAddress()));

            assertThat(ports).hasSize(9).allSatisfy(port -> {
                assertThat(answers(port, ROOT)).as("%s to root", port).isTrue();
                assertThat(answers(port, NOBODY)).as("%s to nobody", port).isEqualTo(isAnswered);
            });
        }
    }

    /** It stops before it opens a port. */
    @Test
    void aNodeThatOtherHostsCouldReachWritesNothingWithoutAKey(@TempDir Path root) {
        try (KeyedNodes nodes = new KeyedNodes(root)) {
            assertThatThrownBy(() -> nodes.start("n1", Map.of("listen-host", "0.0.0.0", "advertise-host", "127.0.0.1")))
                    .hasMessageContainingAll("Other hosts could reach", "ringkv init", "tls.mode to off");
        }
        assertThat(root).isEmptyDirectory();
    }

    private static boolean answers(String address, int uid) throws IOException, InterruptedException {
        String script = "exec 3<>/dev/tcp/" + address.replace(':', '/') + " && echo connected && printf '" + PREFACE
                + "' >&3 && head -c 1 <&3 | wc -c";
        Process process = new ProcessBuilder(
                        Prerequisites.program("setpriv").toString(),
                        "--reuid=" + uid,
                        "--clear-groups",
                        "bash",
                        "-c",
                        script)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        assertThat(output).startsWith("connected\n");
        return output.endsWith("1\n");
    }
}

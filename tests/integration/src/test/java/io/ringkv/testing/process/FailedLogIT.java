package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.Prerequisites;
import io.ringkv.testing.cluster.LongTimeouts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Guards against: a node that cannot write its log stays the leader while it tries to shut down gracefully. */
@Tag("system")
final class FailedLogIT {
    private static final int FILE_BYTES_MAX = 512 << 10;
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes VALUE = Bytes.utf8("acknowledged");

    private final int port = ClusterPorts.freeBase("127.0.0.1");

    @Test
    void aNodeExitsWithoutAGracefulShutdownAndKeepsItsData(@TempDir Path root) {
        String prlimit = Prerequisites.program("prlimit").toString();
        try (CommandRun node = startNode(root);
                RingKvClient client = RingKvClient.connect("127.0.0.1:" + port)) {
            client.put(KEY, VALUE, LongTimeouts.WRITE).join();
            List<String> limit = List.of(prlimit, "--pid=" + node.process().pid(), "--fsize=" + FILE_BYTES_MAX);
            try (CommandRun limiting = CommandRun.start(root, Map.of(), limit)) {
                assertThat(limiting.exitCode()).as(limiting.said()).isZero();
            }

            var unused = client.put(Bytes.utf8("large"), Bytes.copyOf(new byte[FILE_BYTES_MAX]), LongTimeouts.WRITE);

            assertThat(node.exitCode()).as(node.said()).isEqualTo(74);
            assertThat(node.err())
                    .contains("event=server-failed reason=\"DISK_FAILED")
                    .doesNotContain("event=manager-stopped", "event=server-stopped");
        }
        try (CommandRun node = startNode(root);
                RingKvClient client = RingKvClient.connect("127.0.0.1:" + port)) {
            assertThat(client.get(KEY, LongTimeouts.READ).join().value())
                    .as(node.said())
                    .contains(VALUE);
        }
    }

    private CommandRun startNode(Path root) {
        String launcher = ClusterProcesses.LAUNCHER.toString();
        return CommandRun.start(
                root, Map.of(), List.of(launcher, "node", "--data=" + root.resolve("node"), "--base-port=" + port));
    }
}

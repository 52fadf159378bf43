package io.ringkv.testing.access;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.node.NodeProcess;
import io.ringkv.node.NodeSettings;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.server.main.ServerParts;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Nodes in this JVM that get only the settings which an operator would type. They listen on free ports of loopback. */
final class KeyedNodes implements AutoCloseable {
    private final Path root;
    private final List<NodeProcess> running = new ArrayList<>();

    KeyedNodes(Path root) {
        this.root = root;
    }

    /** Starts a node on the data directory of this name. */
    NodeProcess start(String name, Map<String, String> settings) {
        Map<String, String> all = new HashMap<>(settings);
        all.putAll(Map.of("data", root.resolve(name).toString(), "base-port", "0", "memory.budget", "256MiB"));
        NodeProcess node = NodeProcess.start(
                new ConfigLoader(NodeSettings.all()).flags(all).load(), ServerParts.STANDARD);
        running.add(node);
        return node;
    }

    void stop(NodeProcess node) {
        running.remove(node);
        node.close();
    }

    static String address(NodeProcess node) {
        return node.server().addresses().client();
    }

    /** A client with the files of {@code ringkv init}; with the file {@code ca.crt}, it shows no certificate. */
    static RingKvClient connect(NodeProcess node, Path file) {
        TlsOptions tls = TlsOptions.trusting(file.resolveSibling("ca.crt"));
        return RingKvClient.connect(ClientOptions.builder()
                .endpoints(address(node))
                .tls(file.endsWith("ca.crt") ? tls : tls.withCertificate(file, file))
                .build());
    }

    static void awaitAuthentication(NodeProcess node) {
        EmbeddedCluster.await(Calls.WAIT, () -> node.server().access().policy().isEnabled(), () -> "authentication");
    }

    @Override
    public void close() {
        running.forEach(NodeProcess::closeQuickly);
    }
}

package io.ringkv.app.training;

import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.node.NodeProcess;
import io.ringkv.node.NodeSettings;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.config.Setting;
import io.ringkv.server.main.ServerParts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Takes a node through what it meets after a restart, so that its JVM records the profiles of that work: it catches up
 * under load, follows, and then leads. That node is a process of its own. Its two peers and the load run in this JVM,
 * where they do not distort the profiles.
 *
 * <p>The amount of work is fixed, and not the time, so that a busy machine gets the same profiles.
 */
public final class Training {
    private static final int ROUNDS_WHILE_DOWN = 1;
    private static final int ROUNDS_AS_FOLLOWER = 6;
    private static final int ROUNDS_AS_LEADER = 14;
    private static final String TRAINED_ZONE = "trained";
    private static final String PEER_ZONE = "peers";

    private final Path directory;
    private final List<String> jvm;
    private final String seed;
    private final int etcdPort;

    private Training(Path directory, List<String> jvm, String seed) throws IOException {
        this.directory = directory;
        this.jvm = jvm;
        this.seed = seed;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            this.etcdPort = free.getLocalPort();
        }
    }

    /**
     * Arguments: a directory for temporary data, the file for the recording, and the command that starts a JVM with a
     * node's options.
     */
    public static void main(String[] args) {
        // A node that is killed writes no recording, so the launcher cannot mistake a part of one for the whole.
        Runtime.getRuntime().addShutdownHook(new Thread(Training::killChildren));
        int exitCode = 1;
        try {
            Path directory = Path.of(args[0]);
            NodeProcess first = startPeer(directory, "n1", Map.of("initial.shards", "2"));
            String seed = first.server().addresses().client();
            NodeProcess second = startPeer(directory, "n2", Map.of("join", seed));
            new Training(directory, List.of(args).subList(2, args.length), seed)
                    .record(args[1], List.of(first, second));
            exitCode = 0;
        } catch (Exception e) {
            e.printStackTrace(System.err);
        }
        System.exit(exitCode);
    }

    private static void killChildren() {
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    }

    private static NodeProcess startPeer(Path directory, String label, Map<String, String> own) {
        Map<String, String> settings = settings(directory, label, PEER_ZONE, 0);
        settings.putAll(own);
        return NodeProcess.start(
                new ConfigLoader(NodeSettings.all(), System.err::println)
                        .flags(settings)
                        .load(),
                ServerParts.STANDARD);
    }

    private static Map<String, String> settings(Path directory, String label, String zone, int etcdPort) {
        return new HashMap<>(Map.of(
                "data",
                directory.resolve(label).toString(),
                "label",
                label,
                "zone",
                zone,
                "listen-host",
                "127.0.0.1",
                // The shards outgrow this, so that both kinds of snapshot are trained.
                "snapshot.copy-max",
                "4MiB",
                "disk.read-only",
                "100",
                "base-port",
                "0",
                "etcd.port",
                Integer.toString(etcdPort)));
    }

    private void record(String recording, List<NodeProcess> peers) throws IOException, InterruptedException {
        Process node = startNode(List.of("-XX:TieredStopAtLevel=1"));
        // The first node copies its shards to the other two once the third has joined.
        awaitThreeReplicas(node);
        ringkv("wait", "--for", "balanced");
        ringkv("cluster", "set", "leader-zones", PEER_ZONE);
        node.destroy();
        node.waitFor();

        String peerPort = peers.get(0).server().gateway().addresses().getOrDefault("etcd", "");
        try (TrainingLoad load = new TrainingLoad(seed, List.of(peerPort, "127.0.0.1:" + etcdPort))) {
            load.run(ROUNDS_WHILE_DOWN);
            node = startNode(List.of("-XX:AOTMode=record", "-XX:AOTConfiguration=" + recording));
            load.runUntilAllPortsServe(node::isAlive);
            load.run(ROUNDS_AS_FOLLOWER);
            ringkv("cluster", "set", "leader-zones", TRAINED_ZONE);
            load.run(ROUNDS_AS_LEADER);
        }
        node.destroy();
        if (node.waitFor() != 0) {
            throw new IOException("The trained node has exited with " + node.exitValue());
        }
    }

    private void awaitThreeReplicas(Process node) throws IOException, InterruptedException {
        try (RingKvClient client = RingKvClient.connect(ClientOptions.of(seed))) {
            do {
                if (node.waitFor(1, TimeUnit.SECONDS)) {
                    throw new IOException("The trained node has not started");
                }
            } while (!hasThreeReplicas(client));
        }
    }

    private static boolean hasThreeReplicas(RingKvClient client) {
        return client.status()
                .handle((status, failure) -> failure == null && status.getReplicationFactor() == 3)
                .join();
    }

    private Process startNode(List<String> options) throws IOException {
        List<String> command = new ArrayList<>(jvm);
        command.addAll(options);
        command.addAll(List.of(Main.class.getName(), "node", "--join", seed));
        settings(directory, "n3", TRAINED_ZONE, etcdPort)
                .forEach((key, value) -> command.add(Setting.flagNameOf(key) + "=" + value));
        return new ProcessBuilder(command).inheritIO().start();
    }

    private void ringkv(String... command) throws IOException {
        String[] words = Stream.concat(Stream.of(command), Stream.of("--endpoints", seed, "--timeout", "5m"))
                .toArray(String[]::new);
        if (Main.run(CliContext.ofProcess(), words) != 0) {
            throw new IOException("ringkv " + String.join(" ", command) + " has failed");
        }
    }
}

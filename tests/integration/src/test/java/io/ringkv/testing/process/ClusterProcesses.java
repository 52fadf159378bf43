package io.ringkv.testing.process;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.SourceTree;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Three servers and three managers as processes of their own, started and broken by {@code scripts/cluster} as a person
 * would. Used by one thread.
 */
final class ClusterProcesses implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    private static final Path SCRIPT =
            SourceTree.path("scripts/cluster").toAbsolutePath().normalize();
    static final Path LAUNCHER =
            Path.of(Objects.requireNonNull(System.getenv("RINGKV_HOME"), "RINGKV_HOME"), "bin", "ringkv");

    /** Small and quickly warm: they share two cores with the test. */
    private static final Map<String, String> ENVIRONMENT =
            Map.of("RINGKV_HEAP", "192m", "RINGKV_JAVA_OPTS", "-XX:TieredStopAtLevel=1");

    private final Path root;
    private final Path directory;
    private final int basePort;
    private final List<String> shape;
    private final Map<String, String> environment;
    /** When the tests are broken off, nothing may be left behind. */
    private final Thread atExit = new Thread(this::killAll);

    private ClusterProcesses(Path root, int basePort, List<String> shape, Map<String, String> environment) {
        this.environment = new HashMap<>(environment);
        // To create the start-up cache, the scripts would run another cluster beside the test.
        this.environment.putIfAbsent("RINGKV_CLASS_DATA", "keep");
        this.shape = shape;
        this.root = root;
        this.directory = root.resolve("cluster");
        this.basePort = basePort;
    }

    /** Starts a cluster below the directory and waits until it is ready. */
    static ClusterProcesses start(Path root) {
        return start(root, "--servers", "3", "--managers", "3", "--shards", "6", "--auto-split", "off");
    }

    /** Starts a cluster with these options of {@code scripts/cluster up}. */
    static ClusterProcesses start(Path root, String... shape) {
        return start(root, ENVIRONMENT, shape);
    }

    /** Likewise, with other variables for the processes. */
    static ClusterProcesses start(Path root, Map<String, String> environment, String... shape) {
        ClusterProcesses cluster =
                new ClusterProcesses(root, ClusterPorts.freeBase("127.0.0.1"), List.of(shape), environment);
        Runtime.getRuntime().addShutdownHook(cluster.atExit);
        try {
            cluster.up();
            return cluster;
        } catch (AssertionError e) {
            cluster.close();
            throw e;
        }
    }

    /** Starts whatever does not run, and waits until all is well. */
    void up() {
        script(
                "up",
                Stream.concat(shape.stream(), Stream.of("--base-port", Integer.toString(basePort)))
                        .toArray(String[]::new));
    }

    /** {@code kill -9}, and waits until they are gone. */
    void kill(String... ids) {
        script("kill", ids);
    }

    /** SIGTERM, and waits until it has ended. */
    void stop(String id) {
        script("stop", id);
    }

    /** Starts processes that do not run; returns before they serve. */
    void start(String... ids) {
        script("start", ids);
    }

    /** SIGSTOP. */
    void pause(String... ids) {
        script("pause", ids);
    }

    /** SIGCONT. */
    void resume(String... ids) {
        script("resume", ids);
    }

    private void script(String command, String... arguments) {
        List<String> words = new ArrayList<>(List.of(SCRIPT.toString(), command, "--dir", directory.toString()));
        words.addAll(List.of(arguments));
        try (CommandRun run = CommandRun.start(root, environment, words)) {
            if (run.exitCode() != 0) {
                throw new AssertionError(words + " ended with " + run.exitCode() + "\n" + run.said());
            }
        }
    }

    /** Starts a command of the command line against this cluster. */
    CommandRun ringkv(String... arguments) {
        List<String> words = new ArrayList<>(List.of(LAUNCHER.toString()));
        words.addAll(List.of(arguments));
        words.addAll(List.of("--endpoints", endpoints()));
        return CommandRun.start(root, Map.of(), words);
    }

    /** All ports of the first server and of the first manager. */
    List<HostPort> portsOfFirst() {
        return Stream.of(basePort, basePort + ClusterPorts.MANAGERS_OFFSET)
                .flatMap(base -> Stream.of(base, base + 1, base + 2))
                .map(port -> new HostPort("127.0.0.1", port))
                .toList();
    }

    /** The port at this offset of the server or node with this number, from 1. */
    HostPort port(int number, int offset) {
        return new HostPort("127.0.0.1", basePort + 10 * (number - 1) + offset);
    }

    Path directoryOf(String id) {
        return directory.resolve(id);
    }

    /** All that a process has logged. */
    String log(String id) {
        return CommandRun.read(directory.resolve(id).resolve("log"));
    }

    /** How much all processes together have logged. */
    long logBytes() {
        return Stream.of("s1", "s2", "s3", "m1", "m2", "m3")
                .mapToLong(id -> directory.resolve(id).resolve("log").toFile().length())
                .sum();
    }

    String endpoints() {
        return addresses(basePort) + "," + managers();
    }

    private String managers() {
        return addresses(basePort + ClusterPorts.MANAGERS_OFFSET);
    }

    private static String addresses(int base) {
        return String.join(
                ",",
                Stream.of(0, 10, 20)
                        .map(offset -> "127.0.0.1:" + (base + offset))
                        .toList());
    }

    RingKvClient newClient() {
        return RingKvClient.connect(ClientOptions.of(endpoints()));
    }

    /** Waits until every shard has a leader and all its replicas. */
    static void awaitReady(RingKvClient client) {
        EmbeddedCluster.await(PATIENCE, () -> problem(client) == null, () -> String.valueOf(problem(client)));
    }

    private static @Nullable String problem(RingKvClient client) {
        try {
            ClusterStatus status =
                    client.blocking().status(ReadOptions.defaults().withTimeout(Duration.ofSeconds(2)));
            if (!status.getComplete()) {
                return "no manager leads";
            }
            for (ShardStatus shard : status.getShardsList()) {
                if (shard.getLeader() == 0
                        || shard.getHealthyReplicas() < shard.getRecord().getReplicasCount()) {
                    return "a leader and all replicas of " + shard;
                }
            }
            return null;
        } catch (RingKvException e) {
            return e.getMessage();
        }
    }

    /** Kills what runs; the files stay for diagnosing a failure. */
    @Override
    public void close() {
        killAll();
        Runtime.getRuntime().removeShutdownHook(atExit);
    }

    private void killAll() {
        try (CommandRun run = CommandRun.start(
                root, ENVIRONMENT, List.of(SCRIPT.toString(), "kill", "all", "--dir", directory.toString()))) {
            // Those that are gone already make it fail, after it has killed the others.
            int unused = run.exitCode();
        }
    }
}

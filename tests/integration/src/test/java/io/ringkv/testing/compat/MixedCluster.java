package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.process.ClusterPorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Nodes, servers and managers as processes, each of which can run any distribution on its data directory. */
final class MixedCluster implements AutoCloseable {
    /** They have the ports of the servers, so a cluster has either. */
    static final List<String> NODES = List.of("n1", "n2", "n3");

    static final List<String> SERVERS = List.of("s1", "s2", "s3");
    static final List<String> MANAGERS = List.of("m1", "m2", "m3");

    private static final long END_SECONDS = 120;

    /** Frequent snapshots, so that both releases read the other's; a quick manager, so that the test is short. */
    private static final List<String> SERVER_SETTINGS = List.of("snapshot.entries=100", "manager.heartbeat=200ms");

    private static final List<String> MANAGER_SETTINGS = List.of(
            "liveness.tick=200ms", "operation.balance-after=500ms", "operation.retry-after=1s", "down-after=10m");

    private final Path root;
    private final int basePort;
    private final Map<String, Process> processes = new ConcurrentHashMap<>();
    private final List<String> addedServerSettings = new ArrayList<>();
    private final Thread atExit = new Thread(this::killAll);

    MixedCluster(Path root) {
        this(root, ClusterPorts.freeBase("127.0.0.1"));
    }

    /** @param basePort that of the first node or server */
    MixedCluster(Path root, int basePort) {
        this.root = root;
        this.basePort = basePort;
        Runtime.getRuntime().addShutdownHook(atExit);
    }

    /** The distribution of the build under test. */
    static Path thisBuild() {
        return Path.of(Objects.requireNonNull(System.getenv("RINGKV_HOME"), "RINGKV_HOME"));
    }

    String endpoints() {
        return addresses(SERVERS) + "," + addresses(MANAGERS);
    }

    String addresses(List<String> names) {
        return names.stream().map(name -> "127.0.0.1:" + port(name)).collect(Collectors.joining(","));
    }

    private int port(String name) {
        return basePort + (MANAGERS.contains(name) ? ClusterPorts.MANAGERS_OFFSET : 0) + 10 * (name.charAt(1) - '1');
    }

    Path data(String name) {
        return root.resolve(name);
    }

    /** What the last process of this name has logged. */
    String log(String name) {
        return Commands.read(root.resolve(name + ".log"));
    }

    /** The number of lines in {@link #log} that contain the text. */
    long count(String name, String text) {
        return log(name).lines().filter(line -> line.contains(text)).count();
    }

    boolean allReplicasHaveSnapshots() {
        return snapshotFilesOfEachReplica()
                .allMatch(files -> newestSnapshot(files).isPresent());
    }

    boolean allNewestSnapshotsAreLinked() {
        return snapshotFilesOfEachReplica()
                .allMatch(files -> newestSnapshot(files)
                        .filter(newest -> files.stream()
                                .anyMatch(file -> file.startsWith(newest + ".") && file.endsWith(".part")))
                        .isPresent());
    }

    private Stream<List<String>> snapshotFilesOfEachReplica() {
        return SERVERS.stream()
                .flatMap(name -> list(data(name).resolve("raft").toFile()))
                .filter(group -> new File(group, "current").isDirectory())
                .map(group -> list(new File(group, "sm")).map(File::getName).toList());
    }

    private static Optional<String> newestSnapshot(List<String> files) {
        return files.stream()
                .filter(file -> file.matches("snapshot\\.\\d+_\\d+"))
                .max(Comparator.comparingLong(file -> Long.parseLong(file.substring(file.indexOf('_') + 1))));
    }

    /** Unlike {@code Files.list}, tolerates a directory that a running process deletes. */
    private static Stream<File> list(File directory) {
        return Stream.ofNullable(directory.listFiles()).flatMap(Stream::of);
    }

    /** Starts a node, server or manager; returns before it serves. */
    void start(String name, Path distribution) throws IOException {
        boolean isServer = !MANAGERS.contains(name);
        List<String> settings = new ArrayList<>(isServer ? SERVER_SETTINGS : MANAGER_SETTINGS);
        settings.add("base-port=" + port(name));
        if (NODES.contains(name)) {
            settings.addAll(MANAGER_SETTINGS);
            settings.addAll(addedServerSettings);
            settings.addAll(
                    List.of("peers=" + addresses(NODES), "initial.shards=3", "initial.auto-split=off", "etcd.port=+5"));
            start("node", name, distribution, settings);
            return;
        }
        if (isServer) {
            settings.add("join=" + addresses(MANAGERS));
            settings.addAll(addedServerSettings);
        }
        start(isServer ? "server" : "manager", name, distribution, settings);
    }

    /** Starts any kind of process on the data directory of this name. */
    void start(String command, String name, Path distribution, List<String> settings) throws IOException {
        List<String> words = new ArrayList<>(List.of(command, "-D", "data=" + data(name), "-D", "label=" + name));
        settings.forEach(setting -> words.addAll(List.of("-D", setting)));
        launch(name, distribution, words);
    }

    /** Makes the servers that start from now on link their snapshots, however small their shards are. */
    void linkSnapshots() {
        addedServerSettings.add("snapshot.copy-max=0B");
    }

    /** Replaces the further settings of the nodes and servers that start from now on. */
    void useSettings(String... settings) {
        addedServerSettings.clear();
        addedServerSettings.addAll(List.of(settings));
    }

    /** Runs {@code ringkv} of a distribution under a name of its own. */
    void launch(String name, Path distribution, List<String> arguments) throws IOException {
        List<String> words =
                new ArrayList<>(List.of(distribution.resolve("bin/ringkv").toString()));
        words.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(words)
                .redirectErrorStream(true)
                .redirectOutput(root.resolve(name + ".log").toFile());
        builder.environment().keySet().removeIf(variable -> variable.startsWith("RINGKV_"));
        builder.environment().put("RINGKV_HEAP", "160m");
        builder.environment().put("RINGKV_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        processes.put(name, builder.start());
    }

    /** SIGTERM. */
    void stop(String name) throws InterruptedException {
        process(name).destroy();
        int unused = exitCode(name);
    }

    /** SIGKILL. */
    void kill(String name) throws InterruptedException {
        process(name).destroyForcibly();
        int unused = exitCode(name);
    }

    /** Waits for the end of a process. */
    int exitCode(String name) throws InterruptedException {
        assertThat(process(name).waitFor(END_SECONDS, TimeUnit.SECONDS))
                .as(() -> name + " ends:\n" + log(name))
                .isTrue();
        return process(name).exitValue();
    }

    private Process process(String name) {
        return Objects.requireNonNull(processes.get(name), name);
    }

    private void killAll() {
        processes.values().forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Override
    public void close() {
        killAll();
        Runtime.getRuntime().removeShutdownHook(atExit);
    }
}

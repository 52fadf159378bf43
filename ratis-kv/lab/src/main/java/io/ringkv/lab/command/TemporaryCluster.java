package io.ringkv.lab.command;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.nemesis.ProcessCluster;
import io.ringkv.lab.schedule.Capability;
import io.ringkv.lab.workload.WorkloadKind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Starts the temporary cluster of a run. Threading: stateless. */
final class TemporaryCluster {
    private static final int MANAGERS = 3;
    private static final int LOWEST_PORT = 20_000;
    private static final int HIGHEST_PORT = 30_000;
    private static final int MANAGERS_OFFSET = 1_000;
    private static final String HEAP = "512m";

    private TemporaryCluster() {}

    /** Number of its managers. */
    static int managers() {
        return MANAGERS;
    }

    /** The environment of its processes. */
    static Map<String, String> settings(PlanDocument document, Map<String, String> environment) {
        Map<String, String> settings = withJvmDefaults(environment);
        if (document.plan().workload() == WorkloadKind.ETCD) {
            settings.putIfAbsent("RINGKV_ETCD_PORT", "+5");
        }
        if (!document.sabotage().isEmpty()) {
            settings.put("CLUSTER_SERVER_COMMAND", "lab server --sabotage " + document.sabotage());
        }
        return settings;
    }

    private static Map<String, String> withJvmDefaults(Map<String, String> environment) {
        Map<String, String> settings = new TreeMap<>(environment);
        settings.putIfAbsent("RINGKV_HEAP", HEAP);
        // The processes are short-lived and outnumber the cores, so the C2 JIT compiler would not pay off.
        settings.putIfAbsent("RINGKV_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        return settings;
    }

    /** Starts one node below the directory of a run, from the newest point of an archive. */
    static ProcessCluster restore(Path run, Path archive, boolean secure, Map<String, String> environment)
            throws IOException, InterruptedException {
        ProcessCluster cluster = new ProcessCluster(
                script(environment),
                run.resolve("restored").toAbsolutePath(),
                run.resolve("restored.log"),
                withJvmDefaults(environment));
        List<String> more =
                new ArrayList<>(List.of("--restore", archive.toString(), "--shards", "3", "--auto-split", "off"));
        if (secure) {
            more.add("--secure");
        }
        try {
            cluster.up(1, 0, freePorts(1), Set.of(), more);
            return cluster;
        } catch (IOException e) {
            cluster.close();
            throw e;
        }
    }

    /**
     * Starts it below the directory of a run, and waits until it is ready.
     *
     * @param document says how many servers
     * @param settings environment of the processes
     * @throws RingKvException if it does not become so
     */
    static ProcessCluster start(
            Path run, PlanDocument document, Set<Capability> capabilities, Map<String, String> settings)
            throws InterruptedException {
        ProcessCluster cluster = new ProcessCluster(
                script(settings), run.resolve("cluster").toAbsolutePath(), run.resolve("cluster.log"), settings);
        try {
            // With many servers scripts/cluster shares processes by default, but faults target single servers.
            List<String> more = new ArrayList<>(
                    document.schedule().isEmpty() || document.nodes() ? List.of() : List.of("--per-jvm", "1"));
            // The same shards on every machine, so that a run can be replayed, and leaders on every server.
            // A keyspace is on one shard, which the faults of leaders and the first split must not miss.
            int shards = document.plan().workload() == WorkloadKind.ETCD ? 1 : 2 * document.servers();
            more.addAll(List.of("--shards", Integer.toString(shards), "--auto-split", "off"));
            cluster.up(
                    document.servers(),
                    document.nodes() ? 0 : MANAGERS,
                    freePorts(document.servers()),
                    capabilities,
                    more);
            return cluster;
        } catch (IOException e) {
            cluster.close();
            throw new RingKvException(ErrorCode.UNAVAILABLE, "The temporary cluster did not start", e);
        }
    }

    /** The script beside the launcher of this very software. */
    static Path script(Map<String, String> environment) {
        String home = environment.getOrDefault("RINGKV_HOME", "");
        Path directory = home.isEmpty() ? homeOfThis() : Path.of(home);
        Path script = directory == null ? null : directory.resolve("bin").resolve("cluster");
        if (script == null || !Files.isExecutable(script)) {
            throw new RingKvException(
                    ErrorCode.NOT_FOUND,
                    "The script bin/cluster was not found next to the libraries; start the lab with the ringkv launcher");
        }
        return script;
    }

    private static @Nullable Path homeOfThis() {
        try {
            // The client's jar is directly in lib, unlike that of the lab.
            Path library = Path.of(RingKvException.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            Path libraries = library.getParent();
            return libraries == null ? null : libraries.getParent();
        } catch (URISyntaxException e) {
            return null;
        }
    }

    private static int freePorts(int servers) {
        int step = 10 * Math.max(servers, MANAGERS);
        // Not always the same ones, so that runs beside each other seldom try the same.
        int places = (HIGHEST_PORT - LOWEST_PORT) / step;
        int first = (int) (ProcessHandle.current().pid() % places);
        for (int i = 0; i < places; i++) {
            int base = LOWEST_PORT + (first + i) % places * step;
            if (areFree(base, 10 * servers) && areFree(base + MANAGERS_OFFSET, 10 * MANAGERS)) {
                return base;
            }
        }
        throw new RingKvException(
                ErrorCode.PORT_IN_USE, "There are no free ports from " + LOWEST_PORT + " to " + HIGHEST_PORT);
    }

    private static boolean areFree(int base, int count) {
        for (int port = base; port < base + count; port++) {
            try (ServerSocket socket = new ServerSocket()) {
                socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            } catch (IOException taken) {
                return false;
            }
        }
        return true;
    }
}

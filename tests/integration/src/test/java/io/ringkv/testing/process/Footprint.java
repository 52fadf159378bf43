package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a node holds at one moment.
 *
 * @param bytesByClass the live heap
 * @param seriesByMetric the number of series of each metric
 */
record Footprint(Map<Resource, Long> amounts, Map<String, Long> bytesByClass, Map<String, Long> seriesByMetric) {
    /**
     * Its series are not counted. Its labels are two enums, and each pair adds 19 series at its first request, which
     * for a rare error can come at any time.
     */
    private static final String REQUEST_DURATIONS = "ringkv_request_duration_seconds";

    /**
     * Each may grow by its tolerance, which covers caches and pools of a bounded size. No tolerance depends on the
     * length of the run.
     */
    enum Resource {
        LIVE_HEAP("Live heap, KiB", 4_096),
        DIRECT_MEMORY("Direct memory, KiB", 8_192),
        THREADS("Threads", 10),
        OPEN_FILES("Open files", 10),

        /** Each of a node's own clients connects to a node when it first finds a leader there. Both ends count. */
        SOCKETS("Sockets", 30),
        DISK("Disk space of the server, KiB", 8_192),
        MANAGER_STATE("Snapshot of the manager, KiB", 64),
        METRIC_SERIES("Metric series", 100);

        final String title;
        final long tolerance;

        Resource(String title, long tolerance) {
            this.title = title;
            this.tolerance = tolerance;
        }
    }

    static Footprint of(ClusterProcesses cluster, int node, Path scratch) throws IOException {
        Path directory = cluster.directoryOf("n" + node);
        String pid = Files.readString(directory.resolve("pid")).split("\\s", -1)[0];
        Map<String, Long> heap = liveHeap(pid, scratch);
        List<String> series = metrics(cluster, node);
        Path manager = directory.resolve("data/manager");
        Map<Resource, Long> amounts = new EnumMap<>(Resource.class);
        amounts.put(
                Resource.LIVE_HEAP,
                heap.values().stream().mapToLong(Long::longValue).sum() >> 10);
        amounts.put(Resource.DIRECT_MEMORY, directBytes(pid, scratch) >> 10);
        amounts.put(Resource.THREADS, entries(Path.of("/proc", pid, "task")));
        Map<Boolean, Long> descriptors = descriptorsByIsSocket(pid);
        amounts.put(Resource.OPEN_FILES, descriptors.getOrDefault(false, 0L));
        amounts.put(Resource.SOCKETS, descriptors.getOrDefault(true, 0L));
        amounts.put(Resource.DISK, (bytesBelow(directory.resolve("data")) - bytesBelow(manager)) >> 10);
        amounts.put(Resource.MANAGER_STATE, newestSnapshotBytes(manager) >> 10);
        amounts.put(Resource.METRIC_SERIES, (long) series.size());
        return new Footprint(
                amounts,
                heap,
                series.stream()
                        .collect(Collectors.groupingBy(line -> line.split("[{ ]", 2)[0], Collectors.counting())));
    }

    long amount(Resource resource) {
        return amounts.getOrDefault(resource, 0L);
    }

    /** The classes and metrics that have grown most since then, as the first clue to a leak. */
    List<String> growthSince(Footprint before) {
        return Stream.concat(
                        growth(before.bytesByClass, bytesByClass, "bytes"),
                        growth(before.seriesByMetric, seriesByMetric, "series"))
                .toList();
    }

    private static Stream<String> growth(Map<String, Long> before, Map<String, Long> after, String unit) {
        Map<String, Long> growth = new HashMap<>(after);
        before.forEach((name, amount) -> growth.merge(name, -amount, Long::sum));
        return growth.entrySet().stream()
                .filter(entry -> entry.getValue() > 0)
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(25)
                .map(entry -> entry.getValue() + " " + unit + " of " + entry.getKey());
    }

    /** The histogram follows a full collection. */
    private static Map<String, Long> liveHeap(String pid, Path scratch) {
        Map<String, Long> bytes = new HashMap<>();
        jcmd(pid, "GC.class_histogram", scratch)
                .map(line -> line.strip().split(" +", -1))
                .filter(words -> words[0].matches("\\d+:") && words.length > 3)
                // The collector puts these arrays into free space that it does not compact.
                .filter(words -> !words[3].contains("jdk.internal.vm.Filler"))
                .forEach(words -> bytes.merge(words[3], Long.parseLong(words[2]), Long::sum));
        assertThat(bytes).isNotEmpty();
        return bytes;
    }

    /** The JVM's tracking also counts what Netty allocates without a buffer of the JDK. */
    private static long directBytes(String pid, Path scratch) {
        return jcmd(pid, "VM.native_memory summary scale=b", scratch)
                .filter(line -> line.contains(" Other (reserved="))
                .map(line -> Long.parseLong(line.replaceAll(".*committed=(\\d+).*", "$1")))
                .findFirst()
                .orElseThrow();
    }

    private static Stream<String> jcmd(String pid, String command, Path scratch) {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        try (CommandRun run = CommandRun.start(scratch, Map.of(), List.of(jcmd, pid, command))) {
            assertThat(run.exitCode()).as(run.said()).isZero();
            return run.out().lines();
        }
    }

    private static List<String> metrics(ClusterProcesses cluster, int node) throws IOException {
        URI page = URI.create("http://" + cluster.port(node, Churn.HTTP) + "/metrics");
        try (InputStream text = page.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
            return new String(text.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#") && !line.startsWith(REQUEST_DURATIONS))
                    .toList();
        }
    }

    private static Map<Boolean, Long> descriptorsByIsSocket(String pid) throws IOException {
        Map<Boolean, Long> counts = new HashMap<>();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc", pid, "fd"))) {
            for (Path descriptor : descriptors) {
                try {
                    counts.merge(Files.readSymbolicLink(descriptor).toString().startsWith("socket:"), 1L, Long::sum);
                } catch (NoSuchFileException _) {
                    // The node has just closed it.
                }
            }
        }
        return counts;
    }

    private static long entries(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.count();
        }
    }

    private static long bytesBelow(Path directory) {
        return filesBelow(directory.toFile()).mapToLong(File::length).sum();
    }

    private static long newestSnapshotBytes(Path manager) {
        return filesBelow(manager.toFile())
                .filter(file -> file.getName().matches("snapshot\\.\\d+_\\d+"))
                .max(Comparator.comparingLong(File::lastModified))
                .map(File::length)
                .orElse(0L);
    }

    /** Unlike a walk of {@link Files}, it passes over files that vanish meanwhile. */
    private static Stream<File> filesBelow(File file) {
        File[] children = file.listFiles();
        return children == null ? Stream.of(file) : Stream.of(children).flatMap(Footprint::filesBelow);
    }
}

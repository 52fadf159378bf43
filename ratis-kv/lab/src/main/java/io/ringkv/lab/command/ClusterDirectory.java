package io.ringkv.lab.command;

import io.ringkv.cli.bench.MemberProcess;
import io.ringkv.cli.command.Scripts;
import io.ringkv.client.TlsOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.nemesis.MemberIds;
import io.ringkv.lab.schedule.Capability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reads the directory of a cluster created by {@code scripts/cluster}. The settings are read once; which members are
 * running is looked up on each call.
 */
final class ClusterDirectory {
    private static final int MOST_SERVERS = 8;

    private final Path directory;
    private final Map<String, String> settings;

    private ClusterDirectory(Path directory, Map<String, String> settings) {
        this.directory = directory;
        this.settings = settings;
    }

    /**
     * Reads it.
     *
     * @throws RingKvException NOT_FOUND if there is no cluster
     */
    static ClusterDirectory read(Path directory) {
        Map<String, String> settings = new HashMap<>();
        try {
            for (String line : Files.readAllLines(directory.resolve("cluster.env"))) {
                String[] parts = line.split("=", 2);
                if (parts.length == 2) {
                    settings.put(parts[0], parts[1]);
                }
            }
        } catch (IOException e) {
            throw new RingKvException(ErrorCode.NOT_FOUND, "There is no cluster in " + directory, e);
        }
        return new ClusterDirectory(directory, settings);
    }

    /** Addresses of its first servers and of all managers. */
    String endpoints() {
        int base = number("BASE_PORT");
        int step = hasNodes() && capabilities().contains(Capability.NETWORKS) ? 0 : 10;
        List<String> addresses = new ArrayList<>();
        for (int k = 0; k < Math.min(MOST_SERVERS, number("SERVERS")); k++) {
            addresses.add(host(1 + k) + ":" + (base + step * k));
        }
        for (int k = 0; k < number("MANAGERS"); k++) {
            addresses.add(host(121 + k) + ":" + (base + 1000 + 10 * k));
        }
        return String.join(",", addresses);
    }

    /** The TLS files of the user admin, if the cluster was created with {@code --secure}. */
    Optional<TlsOptions> tls() {
        Path files = directory.resolve("tls");
        return "yes".equals(settings.get("SECURE"))
                ? Optional.of(new TlsOptions(
                        files.resolve("ca.crt"),
                        Optional.of(files.resolve("client.crt")),
                        Optional.of(files.resolve("client.key"))))
                : Optional.empty();
    }

    /** The capabilities that the cluster was created with. */
    Set<Capability> capabilities() {
        Set<Capability> capabilities = EnumSet.noneOf(Capability.class);
        for (Capability capability : Capability.values()) {
            String setting = capability == Capability.NETWORKS
                    ? settings.getOrDefault("NETWORK", "")
                    : settings.getOrDefault(capability.toString().toUpperCase(Locale.ROOT), "no");
            if (!setting.isEmpty() && !setting.equals("no")) {
                capabilities.add(capability);
            }
        }
        return capabilities;
    }

    /**
     * Returns the members that are running now.
     *
     * @throws RingKvException SAFETY_REFUSED if servers share processes, UNAVAILABLE if no server or no manager runs
     */
    MemberIds running() {
        if (number("PER_JVM") > 1) {
            throw new RingKvException(
                    ErrorCode.SAFETY_REFUSED,
                    "Faults need a cluster with one process per server. Create it with " + Scripts.CLUSTER
                            + " up --per-jvm 1");
        }

        String prefix = hasNodes() ? "n" : "s";
        List<String> servers = running(prefix);
        List<String> managers = hasNodes() ? servers : running("m");
        if (servers.isEmpty() || managers.isEmpty()) {
            throw new RingKvException(
                    ErrorCode.UNAVAILABLE,
                    "Faults need a running server and a running manager, but the cluster in " + directory
                            + " is running " + servers.size() + " servers and " + managers.size() + " managers");
        }
        int last = numbers(prefix).stream().mapToInt(Integer::intValue).max().orElse(0);
        return new MemberIds(servers, managers, Math.max(last, number("SERVERS")) + 1);
    }

    private boolean hasNodes() {
        return "yes".equals(settings.get("NODES"));
    }

    private List<String> running(String prefix) {
        return numbers(prefix).stream()
                .map(number -> prefix + number)
                .filter(this::isRunning)
                .toList();
    }

    /** Of all members that have a directory, in order. */
    private List<Integer> numbers(String prefix) {
        try (Stream<Path> children = Files.list(directory)) {
            return children.map(child -> String.valueOf(child.getFileName()))
                    .filter(name -> name.matches(prefix + "\\d{1,6}"))
                    .map(name -> Integer.valueOf(name.substring(prefix.length())))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new RingKvException(ErrorCode.NOT_FOUND, "The cluster in " + directory + " cannot be read", e);
        }
    }

    private boolean isRunning(String id) {
        return MemberProcess.running(directory.resolve(id)).isPresent();
    }

    /** As {@code host_of} in {@code scripts/lib/cluster-networks.sh} has it. */
    private String host(int number) {
        String network = settings.getOrDefault("NETWORK", "");
        return network.isEmpty() ? "127.0.0.1" : "10.77." + network + "." + number;
    }

    private int number(String name) {
        try {
            return Integer.parseInt(settings.getOrDefault(name, ""));
        } catch (NumberFormatException e) {
            throw new RingKvException(
                    ErrorCode.INPUT_MALFORMED, "cluster.env in " + directory + " has no number for " + name, e);
        }
    }
}

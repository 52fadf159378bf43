package io.ringkv.testing.cluster;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The size and settings of an {@link EmbeddedCluster}. Immutable; every {@code with} method returns a changed copy.
 *
 * @param servers number of KV servers, named s1, s2, ...
 * @param managers number of managers, named m1, m2, ...: 1, 3 or 5
 * @param shards number of shards; 0 means two per server, or with {@code autoSplit} as many as {@code ringkv cluster
 *     bootstrap} chooses
 * @param replicationFactor replicas per shard; 0 means three, or the number of servers if that is smaller
 * @param directory where the members keep their data; null means a temporary directory that is deleted on close
 * @param downAfter how long a server may miss heartbeats before it is marked DOWN
 * @param electionTimeoutMinMillis lower bound of all election timeouts
 * @param electionTimeoutMaxMillis upper bound of all election timeouts
 * @param serverSettings additional settings for all servers, with the keys of their configuration file
 * @param tls whether all ports require TLS, with a CA and certificates that are created in the directory
 * @param autoSplit whether the cluster splits shards by itself
 * @param nodes whether each server runs with a manager as one node, named n1, n2, ... The nodes choose the members of
 *     the manager group, so {@code managers} has no effect, and {@code serverSettings} may have all settings of a node.
 */
public record EmbeddedClusterOptions(
        int servers,
        int managers,
        int shards,
        int replicationFactor,
        @Nullable Path directory,
        Duration downAfter,
        int electionTimeoutMinMillis,
        int electionTimeoutMaxMillis,
        Map<String, String> serverSettings,
        boolean tls,
        boolean autoSplit,
        boolean nodes) {
    /** Checks the counts. */
    public EmbeddedClusterOptions {
        Objects.requireNonNull(downAfter, "downAfter");
        serverSettings = Map.copyOf(serverSettings);
        if (servers < 1 || managers < 1 || shards < 0 || replicationFactor < 0) {
            throw new IllegalArgumentException("embedded cluster: " + servers + " servers, " + managers + " managers, "
                    + shards + " shards, " + replicationFactor
                    + " replicas (expected: at least 1 server and 1 manager, and no negative number)");
        }
    }

    /** Returns options for three managers and the given number of servers, with defaults for everything else. */
    public static EmbeddedClusterOptions ofServers(int servers) {
        return new EmbeddedClusterOptions(
                servers, 3, 0, 0, null, Duration.ofSeconds(10), 300, 600, Map.of(), false, false, false);
    }

    /**
     * Returns options for the given number of nodes, as {@code ringkv node} runs them, with defaults for everything
     * else.
     */
    public static EmbeddedClusterOptions ofNodes(int nodes) {
        return ofServers(nodes).with(copy -> copy.nodes = true);
    }

    /** Returns a copy with a different number of managers. */
    public EmbeddedClusterOptions withManagers(int changed) {
        return with(copy -> copy.managers = changed);
    }

    /** Returns a copy with a different number of shards. */
    public EmbeddedClusterOptions withShards(int changed) {
        return with(copy -> copy.shards = changed);
    }

    /** Returns a copy with a different replication factor. */
    public EmbeddedClusterOptions withReplicationFactor(int changed) {
        return with(copy -> copy.replicationFactor = changed);
    }

    /** Returns a copy that keeps the data in this directory, which is not deleted on close. */
    public EmbeddedClusterOptions withDirectory(Path changed) {
        return with(copy -> copy.directory = changed);
    }

    /** Returns a copy with or without TLS. */
    public EmbeddedClusterOptions withTls(boolean changed) {
        return with(copy -> copy.tls = changed);
    }

    /** Returns a copy with or without automatic splitting. */
    public EmbeddedClusterOptions withAutoSplit(boolean changed) {
        return with(copy -> copy.autoSplit = changed);
    }

    /**
     * Returns a copy with one more setting for all servers, or for one if the key has the form {@code s1:KEY} or
     * {@code n1:KEY}.
     */
    public EmbeddedClusterOptions withServerSetting(String key, String value) {
        Map<String, String> changed = new TreeMap<>(serverSettings);
        changed.put(key, value);
        return with(copy -> copy.serverSettings = changed);
    }

    private EmbeddedClusterOptions with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new EmbeddedClusterOptions(
                servers,
                copy.managers,
                copy.shards,
                copy.replicationFactor,
                copy.directory,
                downAfter,
                electionTimeoutMinMillis,
                electionTimeoutMaxMillis,
                copy.serverSettings,
                copy.tls,
                copy.autoSplit,
                copy.nodes);
    }

    /** The components that a copy may change, so that callers set them by name. */
    private final class Copy {
        int managers = managers();
        int shards = shards();
        int replicationFactor = replicationFactor();

        @Nullable
        Path directory = directory();

        Map<String, String> serverSettings = serverSettings();
        boolean tls = tls();
        boolean autoSplit = autoSplit();
        boolean nodes = nodes();
    }
}

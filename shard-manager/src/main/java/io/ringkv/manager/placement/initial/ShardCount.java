package io.ringkv.manager.placement.initial;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The default number of shards of a new cluster. Each replica has its own log, fsync and threads, so a shard that no
 * server or core needs only makes writes slower.
 */
public final class ShardCount {
    private static final int FEWEST = 2;
    private static final int CORES_PER_REPLICA = 4;

    /** The host part of a server's address, and its cores; 0 if it reports none. */
    public record Cores(String host, int count) {}

    private ShardCount() {}

    /** The fewest shards that give every server a replica, and at least two. */
    public static int forServers(int servers, int replicationFactor) {
        return Math.max(FEWEST, (servers + replicationFactor - 1) / replicationFactor);
    }

    /** One replica per four cores, but no fewer than {@link #forServers}. Servers on one host share its cores. */
    public static long forCores(List<Cores> servers, int replicationFactor) {
        Map<String, Integer> hosts = new TreeMap<>();
        for (Cores server : servers) {
            hosts.merge(isLoopback(server.host()) ? "localhost" : server.host(), server.count(), Math::max);
        }
        long cores = hosts.values().stream().mapToLong(Integer::longValue).sum();
        return Math.max(forServers(servers.size(), replicationFactor), cores / CORES_PER_REPLICA / replicationFactor);
    }

    private static boolean isLoopback(String host) {
        return host.startsWith("127.") || host.equals("[::1]");
    }
}

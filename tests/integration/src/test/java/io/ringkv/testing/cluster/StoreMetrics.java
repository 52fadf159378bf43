package io.ringkv.testing.cluster;

import io.ringkv.store.storage.table.RepairKind;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** Reads what the stores of a cluster have counted since their servers started. */
final class StoreMetrics {
    private StoreMetrics() {}

    /** The kind of each repair on a server. */
    static List<RepairKind> repairs(EmbeddedCluster cluster, String server) {
        return Arrays.stream(RepairKind.values())
                .flatMap(kind -> Collections.nCopies(
                        value(cluster, server, "ringkv_store_repairs_total{kind=\"" + kind.label() + "\"}"), kind)
                        .stream())
                .toList();
    }

    /** How often a restore has added whole tables, on all servers together. */
    static int installs(EmbeddedCluster cluster) {
        return cluster.runningServers().stream()
                .mapToInt(server -> value(cluster, server, "ringkv_store_installs_total"))
                .sum();
    }

    private static int value(EmbeddedCluster cluster, String server, String series) {
        return cluster.server(server)
                .metrics()
                .scrape()
                .toCompletableFuture()
                .join()
                .lines()
                .filter(line -> line.startsWith(series + " "))
                .map(line -> (int) Double.parseDouble(line.substring(series.length())))
                .findFirst()
                .orElseThrow();
    }
}

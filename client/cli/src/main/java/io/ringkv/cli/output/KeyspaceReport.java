package io.ringkv.cli.output;

import com.google.common.collect.Ordering;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.support.health.KeyspaceRanking;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Describes keyspaces, with their shards and leaders as far as the status knows them. */
public record KeyspaceReport(ClusterStatus status, List<KeyspaceRecord> keyspaces) {
    public KeyspaceReport {
        keyspaces = keyspaces.stream()
                .sorted(Comparator.comparing(KeyspaceRecord::getName))
                .toList();
    }

    /** The keyspaces that the leaders last reported. A shard with many reports only those that stand out. */
    public static KeyspaceReport of(ClusterStatus status) {
        return new KeyspaceReport(status, KeyspaceRanking.reported(status));
    }

    /** So many of the largest, and as many of the busiest that are written at all. */
    public KeyspaceReport largestAndBusiest(int each) {
        Set<KeyspaceRecord> chosen =
                new HashSet<>(Ordering.from(KeyspaceRanking.BY_SIZE).greatestOf(keyspaces, each));
        Ordering.from(KeyspaceRanking.BY_WRITES).greatestOf(keyspaces, each).stream()
                .filter(keyspace -> keyspace.getWritesPerMinute() > 0)
                .forEach(chosen::add);
        return new KeyspaceReport(status, List.copyOf(chosen));
    }

    public List<Map<String, @Nullable Object>> objects() {
        List<Map<String, @Nullable Object>> objects = new ArrayList<>();
        for (KeyspaceRecord keyspace : keyspaces) {
            Map<String, @Nullable Object> object = new LinkedHashMap<>();
            object.put("name", keyspace.getName());
            object.put("id", KeyspaceMessages.formatId(keyspace.getId()));
            object.put("state", KeyspaceMirrors.stateOf(keyspace));
            object.put("token", KeyspaceMessages.tokenOf(keyspace.getName()).toString());
            object.put(
                    "shard",
                    shardOf(keyspace).map(shard -> shard.getRecord().getShard()).orElse(null));
            object.put("leader", leaderOf(keyspace).orElse(null));
            object.put("revision", keyspace.getRevision());
            object.put("compactedRevision", Math.max(0, keyspace.getCompacted()));
            object.put("keys", keyspace.getKeys());
            object.put("leases", keyspace.getLeases());
            object.put("dataBytes", keyspace.getDataBytes());
            object.put("quotaBytes", keyspace.getLimits().getQuotaBytes());
            object.put("historyBytes", keyspace.getHistoryBytes());
            object.put("historyLimitBytes", keyspace.getLimits().getHistoryBytes());
            KeyspaceLimits limits = KeyspaceMessages.withDefaults(keyspace.getLimits());
            object.put("maxTxnOps", limits.getTxnOperations());
            object.put("maxRequestBytes", limits.getRequestBytes());
            object.put("maxRate", limits.getRequestsPerSecond());
            if (keyspace.hasMirror()) {
                object.put("mirror", mirrorOf(keyspace));
            }
            objects.add(object);
        }
        return objects;
    }

    private static Map<String, Object> mirrorOf(KeyspaceRecord keyspace) {
        KeyspaceMirror mirror = keyspace.getMirror();
        long now = System.currentTimeMillis();
        Map<String, Object> object = new LinkedHashMap<>();
        object.put("source", KeyspaceMirrors.describe(mirror.getSource()));
        object.put("lagMillis", KeyspaceMirrors.lagMillis(mirror, now));
        object.put("lagRevisions", KeyspaceMirrors.lagRevisions(keyspace));
        object.put("problem", KeyspaceMirrors.problemOf(mirror, now));
        return object;
    }

    /** The mirrors that lag most, if there are any. */
    public Optional<Table> mirrors(int most) {
        List<KeyspaceRecord> mirrors = Ordering.from(KeyspaceRanking.BY_LAG)
                .greatestOf(keyspaces.stream().filter(KeyspaceRecord::hasMirror).iterator(), most);
        if (mirrors.isEmpty()) {
            return Optional.empty();
        }
        Table table = new Table("MIRROR", "SOURCE", "LAG", "REVISIONS BEHIND", "PROBLEM");
        for (KeyspaceRecord keyspace : mirrors) {
            Map<String, Object> mirror = mirrorOf(keyspace);
            table.row(
                    keyspace.getName(),
                    String.valueOf(mirror.get("source")),
                    String.format(
                            Locale.ROOT,
                            "%.1f s",
                            KeyspaceMirrors.lagMillis(keyspace.getMirror(), System.currentTimeMillis()) / 1_000.0),
                    KeyspaceMirrors.lagRevisions(keyspace),
                    String.valueOf(mirror.get("problem")));
        }
        return Optional.of(table);
    }

    public Table table() {
        Table table = new Table(
                "KEYSPACE", "STATE", "SHARD", "LEADER", "REVISION", "COMPACTED", "KEYS", "LEASES", "DATA", "HISTORY");
        for (KeyspaceRecord keyspace : keyspaces) {
            table.row(
                    keyspace.getName(),
                    KeyspaceMirrors.stateOf(keyspace),
                    shardOf(keyspace)
                            .map(shard -> String.valueOf(shard.getRecord().getShard()))
                            .orElse("?"),
                    leaderOf(keyspace).orElse("?"),
                    keyspace.getRevision(),
                    Math.max(0, keyspace.getCompacted()),
                    keyspace.getKeys(),
                    keyspace.getLeases(),
                    Sizes.bytes(keyspace.getDataBytes()) + " of "
                            + Sizes.bytes(keyspace.getLimits().getQuotaBytes()),
                    Sizes.bytes(keyspace.getHistoryBytes()) + " of "
                            + Sizes.bytes(keyspace.getLimits().getHistoryBytes()));
        }
        return table;
    }

    private Optional<ShardStatus> shardOf(KeyspaceRecord keyspace) {
        Token token = KeyspaceMessages.tokenOf(keyspace.getName());
        return status.getShardsList().stream()
                .filter(shard -> ShardMapMessages.fromMessage(shard.getRecord().getRange())
                        .contains(token))
                .findFirst();
    }

    private Optional<String> leaderOf(KeyspaceRecord keyspace) {
        return shardOf(keyspace)
                .flatMap(shard -> status.getServersList().stream()
                        .map(ServerStatus::getServer)
                        .filter(server -> server.getServerId() == shard.getLeader())
                        .findFirst())
                .map(server -> server.getLabel());
    }
}

package io.ringkv.gateway.console;

import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.PastTraffic;
import io.ringkv.rpc.PointAge;
import io.ringkv.rpc.RingHistory;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.Traffic;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.support.health.KeyspaceRanking;
import io.ringkv.support.health.Nodes;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** The status of the cluster as the console reads it: {@code Cluster} in {@code api.js}. Pure. */
final class ClusterDocument {
    /** Such an event names no server, but has names and keys that users have chosen. */
    private static final String ACCESS_CHANGE = "The access rules changed";

    /** The word, but not a part of a label or another name. */
    private static final Pattern SERVER = Pattern.compile("(?<![\\w./@-])([Ss])erver(?=s?(?![\\w/@-]|\\.\\w))");

    private final ClusterStatus status;
    private final long wallMillis;
    private final Nodes nodes;
    private final Map<Long, ServerStatus> servers = new LinkedHashMap<>();

    ClusterDocument(ClusterStatus status, long wallMillis) {
        this.status = status;
        this.wallMillis = wallMillis;
        this.nodes = new Nodes(status);
        status.getServersList().stream()
                .filter(server -> server.getServer().getState() != ServerState.SERVER_STATE_REMOVED)
                .forEach(server -> servers.put(server.getServer().getServerId(), server));
    }

    /** The place of a token on the ring, from 0 to below 1. */
    static double position(Token token) {
        return Math.scalb((double) (token.bits() >>> 11), -53);
    }

    Map<String, Object> tree(String servedBy) {
        Map<String, Object> tree = new HashMap<>();
        tree.put("servedBy", servedBy);
        tree.put("id", Objects.toString(IdMessages.optionalClusterId(status.getClusterId()), ""));
        tree.put("ringEpoch", status.getRingEpoch());
        tree.put("replicationFactor", status.getReplicationFactor());
        tree.put("complete", status.getComplete());
        tree.put("paused", status.getOperationsPaused());
        tree.put("problems", ClusterProblems.of(status));
        tree.put("keyspaceCount", KeyspaceRanking.count(status));
        tree.put("hasNodes", nodes.exist());
        tree.put("nextFailure", nodes.nextFailure());
        tree.put("survivesNextFailure", nodes.surviveNextFailure());
        tree.put("notices", status.getNoticesList());
        LongStream.concat(
                        servers.values().stream()
                                .filter(server ->
                                        server.getVitals().hasBackupAgeMillis() && server.hasHeartbeatAgeMillis())
                                .mapToLong(server ->
                                        server.getVitals().getBackupAgeMillis() + server.getHeartbeatAgeMillis()),
                        ClusterHealth.of(status).newestPoint().stream().mapToLong(PointAge::getAgeMillis))
                .min()
                .ifPresent(age -> tree.put("backupAgeMillis", age));
        tree.put(
                "bucketSeconds",
                Arrays.stream(LatencyHistogram.boundsSeconds())
                        .filter(Double::isFinite)
                        .boxed()
                        .toList());
        tree.put(
                "managers", status.getManagersList().stream().map(this::manager).toList());
        tree.put(
                "servers",
                servers.values().stream().map(ClusterDocument::server).toList());
        tree.put("shards", status.getShardsList().stream().map(this::shard).toList());
        tree.put(
                "operations",
                status.getOperationsList().stream().map(this::operation).toList());
        return tree;
    }

    private Map<String, Object> manager(ManagerStatus manager) {
        return Map.of(
                "label", nodes.nameOf(manager),
                "address", manager.getManager().getClientAddress(),
                "leader", manager.getLeader(),
                "reachable", manager.getReachable(),
                "standby", manager.getStandby());
    }

    private static Map<String, Object> server(ServerStatus server) {
        Map<String, Object> tree = new HashMap<>();
        tree.put("label", server.getServer().getLabel());
        tree.put("address", server.getServer().getClientAddress());
        tree.put("httpAddress", server.getVitals().getHttpAddress());
        tree.put("zone", server.getServer().getZone());
        tree.put("state", ClusterProblems.stateOf(server));
        tree.put("inService", ClusterHealth.isInService(server));
        tree.put("maintenance", server.hasMaintenanceLeftMillis());
        tree.put("readOnly", server.getReadOnly());
        tree.put("dataBytes", server.getDataBytes());
        tree.put("diskFreeBytes", server.getDiskFreeBytes());
        tree.put("diskBytes", server.getDiskTotalBytes());
        if (server.hasHeartbeatAgeMillis()) {
            tree.put("heartbeatAgeMillis", server.getHeartbeatAgeMillis());
        }
        tree.put("mergesBehind", server.getVitals().getMergesBehind());
        tree.put("slowedKeyspaces", server.getVitals().getSlowedKeyspacesMap());
        if (server.getVitals().hasObsoleteBytes()) {
            tree.put("obsoleteBytes", server.getVitals().getObsoleteBytes());
        }
        if (server.getVitals().hasTraffic()) {
            tree.put("traffic", traffic(server.getVitals().getTraffic()));
        }
        return tree;
    }

    private static Map<String, Object> traffic(Traffic traffic) {
        return Map.of(
                "uptimeMillis",
                traffic.getUptimeMillis(),
                "reads",
                traffic.getReadsList(),
                "writes",
                traffic.getWritesList(),
                "fsyncs",
                traffic.getFsyncsList(),
                "failed",
                traffic.getFailed(),
                "cacheHits",
                traffic.getCacheHits(),
                "cacheMisses",
                traffic.getCacheMisses());
    }

    /** The samples of each server, by its label. */
    Map<String, Object> past(PastTraffic past) {
        Map<String, Object> tree = new HashMap<>();
        for (PastTraffic.Server server : past.getServersList()) {
            tree.put(
                    label(server.getServerId()),
                    server.getSamplesList().stream()
                            .map(ClusterDocument::traffic)
                            .toList());
        }
        tree.remove("");
        return tree;
    }

    /** The manager knows only servers, and the console calls them nodes if they are. */
    List<Map<String, Object>> events(RingHistory history) {
        return history.getEventsList().stream()
                .map(event -> Map.<String, Object>of(
                        "millis",
                        event.getWallMillis(),
                        "text",
                        nodes.exist() && !event.getText().startsWith(ACCESS_CHANGE)
                                ? SERVER.matcher(event.getText())
                                        .replaceAll(word -> word.group(1).equals("S") ? "Node" : "node")
                                : event.getText()))
                .toList();
    }

    private Map<String, Object> shard(ShardStatus shard) {
        TokenRange range = ShardMapMessages.fromMessage(shard.getRecord().getRange());
        List<String> replicas = shard.getRecord().getReplicasList().stream()
                .map(replica -> label(replica.getServerId()))
                .filter(label -> !label.isEmpty())
                .toList();
        List<String> unhealthy = shard.getReplicasList().stream()
                .filter(replica -> !isInService(replica.getServerId())
                        || !replica.getCaughtUp()
                        || !replica.getFailure().isEmpty())
                .map(replica -> label(replica.getServerId()))
                .toList();
        return Map.of(
                "id",
                shard.getRecord().getShard(),
                "start",
                position(new Token(range.startExclusive().bits() + 1)),
                "size",
                range.fraction(),
                "leader",
                label(shard.getLeader()),
                "keys",
                shard.getKeys(),
                "dataBytes",
                shard.getDataBytes(),
                "replicas",
                replicas,
                "unhealthy",
                unhealthy,
                "requests",
                shard.getRequests(),
                "keyspaces",
                shard.getKeyspacesList().stream().map(this::keyspace).toList());
    }

    private Map<String, Object> keyspace(KeyspaceRecord keyspace) {
        Map<String, Object> tree = new HashMap<>();
        tree.put("name", keyspace.getName());
        tree.put("state", KeyspaceMirrors.stateOf(keyspace));
        tree.put("revision", String.valueOf(keyspace.getRevision()));
        tree.put("keys", keyspace.getKeys());
        tree.put("leases", keyspace.getLeases());
        tree.put("dataBytes", keyspace.getDataBytes());
        tree.put("quotaBytes", keyspace.getLimits().getQuotaBytes());
        tree.put("historyBytes", keyspace.getHistoryBytes());
        tree.put("writesPerMinute", keyspace.getWritesPerMinute());
        if (keyspace.hasMirror()) {
            tree.put("mirror", mirror(keyspace));
        }
        return tree;
    }

    private Map<String, Object> mirror(KeyspaceRecord keyspace) {
        KeyspaceMirror mirror = keyspace.getMirror();
        return Map.of(
                "source", KeyspaceMirrors.describe(mirror.getSource()),
                "lagMillis", KeyspaceMirrors.lagMillis(mirror, wallMillis),
                "lagRevisions", KeyspaceMirrors.lagRevisions(keyspace),
                "problem", KeyspaceMirrors.problemOf(mirror, wallMillis));
    }

    private Map<String, Object> operation(OperationStatus operation) {
        Map<String, Object> tree = new HashMap<>();
        tree.put("number", operation.getNumber());
        tree.put("kind", operation.getKind());
        tree.put("shard", operation.getShard());
        tree.put("source", label(operation.getSource()));
        tree.put("target", label(operation.getTarget()));
        tree.put("status", operation.getStatus());
        tree.put("step", operation.getStep());
        tree.put("stepsDone", operation.getStepsDone());
        tree.put("stepsTotal", operation.getStepsTotal());
        tree.put("sentBytes", operation.getSentBytes());
        tree.put("totalBytes", operation.getTotalBytes());
        tree.put("reason", operation.getReason());
        tree.put("waitsFor", operation.getWaitsFor());
        return tree;
    }

    private boolean isInService(long id) {
        return ClusterHealth.isInService(servers.getOrDefault(id, ServerStatus.getDefaultInstance()));
    }

    /** Empty for no server and for a removed one. */
    private String label(long id) {
        return servers.getOrDefault(id, ServerStatus.getDefaultInstance())
                .getServer()
                .getLabel();
    }
}

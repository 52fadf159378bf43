package io.ringkv.gateway.api;

import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.health.ClusterHealth.ShardProblem;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.gateway.json.Json;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.support.build.BuildVersion;
import io.ringkv.support.health.HistoryReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Summarizes the status of the cluster. */
final class StatusDocument {
    private StatusDocument() {}

    static Map<String, Object> of(ClusterStatus status) {
        List<ShardStatus> all = status.getShardsList();
        Map<String, Object> shards = new LinkedHashMap<>();
        shards.put("total", all.size());
        ClusterHealth health = ClusterHealth.of(status);
        shards.put("withLeader", health.shardsWithout(ShardProblem.NO_LEADER));
        shards.put("fullyReplicated", health.shardsWithout(ShardProblem.UNDER_REPLICATED));
        Map<String, Object> document = Json.document();
        document.put("version", BuildVersion.withCommit());
        document.put("clusterId", status.getClusterId().isEmpty() ? "" : IdMessages.clusterId(status.getClusterId()));
        document.put("complete", status.getComplete());
        document.put("ringEpoch", status.getRingEpoch());
        document.put("replicationFactor", status.getReplicationFactor());
        document.put("activeFeatureLevel", status.getActiveLevel());
        document.put("keys", all.stream().mapToLong(ShardStatus::getKeys).sum());
        document.put("shards", shards);
        document.put("history", HistoryReport.objects(status));
        document.put(
                "managers",
                status.getManagersList().stream().map(StatusDocument::manager).toList());
        document.put(
                "servers",
                status.getServersList().stream().map(StatusDocument::server).toList());
        document.put("notices", status.getNoticesList());
        return document;
    }

    private static Map<String, Object> manager(ManagerStatus manager) {
        Map<String, Object> object = new LinkedHashMap<>();
        object.put("label", manager.getManager().getLabel());
        object.put("clientAddress", manager.getManager().getClientAddress());
        object.put("leader", manager.getLeader());
        object.put("reachable", manager.getReachable());
        object.put("standby", manager.getStandby());
        return object;
    }

    private static Map<String, Object> server(ServerStatus server) {
        Map<String, Object> object = new LinkedHashMap<>();
        object.put("label", server.getServer().getLabel());
        object.put("clientAddress", server.getServer().getClientAddress());
        object.put("state", server.getServer().getState().name().replace("SERVER_STATE_", ""));
        object.put("replicas", server.getReplicas());
        object.put("leaders", server.getLeaders());
        return object;
    }
}

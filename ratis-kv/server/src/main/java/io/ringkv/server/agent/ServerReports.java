package io.ringkv.server.agent;

import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.process.HostName;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.HeartbeatReply;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.PeerReport;
import io.ringkv.rpc.RegisterRequest;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.store.disk.DiskSpace;
import io.ringkv.store.query.HistoryPins;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Builds this server's registration and heartbeat messages. Confined to the agent's thread. */
final class ServerReports {

    private final AgentIdentity identity;
    private final ServerId self;
    private final ReplicaHost host;
    private final ServerVitals vitals;
    private final ShardMapPublisher maps;
    private final Supplier<List<PeerReport>> peers;
    private long sequence;

    ServerReports(
            AgentIdentity identity,
            ReplicaHost host,
            ServerVitals vitals,
            ShardMapPublisher maps,
            Supplier<List<PeerReport>> peers) {
        this.peers = peers;
        this.identity = identity;
        this.self = IdMessages.serverId(identity.record().getServerId());
        this.host = host;
        this.vitals = vitals;
        this.maps = maps;
    }

    RegisterRequest registration(@Nullable ClusterId cluster) {
        RegisterRequest.Builder request = RegisterRequest.newBuilder()
                .setServer(identity.record())
                .setVersion(identity.version())
                .setLevelHighest(identity.levelHighest())
                .setNode(identity.isNode())
                .setBootId(identity.bootId())
                .setLedgerReplicas(host.ledgerReplicas())
                .setRingEpochSeen(ringEpochSeen());
        if (cluster != null) {
            request.setClusterId(IdMessages.toBytes(cluster));
        }
        if (identity.isNode()) {
            request.setHostName(HostName.of(identity.record().getClientAddress()));
        }
        return request.build();
    }

    /** Whether the shard map lists this server at another address than its own. */
    boolean isListedElsewhere() {
        return maps.current()
                .map(map -> map.server(self))
                .filter(listed ->
                        !listed.clientAddress().equals(identity.record().getClientAddress()))
                .isPresent();
    }

    /** The next heartbeat. What it says about leaders is published here too, for the clients of this server. */
    HeartbeatRequest heartbeat(ClusterId cluster, boolean stopping) {
        List<ReplicaReport> reports = host.reports();
        reports.forEach(this::publishLeader);
        sequence++;
        DiskSpace space = vitals.space();
        return HeartbeatRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(cluster))
                .setServerId(self.value())
                .setBootId(identity.bootId())
                .setSequence(sequence)
                .addAllReplicas(reports.stream()
                        .map(report -> HistoryPins.withRoom(report, space.historyRoomBytes()))
                        .toList())
                .setDiskFreeBytes(space.freeBytes())
                .setDiskTotalBytes(space.totalBytes())
                .setReadOnly(space.isReadOnly())
                .setRingEpochSeen(ringEpochSeen())
                .setVersion(identity.version())
                .setStopping(stopping)
                .addAllPeers(peers.get())
                .setVitals(vitals.report().toBuilder().addAllLosses(host.losses()))
                .build();
    }

    /** The last heartbeat was answered. */
    void answered(HeartbeatReply reply) {
        vitals.answered(reply.getClockMillis());
    }

    private void publishLeader(ReplicaReport report) {
        ServerId leader = report.getLeaderReady() ? self : IdMessages.optionalServerId(report.getLeaderHint());
        if (leader != null) {
            maps.leaderHeard(new ShardId(report.getShard()), leader, report.getTerm());
        }
    }

    private long ringEpochSeen() {
        return maps.current().map(ShardMap::ringEpoch).orElse(0L);
    }

    boolean isOfNode() {
        return identity.isNode();
    }
}

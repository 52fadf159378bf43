package io.ringkv.server.main;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.gateway.Health;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.server.probe.PeerContactTimes;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardReplica;
import java.util.List;

/**
 * Decides when a server is ready for requests. A full disk is no reason against that: all replicas fill alike, and
 * reads and deletes still work.
 */
final class ServerHealth {
    private ServerHealth() {}

    static void addChecks(
            Health health,
            ServerId self,
            ShardMapPublisher maps,
            ReplicaHost host,
            PeerContactTimes peers,
            ReadinessLatch readiness) {

        health.addReadiness("placement", () -> isPlaced(maps));
        health.addReadiness(
                "replicas",
                () -> host.replicas().stream()
                        .allMatch(replica -> replica.division().running()));
        health.addReadiness(
                "leader", () -> host.replicas().isEmpty() ? !peers.isIsolated() : knowsALeader(host.replicas()));
        health.addWait("replicated", readiness::waitsFor);
        health.addRouting(
                "not-draining",
                () -> maps.current()
                        .map(map -> map.server(self))
                        .filter(server -> server.state() == ServerState.DRAINING)
                        .isEmpty());
    }

    /** One leader is enough: an election in one shard is no reason to avoid this server, but its isolation is. */
    private static boolean knowsALeader(List<ShardReplica> replicas) {
        return replicas.stream().anyMatch(ServerHealth::knowsItsLeader);
    }

    static boolean knowsItsLeader(ShardReplica replica) {
        return replica.division().leader() || replica.division().leaderHint() != null;
    }

    static boolean isPlaced(ShardMapPublisher maps) {
        return maps.current().filter(map -> !map.shards().isEmpty()).isPresent();
    }
}

package io.ringkv.manager.control.reconcile;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.ring.Ring;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ReplicaRole;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.placement.Candidate;
import io.ringkv.manager.placement.initial.FirstPlacement;
import io.ringkv.manager.placement.initial.PlacedShard;
import io.ringkv.manager.placement.initial.ShardCount;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.PlaceShards;
import io.ringkv.rpc.HeartbeatRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The initial placement of the shards, or the reason why it cannot be made yet.
 *
 * @param command the placement, null if it waits
 * @param waitsFor what it waits for, as human-readable text; empty if it can be made
 */
public record PlacementStep(@Nullable PlaceShards command, String waitsFor) {

    /**
     * Checks a cluster whose shards are not placed yet. A server counts once it is ACTIVE, responsive and not shutting
     * down. If any server already holds replicas, no placement is made at all, because they were created from a
     * different manager log.
     *
     * @param groups gives a new random group id with each call
     */
    public static PlacementStep look(
            ClusterState state, HeartbeatCache heartbeats, Predicate<ServerId> isHeard, Supplier<GroupId> groups) {
        ClusterSettings settings = state.requireBootstrapRecord().settings();
        List<RegisteredServer> ready = new ArrayList<>();
        for (RegisteredServer server : state.servers().values()) {
            HeartbeatRequest latest = heartbeats.latest(server.record().id());
            if (latest != null && latest.getReplicasCount() > 0) {
                return waiting("Server " + server.record().label() + " holds " + latest.getReplicasCount()
                        + " replicas of shards that this manager has not placed, so it will not make the initial"
                        + " placement.");
            }
            if (latest != null
                    && !latest.getStopping()
                    && server.record().state() == ServerState.ACTIVE
                    && isHeard.test(server.record().id())) {
                ready.add(server);
            }
        }
        if (ready.size() < settings.expectedServers()) {
            return waiting("Initial placement is waiting for servers: " + ready.size() + " of "
                    + settings.expectedServers() + " have joined.");
        }
        Map<String, String> labels = new TreeMap<>();
        for (RegisteredServer server : ready) {
            String other =
                    labels.put(server.record().raftAddress(), server.record().label());
            if (other != null) {
                // One of them has replaced the other, which has not missed enough heartbeats yet for that to show.
                return waiting("Servers " + other + " and " + server.record().label() + " both report the address "
                        + server.record().raftAddress()
                        + "; initial placement waits until one of them stops sending heartbeats.");
            }
        }
        int count = wantedShards(state, heartbeats, ready);
        String shortage = memoryShortage(state, heartbeats, ready, count);
        while (shortage != null && count > settings.shards()) {
            count = Math.max(settings.shards(), count / 2);
            shortage = memoryShortage(state, heartbeats, ready, count);
        }
        return shortage == null ? new PlacementStep(place(state, ready, count, groups), "") : waiting(shortage);
    }

    private static int wantedShards(ClusterState state, HeartbeatCache heartbeats, List<RegisteredServer> servers) {
        ClusterSettings settings = state.requireBootstrapRecord().settings();
        if (!settings.shardsIsMinimum()) {
            return settings.shards();
        }
        List<ShardCount.Cores> cores = new ArrayList<>();
        for (RegisteredServer server : servers) {
            HeartbeatRequest latest = heartbeats.latest(server.record().id());
            String host = server.record().clientAddress().replaceFirst(":\\d+$", "");
            cores.add(new ShardCount.Cores(
                    host, latest == null ? 0 : latest.getVitals().getCores()));
        }
        long wanted = Math.max(settings.shards(), ShardCount.forCores(cores, state.replicationFactor()));
        return (int) Math.min(ClusterSettings.MAX_FIRST_SHARDS, wanted);
    }

    /** Names a server that would refuse some of its initial replicas; null if there is none. */
    private static @Nullable String memoryShortage(
            ClusterState state, HeartbeatCache heartbeats, List<RegisteredServer> servers, int count) {
        Map<ServerId, Integer> counts =
                FirstPlacement.replicasPerServer(count, state.replicationFactor(), candidates(servers));
        for (RegisteredServer server : servers) {
            int needed = counts.getOrDefault(server.record().id(), 0);
            int allowed =
                    PlacementViews.replicasMax(heartbeats.latest(server.record().id()));
            if (needed > allowed) {
                return "Initial placement is waiting for memory: server "
                        + server.record().label() + " would hold " + needed
                        + " replicas, but its memory budget allows " + allowed
                        + ". Restart it with more memory (RINGKV_HEAP), or add servers.";
            }
        }
        return null;
    }

    private static List<Candidate> candidates(List<RegisteredServer> servers) {
        return servers.stream()
                .map(server ->
                        new Candidate(server.record().id(), server.record().zone()))
                .toList();
    }

    private static PlacementStep waiting(String reason) {
        return new PlacementStep(null, reason);
    }

    private static PlaceShards place(
            ClusterState state, List<RegisteredServer> servers, int count, Supplier<GroupId> groups) {
        Ring ring = Ring.equalArcs(count);
        List<PlacedShard> placed = FirstPlacement.place(ring.shards(), state.replicationFactor(), candidates(servers));
        List<ManagedShard> shards = new ArrayList<>(placed.size());
        List<Ring.Arc> arcs = ring.arcs();
        for (int i = 0; i < placed.size(); i++) {
            shards.add(shard(arcs.get(i), placed.get(i).voters(), groups, state.level()));
        }
        return new PlaceShards(shards);
    }

    private static ManagedShard shard(Ring.Arc arc, List<ServerId> voters, Supplier<GroupId> groups, int level) {
        ShardRecord record = new ShardRecord(
                arc.shard(),
                groups.get(),
                ManagedShard.FIRST_INCARNATION,
                arc.range(),
                ManagedShard.FIRST_EPOCH,
                ManagedShard.FIRST_EPOCH,
                voters.stream()
                        .map(voter -> new ReplicaRecord(voter, ReplicaRole.VOTER))
                        .toList(),
                null);
        return ManagedShard.of(record, groups.get(), level, false);
    }
}

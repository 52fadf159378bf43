package io.ringkv.manager.placement.plan;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.placement.Layout;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ServerView;
import io.ringkv.manager.placement.repair.Finding;
import io.ringkv.manager.placement.repair.FindingKind;
import io.ringkv.manager.placement.repair.PlacementChecker;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Applies a {@link PlannedChange} to a view, and gives the reasons to refuse it. The same rules hold for a plan and for
 * the real change.
 */
public final class ChangeRules {

    private ChangeRules() {}

    /**
     * Why the change is impossible, one sentence each with what would help; empty if it is possible as far as can be
     * said without trying. A {@link Plan} tries.
     */
    public static List<String> refusals(PlacementView view, PlannedChange change) {
        return switch (change) {
            case PlannedChange.Nothing() -> List.of();
            case PlannedChange.Join join ->
                join.servers().stream()
                        .filter(server -> find(view, server.server()) != null)
                        .map(server -> "Server " + server.label() + " already belongs to the cluster.")
                        .toList();
            case PlannedChange.Drain drain -> refusalsOfDrain(view, drain.server());
            case PlannedChange.Remove remove -> refusalsOfRemove(view, remove);
            case PlannedChange.Maintenance maintenance -> refusalOfUnknown(view, maintenance.server());
            case PlannedChange.Rezone rezone -> refusalOfUnknown(view, rezone.server());
            case PlannedChange.Replication replication -> refusalsOfReplication(view, replication.replicationFactor());
        };
    }

    /** Warnings about the change, one sentence each. Only for a change that is not refused. */
    public static List<String> warnings(PlacementView view, PlannedChange change) {
        List<String> warnings = new ArrayList<>();
        if (change instanceof PlannedChange.Replication replication && replication.replicationFactor() % 2 == 0) {
            int wanted = replication.replicationFactor();
            warnings.add("An even number of replicas survives no more failures than " + (wanted - 1) + ".");
        }
        if (change instanceof PlannedChange.Drain drain) {
            ServerView server = find(view, drain.server());
            if (server != null && server.state() == ServerState.DOWN) {
                warnings.add("Server " + server.label()
                        + " is DOWN: its replicas are rebuilt from other replicas. If it returns, the remaining"
                        + " ones are moved off it.");
            }
        }
        PlacementView after = apply(view, change);
        if (change instanceof PlannedChange.Remove remove) {
            warnings.addAll(losses(after, remove.server()));
        }
        int before = mostInOneZone(view);
        int then = mostInOneZone(after);
        if (then > before && zones(view) > 1) {
            warnings.add("Up to " + then + " replicas of a shard will be in one zone (now: " + before
                    + "), because there are only " + zones(after) + " zones with enough servers.");
        }
        return warnings;
    }

    /**
     * The view as it will be right after the change, before anything has moved.
     *
     * @throws IllegalArgumentException if the change is refused for what it names
     */
    public static PlacementView apply(PlacementView view, PlannedChange change) {
        return switch (change) {
            case PlannedChange.Nothing() -> view;
            case PlannedChange.Join join -> {
                List<ServerView> servers = new ArrayList<>(view.servers());
                servers.addAll(join.servers());
                yield view.withServers(servers);
            }
            case PlannedChange.Drain drain -> with(view, drain.server(), ChangeRules::drained);
            case PlannedChange.Remove remove ->
                with(view, remove.server(), server -> server.withState(ServerState.REMOVED));
            case PlannedChange.Maintenance maintenance ->
                with(view, maintenance.server(), server -> server.withMaintenance(maintenance.isOn()));
            case PlannedChange.Rezone rezone -> with(view, rezone.server(), server -> server.withZone(rezone.zone()));
            case PlannedChange.Replication replication -> view.withReplicationFactor(replication.replicationFactor());
        };
    }

    /** One that is DOWN stays so: it has nothing to hand over, and what it had is replaced from others. */
    private static ServerView drained(ServerView server) {
        return server.state() == ServerState.DOWN ? server : server.withState(ServerState.DRAINING);
    }

    private static List<String> refusalsOfDrain(PlacementView view, ServerId id) {
        ServerView server = find(view, id);
        if (server == null) {
            return refusalOfUnknown(view, id);
        }
        if (server.state() == ServerState.REMOVED) {
            return List.of("Server " + server.label() + " was removed.");
        }
        int left = places(with(view, id, seen -> seen.withState(ServerState.DRAINING)));
        if (left < view.replicationFactor()) {
            return List.of("Without " + server.label() + " there are " + left + " servers for "
                    + view.replicationFactor() + " replicas. First add a server or lower the replication factor.");
        }
        return List.of();
    }

    private static List<String> refusalsOfRemove(PlacementView view, PlannedChange.Remove remove) {
        ServerView server = find(view, remove.server());
        if (server == null) {
            return refusalOfUnknown(view, remove.server());
        }
        int replicas = replicas(view, remove.server());
        if (replicas == 0) {
            return List.of();
        }
        if (server.state() != ServerState.DOWN) {
            return List.of("Server " + server.label() + " holds " + replicas + " replicas. Drain it first"
                    + (remove.isForced() ? "; only a server that is DOWN can be removed by force." : "."));
        }
        if (!remove.isForced()) {
            return List.of("Server " + server.label() + " is DOWN and holds " + replicas
                    + " replicas. Wait until they are replaced, or remove it by force.");
        }
        return List.of();
    }

    private static List<String> refusalsOfReplication(PlacementView view, int wanted) {
        if (wanted < 1 || wanted > Limits.MAX_REPLICATION_FACTOR) {
            return List.of("A replication factor of " + wanted + " is not possible (expected: 1 to "
                    + Limits.MAX_REPLICATION_FACTOR + ").");
        }
        int places = places(view);
        if (wanted > places) {
            return List.of("There are " + places + " servers for " + wanted + " replicas. Add " + (wanted - places)
                    + " first.");
        }
        return List.of();
    }

    private static List<String> refusalOfUnknown(PlacementView view, ServerId id) {
        return find(view, id) == null ? List.of("Server " + id + " does not belong to the cluster.") : List.of();
    }

    private static List<String> losses(PlacementView after, ServerId removed) {
        return PlacementChecker.check(after).stream()
                .filter(finding -> finding.kind() == FindingKind.UNDER_MAJORITY && holds(after, finding, removed))
                .map(Finding::sentence)
                .toList();
    }

    private static boolean holds(PlacementView view, Finding finding, ServerId server) {
        return view.shards().stream()
                .anyMatch(shard ->
                        shard.shard().equals(finding.shard()) && shard.voters().contains(server));
    }

    private static int replicas(PlacementView view, ServerId server) {
        return (int) view.shards().stream()
                .filter(shard -> shard.voters().contains(server)
                        || shard.expectedVoters().contains(server))
                .count();
    }

    private static int places(PlacementView view) {
        return placesByZone(view).values().stream().mapToInt(Integer::intValue).sum();
    }

    private static int zones(PlacementView view) {
        return placesByZone(view).size();
    }

    private static Map<String, Integer> placesByZone(PlacementView view) {
        Map<String, Integer> places = new TreeMap<>();
        Layout layout = new Layout(view);
        for (int server = 0; server < layout.servers(); server++) {
            if (layout.isPlace(server)) {
                places.merge(layout.server(server).zone(), 1, Integer::sum);
            }
        }
        return places;
    }

    private static int mostInOneZone(PlacementView view) {
        Layout layout = new Layout(view);
        int most = 0;
        for (int zone = 0; zone < layout.zones(); zone++) {
            most = Math.max(most, layout.zoneLimit(zone));
        }
        return most;
    }

    private static PlacementView with(PlacementView view, ServerId id, UnaryOperator<ServerView> change) {
        checkArgument(find(view, id) != null, "server %s is not in the view", id);
        return view.withServers(view.servers().stream()
                .map(server -> server.server().equals(id) ? change.apply(server) : server)
                .toList());
    }

    private static @Nullable ServerView find(PlacementView view, ServerId id) {
        return view.servers().stream()
                .filter(server -> server.server().equals(id))
                .findFirst()
                .orElse(null);
    }
}

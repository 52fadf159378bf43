package io.ringkv.manager.state.command;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.StoredLeaderZones;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.RegisteredServer;
import java.util.List;

/** Names the zones in which leaders are preferred. An empty list makes all zones equal. */
public record SetLeaderZones(List<String> zones) implements RequestedCommand {

    /** Keeps a sorted copy. */
    public SetLeaderZones {
        zones = zones.stream().sorted().distinct().toList();
    }

    @Override
    public Decision decide(ClusterState state) {
        if (zones.equals(state.operations().leaderZones())) {
            return Decision.nothing();
        }
        if (!Feature.LEADER_ZONES.isActive(state.level())) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED, Feature.LEADER_ZONES.refusal(state.level(), "Preferring a zone"));
        }
        List<String> known = state.servers().values().stream()
                .filter(RegisteredServer::isPresent)
                .map(server -> server.record().zone())
                .filter(zone -> !zone.isEmpty())
                .sorted()
                .distinct()
                .toList();
        return zones.stream()
                .filter(zone -> !known.contains(zone))
                .findFirst()
                .map(zone -> Decision.refuse(
                        ErrorCode.INVALID_ARGUMENT,
                        "No server is in zone '" + zone + "'",
                        known.isEmpty()
                                ? "Start the servers with --zone."
                                : "The zones are " + String.join(", ", known) + "."))
                .orElseGet(() -> Decision.of(ManagerEvent.newBuilder()
                        .setLeaderZonesSet(StoredLeaderZones.newBuilder().addAllZones(zones))));
    }

    @Override
    public boolean isLoggedOnlyIfEffective() {
        return true;
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setSetLeaderZones(StoredLeaderZones.newBuilder().addAllZones(zones));
    }
}

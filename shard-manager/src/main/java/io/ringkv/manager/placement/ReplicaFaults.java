package io.ringkv.manager.placement;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.operation.LeaderHandicap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The faults of individual replicas of a shard whose servers are alive.
 *
 * @param unfitToLead voters that shall not be handed the leadership: their replica has failed, lacks entries, or
 *     differs from the others
 * @param failed voters whose replica has failed for long: they are replaced as if their servers were dead
 * @param isContested replicas differ, and the shard must not be copied before it is known which are right
 * @param handicaps why voters that could lead would do it badly
 */
public record ReplicaFaults(
        Set<ServerId> unfitToLead,
        Set<ServerId> failed,
        boolean isContested,
        Map<ServerId, Set<LeaderHandicap>> handicaps) {

    /** Nothing is wrong. */
    public static final ReplicaFaults NONE = new ReplicaFaults(Set.of(), Set.of(), false);

    /** Copies the collections. */
    public ReplicaFaults {
        unfitToLead = Set.copyOf(unfitToLead);
        failed = Set.copyOf(failed);
        handicaps = Map.copyOf(handicaps);
    }

    /** Faults of voters that have no handicaps. */
    public ReplicaFaults(Set<ServerId> unfitToLead, Set<ServerId> failed, boolean isContested) {
        this(unfitToLead, failed, isContested, Map.of());
    }

    public Set<LeaderHandicap> handicapsOf(ServerId voter) {
        return handicaps.getOrDefault(voter, Set.of());
    }

    /** The faults that remain with these voters. A server that becomes a voter again starts without faults. */
    ReplicaFaults among(List<ServerId> voters) {
        return unfitToLead.isEmpty() && failed.isEmpty()
                ? this
                : new ReplicaFaults(only(unfitToLead, voters), only(failed, voters), isContested, handicaps);
    }

    private static Set<ServerId> only(Set<ServerId> servers, List<ServerId> voters) {
        return servers.stream().filter(voters::contains).collect(Collectors.toSet());
    }
}

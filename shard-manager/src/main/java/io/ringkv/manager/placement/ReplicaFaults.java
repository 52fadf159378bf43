package io.ringkv.manager.placement;

import io.ringkv.common.id.ServerId;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The faults of individual replicas of a shard whose servers are alive.
 *
 * @param unfitToLead voters that shall not be handed the leadership: their replica has failed, lacks entries, or
 *     differs from the others
 * @param failed voters whose replica has failed for long: they are replaced as if their servers were dead
 * @param isContested replicas differ, and the shard must not be copied before it is known which are right
 */
public record ReplicaFaults(Set<ServerId> unfitToLead, Set<ServerId> failed, boolean isContested) {

    /** Nothing is wrong. */
    public static final ReplicaFaults NONE = new ReplicaFaults(Set.of(), Set.of(), false);

    /** Copies both. */
    public ReplicaFaults {
        unfitToLead = Set.copyOf(unfitToLead);
        failed = Set.copyOf(failed);
    }

    /** The faults that remain with these voters. A server that becomes a voter again starts without faults. */
    ReplicaFaults among(List<ServerId> voters) {
        return unfitToLead.isEmpty() && failed.isEmpty()
                ? this
                : new ReplicaFaults(only(unfitToLead, voters), only(failed, voters), isContested);
    }

    private static Set<ServerId> only(Set<ServerId> servers, List<ServerId> voters) {
        return servers.stream().filter(voters::contains).collect(Collectors.toSet());
    }
}

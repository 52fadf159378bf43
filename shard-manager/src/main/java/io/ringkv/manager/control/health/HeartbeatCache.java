package io.ringkv.manager.control.health;

import com.google.protobuf.ByteString;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.PastTraffic;
import io.ringkv.rpc.ReplicaReport;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds the last heartbeat of every server. Soft state of one leader term, never logged. Confined to the control
 * thread.
 *
 * <p>Within one run of a process, the sequence number orders heartbeats. A new boot id indicates a new run. If the boot
 * id of an earlier run appears again, two processes share an identity, which means that a data directory was copied.
 */
public final class HeartbeatCache {

    private static final String RUNNING = "RUNNING";
    private static final int FORMER_BOOTS_KEPT = 8;

    /** What a heartbeat turned out to be. */
    public enum Reception {
        /** The newest of its server. */
        NEWEST,
        /** Overtaken by a later one, or repeated. */
        LATE,
        /** From a second process under the same identity. */
        TWIN
    }

    private final Map<ServerId, Contact> contacts = new TreeMap<>();
    private long ringEpochSeen;

    public Reception receive(ServerId server, HeartbeatRequest heartbeat) {
        ringEpochSeen(heartbeat.getRingEpochSeen());
        Contact contact = contacts.get(server);
        if (contact == null) {
            contacts.put(server, new Contact(heartbeat));
            return Reception.NEWEST;
        }
        return contact.receive(heartbeat);
    }

    /** Notes the ring epoch that a server has seen. */
    public void ringEpochSeen(long ringEpoch) {
        ringEpochSeen = Math.max(ringEpochSeen, ringEpoch);
    }

    /** Highest ring epoch that any server has seen. */
    public long ringEpochSeen() {
        return ringEpochSeen;
    }

    /** The last heartbeat, null if none arrived in this leadership. */
    public @Nullable HeartbeatRequest latest(ServerId server) {
        Contact contact = contacts.get(server);
        return contact == null ? null : contact.latest;
    }

    /** The recent counters of each server. */
    public PastTraffic pastTraffic() {
        PastTraffic.Builder past = PastTraffic.newBuilder();
        contacts.forEach((server, contact) ->
                past.addServersBuilder().setServerId(server.value()).addAllSamples(contact.traffic.all()));
        return past.build();
    }

    /** All servers that have sent a heartbeat in this leader term. */
    public Set<ServerId> servers() {
        return Collections.unmodifiableSet(contacts.keySet());
    }

    /**
     * The server's report on its replica of the shard's current incarnation; null if it has none or has sent no
     * heartbeat.
     */
    public @Nullable ReplicaReport replica(ServerId server, ManagedShard shard) {
        return replica(server, shard.record().group());
    }

    /** The same for any Raft group. */
    public @Nullable ReplicaReport replica(ServerId server, GroupId group) {
        Contact contact = contacts.get(server);
        return contact == null ? null : contact.replicas.get(IdMessages.toBytes(group));
    }

    /** The voter that says it leads and is ready, in the highest term; null if none does. */
    public @Nullable Leader leaderOf(ManagedShard shard) {
        Leader leader = null;
        for (ServerId voter : shard.record().voters()) {
            ReplicaReport report = replica(voter, shard);
            if (report != null && report.getLeaderReady() && (leader == null || report.getTerm() > leader.term())) {
                leader = new Leader(voter, report.getTerm(), report);
            }
        }
        return leader;
    }

    /** A server that is still catching up or warming up has no time to lead, even a shard whose replica is current. */
    public boolean hasStarted(ServerId server) {
        HeartbeatRequest latest = latest(server);
        return latest != null && !latest.getVitals().getStarting();
    }

    /** Whether the replica takes part and has no failure. */
    public static boolean isHealthy(@Nullable ReplicaReport report) {
        return report != null
                && report.getLifeCycle().equals(RUNNING)
                && report.getFailure().isEmpty();
    }

    /**
     * A leader as reported.
     *
     * @param server where it is
     * @param term Raft term in which it leads
     * @param report all it says of itself
     */
    public record Leader(ServerId server, long term, ReplicaReport report) {}

    /** Heartbeats of one server. */
    private static final class Contact {

        private final Deque<Long> formerBoots = new ArrayDeque<>();
        private final TrafficSamples traffic = new TrafficSamples();
        private HeartbeatRequest latest;

        /** By Raft group; only ever looked up. */
        private Map<ByteString, ReplicaReport> replicas;

        Contact(HeartbeatRequest first) {
            this.latest = SplitSizes.withoutChildren(first, Map.of());
            this.replicas = byGroup(latest);
            traffic.add(first.getVitals().getTraffic());
        }

        private static Map<ByteString, ReplicaReport> byGroup(HeartbeatRequest heartbeat) {
            Map<ByteString, ReplicaReport> byGroup = new HashMap<>();
            heartbeat.getReplicasList().forEach(report -> byGroup.put(report.getGroupId(), report));
            return byGroup;
        }

        Reception receive(HeartbeatRequest heartbeat) {
            if (heartbeat.getBootId() != latest.getBootId()) {
                if (formerBoots.contains(heartbeat.getBootId())) {
                    return Reception.TWIN;
                }
                formerBoots.addLast(latest.getBootId());
                if (formerBoots.size() > FORMER_BOOTS_KEPT) {
                    formerBoots.removeFirst();
                }
            } else if (heartbeat.getSequence() <= latest.getSequence()) {
                return Reception.LATE;
            }
            latest = SplitSizes.withoutChildren(heartbeat, replicas);
            replicas = byGroup(latest);
            traffic.add(heartbeat.getVitals().getTraffic());
            return Reception.NEWEST;
        }
    }
}

package io.ringkv.manager.membership;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.support.HostPort;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the address at which a follower or standby looks for the leading manager, based on configured addresses, the
 * shard map and replies. It tries the members in turn. After a whole round has failed it asks any process of the
 * cluster for a newer map, because all members that it knew may have been replaced. Pure bookkeeping; not thread-safe.
 */
final class ManagerFinder {

    private final List<HostPort> given;
    private final HostPort self;
    private List<ManagerRecord> members = List.of();
    private List<HostPort> managers = List.of();
    private List<HostPort> sources = List.of();
    private @Nullable HostPort leader;
    private int turn;
    private int failedAttempts;
    private long ringEpoch;
    private @Nullable RingKvException foreign;

    /**
     * A finder that knows only these.
     *
     * @param given client addresses of any processes of the cluster
     * @param self client address of this manager, which knows no more than itself
     */
    ManagerFinder(List<HostPort> given, HostPort self) {
        this.given = given;
        this.self = self;
    }

    /**
     * Takes members and servers from a map, unless a newer one is known.
     *
     * @param standbys that may have become members since
     */
    void learn(ShardMap map, List<ManagerRecord> standbys) {
        if (map.ringEpoch() < ringEpoch || map.managers().isEmpty()) {
            return;
        }
        ringEpoch = map.ringEpoch();
        members = map.managers();
        Set<HostPort> peerAddresses = new LinkedHashSet<>();
        Set<HostPort> clients = new LinkedHashSet<>();
        List<ManagerRecord> all = new ArrayList<>(map.managers());
        all.addAll(standbys);
        for (ManagerRecord manager : all) {
            if (!manager.clientAddress().equals(self.toString())) {
                peerAddresses.add(HostPort.parse(manager.peerAddress()));
                clients.add(HostPort.parse(manager.clientAddress()));
            }
        }
        for (ServerRecord server : map.servers()) {
            if (server.state() != ServerState.REMOVED) {
                clients.add(HostPort.parse(server.clientAddress()));
            }
        }
        managers = List.copyOf(peerAddresses);
        sources = List.copyOf(clients);
    }

    /** The member with this peer address according to the map; null if there is none. */
    @Nullable
    ManagerRecord memberAt(HostPort peerAddress) {
        return members.stream()
                .filter(member -> member.peerAddress().equals(peerAddress.toString()))
                .findFirst()
                .orElse(null);
    }

    /** Ring epoch of the map that was learned; 0 before. */
    long ringEpoch() {
        return ringEpoch;
    }

    /** The peer address to try next; null if a map should be fetched first. */
    @Nullable
    HostPort manager() {
        if (leader != null) {
            return leader;
        }
        return managers.isEmpty() || failedAttempts >= managers.size() ? null : managers.get(turn % managers.size());
    }

    /** The client address from which to fetch a map; null if none is known. */
    @Nullable
    HostPort source() {
        List<HostPort> all = addresses();
        return all.isEmpty() ? null : all.get(turn % all.size());
    }

    /** All client addresses at which a process of the cluster may answer, best first. */
    List<HostPort> addresses() {
        Set<HostPort> all = new LinkedHashSet<>(sources);
        all.addAll(given);
        all.remove(self);
        return new ArrayList<>(all);
    }

    /** Records that the manager at this address answered as the leader. */
    void setLeader(HostPort peerAddress) {
        leader = peerAddress;
        failedAttempts = 0;
    }

    /** A reply named the leader. */
    void redirected(HostPort peerAddress) {
        leader = peerAddress;
        failedAttempts++;
    }

    /** The last attempt failed. */
    void attemptFailed() {
        leader = null;
        turn++;
        failedAttempts++;
    }

    /**
     * The process that was asked belongs to another cluster. That is not fatal by itself, because it may have taken
     * over the address of a departed process.
     *
     * @return why this manager cannot join, if all addresses were tried in vain and no manager is known; otherwise null
     */
    @Nullable
    RingKvException foreignCluster(RingKvException refusal) {
        foreign = refusal;
        return failedOrOnlyForeign();
    }

    /** The same when the last attempt failed for another reason. */
    @Nullable
    RingKvException failedOrOnlyForeign() {
        attemptFailed();
        if (!managers.isEmpty() || failedAttempts < addresses().size()) {
            return null;
        }
        RingKvException reason = foreign;
        foreign = null;
        failedAttempts = 0;
        return reason;
    }

    /** A map was found: its members are worth asking, all of them. */
    void found() {
        leader = null;
        failedAttempts = 0;
        foreign = null;
    }
}

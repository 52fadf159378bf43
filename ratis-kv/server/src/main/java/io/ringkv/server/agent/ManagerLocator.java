package io.ringkv.server.agent;

import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.process.address.ManagerAddressBook;
import io.ringkv.rpc.support.HostPort;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the addresses of the managers, from the shard map, the address book and the join addresses. Does no I/O;
 * confined to the agent's thread.
 */
final class ManagerLocator {

    private final List<HostPort> joinAddresses;
    private final HostPort self;
    private final ManagerAddressBook book;
    private List<ManagerRecord> managers = List.of();
    private List<HostPort> others = List.of();
    private @Nullable HostPort leader;
    private int turn;

    /**
     * Creates a locator that knows no managers yet.
     *
     * @param self this server's client address, which is never used as a source
     * @param turn the starting position; different servers should start with different managers
     */
    ManagerLocator(List<HostPort> joinAddresses, HostPort self, ManagerAddressBook book, int turn) {
        this.book = book;
        this.joinAddresses = joinAddresses;
        this.self = self;
        this.turn = Math.floorMod(turn, 1 << 20);
    }

    /** Takes managers and servers from a map. */
    void learn(ShardMap map) {
        book.setRegistered(map.managers());
        managers = map.managers().stream().map(book::current).toList();
        List<HostPort> servers = new ArrayList<>();
        for (ServerRecord server : map.servers()) {
            if (server.state() != ServerState.REMOVED) {
                servers.add(HostPort.parse(server.clientAddress()));
            }
        }
        others = servers;
        if (managers.stream()
                .noneMatch(manager -> HostPort.parse(manager.peerAddress()).equals(leader))) {
            // It may still lead a group that a recovery has replaced.
            leader = null;
        }
    }

    HostPort self() {
        return self;
    }

    List<HostPort> peerAddresses() {
        return managers.stream()
                .map(manager -> HostPort.parse(manager.peerAddress()))
                .toList();
    }

    boolean knowsManagers() {
        return !managers.isEmpty();
    }

    /** Records the leader named in a redirect; null if it is unknown. */
    void setLeader(@Nullable HostPort peerAddress) {
        leader = peerAddress;
    }

    /** Peer address to report to: the leader if known, else the managers in turn; null if none is known. */
    @Nullable
    HostPort reportTo() {
        if (leader != null) {
            return leader;
        }
        return managers.isEmpty()
                ? null
                : HostPort.parse(managers.get(turn % managers.size()).peerAddress());
    }

    /** Moves on to the next manager, because the current one does not answer or does not lead. */
    void next() {
        leader = null;
        turn++;
    }

    /**
     * Distinct client addresses to ask for the shard map, best first: the managers in turn, the join addresses, then
     * other servers.
     */
    List<HostPort> sources() {
        Set<HostPort> sources = new LinkedHashSet<>();
        for (int i = 0; i < managers.size(); i++) {
            sources.add(
                    HostPort.parse(managers.get((turn + i) % managers.size()).clientAddress()));
        }
        sources.addAll(joinAddresses);
        sources.addAll(others);
        sources.remove(self);
        return List.copyOf(sources);
    }

    /** Client addresses of the leader, if known, and then of the other managers. */
    List<HostPort> managersLeaderFirst() {
        Set<HostPort> addresses = new LinkedHashSet<>();
        for (ManagerRecord manager : managers) {
            if (HostPort.parse(manager.peerAddress()).equals(leader)) {
                addresses.add(HostPort.parse(manager.clientAddress()));
            }
        }
        managers.forEach(manager -> addresses.add(HostPort.parse(manager.clientAddress())));
        return List.copyOf(addresses);
    }
}

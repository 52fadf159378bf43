package io.ringkv.testing.cluster;

import io.netty.channel.ChannelFuture;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.ratis.LinkFaults;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Cuts and heals the network links between the members of an embedded cluster. Raft traffic is cut by
 * {@link LinkFaults}. All other traffic uses connections on event loops that this class provides: it closes the
 * connections to an unreachable member and refuses new ones.
 *
 * <p>Threading: one thread cuts and heals; members connect on their own threads.
 */
final class MemberLinks implements AutoCloseable {
    private static final long CLOSE_MILLIS = 1_000;

    /** Raft ids and ports by member name. Stopped members stay, because they restart with the same id and ports. */
    private final Map<String, Endpoints> members = new ConcurrentHashMap<>();

    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final Map<String, Set<Integer>> unreachable = new ConcurrentHashMap<>();
    private final ReservedPorts reserved = new ReservedPorts();
    private @Nullable LinkFaults raft;

    private record Endpoints(Set<String> raftIds, Set<Integer> ports) {
        void add(String raftId, ProcessAddresses addresses) {
            raftIds.add(raftId);
            Stream.of(addresses.client(), addresses.peer(), addresses.raft())
                    .forEach(address -> ports.add(HostPort.parse(address).port()));
        }
    }

    /** Creates the event loops on which a member opens its outgoing connections. */
    EventLoops loops(String member, int threads) {
        return EventLoops.start(threads, member + "-loop", () -> new Connection(member));
    }

    /** Registers the current Raft ids and addresses of a member. */
    void add(String name, Member member) {
        Endpoints endpoints = new Endpoints(new HashSet<>(), new HashSet<>());
        if (member.server() != null) {
            endpoints.add(member.server().id().toString(), member.server().addresses());
        }
        ManagerProcess manager = member.manager().get();
        if (manager != null) {
            endpoints.add(manager.self().id().toString(), ProcessAddresses.of(manager.self()));
        }
        members.put(name, endpoints);
    }

    ReservedPorts ports() {
        return reserved;
    }

    /** Keeps the ports of a member that has stopped for its restart. */
    void reservePorts(String member) {
        endpoints(member).ports().forEach(reserved::reserve);
    }

    /** Cuts every link between these members and all others, both ways. Earlier cuts stay. */
    void cutAround(Collection<String> side) {
        Set<String> others = new HashSet<>(members.keySet());
        others.removeAll(Set.copyOf(side));
        cutBetween(side, others);
    }

    /** Cuts every link between the two groups, both ways. Earlier cuts stay. */
    void cutBetween(Collection<String> side, Collection<String> others) {
        forbid(side, others);
        forbid(others, side);
        LinkFaults faults = raft == null ? LinkFaults.open() : raft;
        raft = faults;
        faults.cutBetween(raftIds(side), raftIds(others));
        List<ChannelFuture> closing = connections.stream()
                .filter(Connection::isForbidden)
                .map(Connection::close)
                .toList();
        closing.forEach(closed -> closed.awaitUninterruptibly(CLOSE_MILLIS));
    }

    /**
     * Cuts a member's Raft links while it is being killed. Its threads can take seconds to end, and its heartbeats
     * would meanwhile keep the others from electing a leader.
     */
    void withoutRaftLinks(String member, Runnable kill) {
        try (LinkFaults faults = LinkFaults.open()) {
            faults.cutBetween(raftIds(List.of(member)), raftIds(members.keySet()));
            kill.run();
        }
    }

    private void forbid(Collection<String> from, Collection<String> to) {
        Set<Integer> ports = to.stream()
                .flatMap(member -> endpoints(member).ports().stream())
                .collect(Collectors.toSet());
        for (String member : from) {
            unreachable.merge(member, ports, (before, more) -> {
                Set<Integer> all = new HashSet<>(before);
                all.addAll(more);
                return Set.copyOf(all);
            });
        }
    }

    private Set<String> raftIds(Collection<String> names) {
        return names.stream()
                .flatMap(member -> endpoints(member).raftIds().stream())
                .collect(Collectors.toSet());
    }

    private Endpoints endpoints(String member) {
        Endpoints endpoints = members.get(member);
        if (endpoints == null) {
            throw new IllegalArgumentException(
                    "there is no member " + member + " (expected: one of " + members.keySet() + ")");
        }
        return endpoints;
    }

    /** Heals all cuts. */
    void heal() {
        unreachable.clear();
        LinkFaults faults = raft;
        if (faults != null) {
            faults.close();
            raft = null;
        }
    }

    @Override
    public void close() {
        heal();
        reserved.close();
    }

    /** An outgoing connection of a member. */
    private final class Connection extends NioSocketChannel {
        private final String from;
        private volatile int port;

        Connection(String from) {
            this.from = from;
        }

        boolean isForbidden() {
            return unreachable.getOrDefault(from, Set.of()).contains(port);
        }

        @Override
        protected boolean doConnect(SocketAddress remote, @Nullable SocketAddress local) throws Exception {
            port = ((InetSocketAddress) remote).getPort();
            connections.add(this); // before checking the cuts, so that a later cut finds this connection
            if (isForbidden()) {
                throw new ConnectException("the link from " + from + " to port " + port + " is cut");
            }
            return super.doConnect(remote, local);
        }

        @Override
        protected void doClose() throws Exception {
            connections.remove(this);
            super.doClose();
        }
    }
}

package io.ringkv.etcd.api;

import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.support.HostPort;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds the servers that have an etcd port. Servers report their ports only in heartbeats, but a dead one must stay a
 * member, or a health check of all members would pass. Does no I/O; not thread-safe.
 */
final class MemberList {

    /** A server, and the address of its etcd port. */
    record Entry(ServerRecord server, String address) {}

    private List<ServerStatus> servers = List.of();
    private final Map<Long, Map<String, String>> reported = new HashMap<>();

    void update(List<ServerStatus> latest) {
        servers = latest.stream()
                .filter(status -> status.getServer().getState() != ServerState.SERVER_STATE_REMOVED)
                .toList();
        for (ServerStatus status : servers) {
            if (status.hasVitals()) {
                reported.put(
                        status.getServer().getServerId(), status.getVitals().getEtcdAddressesMap());
            }
        }
    }

    /** The members by their ids, in the order of etcd's list. */
    SortedMap<Long, Entry> of(String port, ServerStatus self) {
        SortedMap<Long, Entry> members = new TreeMap<>(Long::compareUnsigned);
        String own = self.getVitals().getEtcdAddressesOrDefault(port, "");
        for (ServerStatus status : servers) {
            ServerRecord server = status.getServer();
            Map<String, String> ports = reported.get(server.getServerId());
            String address = ports == null ? likely(server, self.getServer(), own) : ports.getOrDefault(port, "");
            if (!address.isEmpty()) {
                members.put(server.getServerId(), new Entry(server, address));
            }
        }
        members.put(self.getServer().getServerId(), new Entry(self.getServer(), own));
        return members;
    }

    /** A server whose report never arrived is taken to be configured like this one, unless it is still starting. */
    private static String likely(ServerRecord server, ServerRecord self, String own) {
        if (own.isEmpty() || server.getState() == ServerState.SERVER_STATE_JOINING) {
            return "";
        }
        HostPort client = HostPort.parse(server.getClientAddress());
        int port = client.port()
                + HostPort.parse(own).port()
                - HostPort.parse(self.getClientAddress()).port();
        return port < 1 || port > 65_535 ? "" : new HostPort(client.host(), port).toString();
    }
}

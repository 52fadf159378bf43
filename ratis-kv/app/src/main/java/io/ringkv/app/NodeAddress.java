package io.ringkv.app;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds a node's own address from those of the other nodes, so that one command line serves all hosts. */
final class NodeAddress {

    /** The network as this host sees it. */
    interface Network {

        Network SYSTEM = new Network() {
            @Override
            public boolean isLocal(String host) {
                try {
                    InetAddress address = InetAddress.getByName(host);
                    return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
                } catch (IOException unknown) {
                    return false;
                }
            }

            @Override
            public @Nullable String sourceFor(HostPort other) {
                // Connecting a datagram socket only looks up the route.
                try (DatagramSocket socket = new DatagramSocket()) {
                    socket.connect(new InetSocketAddress(other.host(), other.port()));
                    return socket.getLocalAddress().getHostAddress();
                } catch (IOException noRoute) {
                    return null;
                }
            }
        };

        /** Whether a name or IP address is one of this host. */
        boolean isLocal(String host);

        /** The IP address from which this host reaches another; null if it has no route. */
        @Nullable
        String sourceFor(HostPort other);
    }

    private NodeAddress() {}

    /** Parses {@code HOST} or {@code HOST:PORT}. */
    static HostPort parse(String text, int defaultPort) {
        return HostPort.parse(text.contains(":") && !text.endsWith("]") ? text : text + ":" + defaultPort);
    }

    /**
     * Returns the peer that is this node or, if none is, the address from which it reaches the others.
     *
     * @param others the peers and join addresses
     * @param isPortGiven whether the operator chose the port; otherwise the only peer on this host decides it
     * @throws RingKvException {@code INVALID_CONFIG_VALUE} if several peers fit, {@code UNAVAILABLE} if no address has a route
     */
    static HostPort find(List<HostPort> peers, List<HostPort> others, int port, boolean isPortGiven, Network network) {
        List<HostPort> local =
                peers.stream().filter(peer -> network.isLocal(peer.host())).toList();
        List<HostPort> own = local.size() == 1 && !isPortGiven
                ? local
                : local.stream().filter(peer -> peer.port() == port).toList();
        if (own.size() == 1) {
            return own.get(0);
        }
        if (own.size() > 1 || (!local.isEmpty() && !isPortGiven)) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence("Several peers are on this host: " + local)
                    .advice("Set listen-host and base-port to say which of them this node is")
                    .build();
        }
        return others.stream()
                .map(network::sourceFor)
                .filter(Objects::nonNull)
                .findFirst()
                .map(host -> new HostPort(host, port))
                .orElseThrow(() -> RingKvException.builder(ErrorCode.UNAVAILABLE)
                        .sentence("This node cannot find its own address, because none of " + others
                                + " resolves and has a route")
                        .advice("Check the names, or set listen-host")
                        .build());
    }
}

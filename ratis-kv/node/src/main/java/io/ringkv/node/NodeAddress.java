package io.ringkv.node;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.ProcessSettings;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.Collections;
import java.util.Comparator;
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
            public @Nullable String loopbackOf(String host) {
                InetAddress address = new InetSocketAddress(host, 0).getAddress();
                return address != null && address.isLoopbackAddress() ? address.getHostAddress() : null;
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

            @Override
            public String ownAddress() {
                try {
                    for (NetworkInterface device : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                        for (InetAddress address : Collections.list(device.getInetAddresses())) {
                            if (device.isUp() && !device.isLoopback() && address instanceof Inet4Address) {
                                return address.getHostAddress();
                            }
                        }
                    }
                } catch (IOException noNetwork) {
                    // Only loopback is left.
                }
                return "127.0.0.1";
            }
        };

        /** An IPv4 address of this host; that of loopback if it has no other. */
        String ownAddress();

        /** Whether a name or IP address is one of this host. */
        boolean isLocal(String host);

        /** The loopback address to which this host resolves a name; null if it resolves to another or none. */
        @Nullable
        String loopbackOf(String host);

        /** The IP address from which this host reaches another; null if it has no route. */
        @Nullable
        String sourceFor(HostPort other);
    }

    /** What Debian's and Ubuntu's /etc/hosts give as the address of the host's own name. */
    private static final String OWN_NAME_ADDRESS = "127.0.1.1";

    private NodeAddress() {}

    /** Whether a name leads to loopback here, although it does not say so, and may lead to this host from others. */
    static boolean hidesLoopback(String host, Network network) {
        return !ProcessSettings.isLoopback(host)
                && !host.contains("localhost")
                && !host.contains(":")
                && network.loopbackOf(host) != null;
    }

    /** Whether a listen host stands for this host as others see it, although binding it would shut them out. */
    static boolean meansThisHost(String listenHost, List<HostPort> others, Network network) {
        return hidesLoopback(listenHost, network)
                && (OWN_NAME_ADDRESS.equals(network.loopbackOf(listenHost))
                        || others.stream().anyMatch(other -> !network.isLocal(other.host())));
    }

    /** Whether this host reaches one of the others from this IP address, and that is not loopback. */
    static boolean isSource(String host, List<HostPort> others, Network network) {
        return !ProcessSettings.isLoopback(host)
                && others.stream().map(network::sourceFor).anyMatch(host::equals);
    }

    /** Parses {@code HOST} or {@code HOST:PORT}. */
    static HostPort parse(String text, int defaultPort) {
        return HostPort.parse(text.contains(":") && !text.endsWith("]") ? text : text + ":" + defaultPort);
    }

    /**
     * Returns the entry of the peers, or else of the join addresses, that is this node or, if none is, the address from
     * which it reaches the others.
     *
     * @param others the peers and join addresses
     * @param isPortGiven whether the operator chose the port; otherwise the only peer on this host decides it
     * @throws RingKvException {@code INVALID_CONFIG_VALUE} if several peers fit, {@code UNAVAILABLE} if no address has
     *     a route
     */
    static HostPort find(List<HostPort> peers, List<HostPort> others, int port, boolean isPortGiven, Network network) {
        List<HostPort> named = peers.isEmpty() ? others : peers;
        List<HostPort> local =
                named.stream().filter(peer -> network.isLocal(peer.host())).toList();
        // If all join addresses are on this host, those with another port are other nodes.
        boolean isPortFixed = isPortGiven || (peers.isEmpty() && local.equals(named));
        List<HostPort> own = local.size() == 1 && !isPortFixed
                ? local
                : local.stream().filter(peer -> peer.port() == port).toList();
        if (own.size() == 1) {
            return own.get(0);
        }
        if (own.size() > 1 || (!local.isEmpty() && !isPortFixed)) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence("Several peers are on this host: " + local)
                    .advice("Set listen-host and base-port to say which of them this node is")
                    .build();
        }
        return others.stream()
                .map(other -> hidesLoopback(other.host(), network) ? other.host() : network.sourceFor(other))
                .filter(Objects::nonNull)
                .min(Comparator.comparing(ProcessSettings::isLoopback))
                .map(host -> new HostPort(host, port))
                .orElseThrow(() -> RingKvException.builder(ErrorCode.UNAVAILABLE)
                        .sentence("This node cannot find its own address, because none of " + others
                                + " resolves and has a route")
                        .advice("Check the names, or set listen-host")
                        .build());
    }
}

package io.ringkv.process;

import io.ringkv.rpc.support.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * The ports that a process listens on; 0 means any free port.
 *
 * @param client the port for clients
 * @param peer the port for servers and managers
 * @param raft the Raft port
 */
public record Ports(int client, int peer, int raft) {

    /** Any free ones. */
    public static final Ports ANY = new Ports(0, 0, 0);

    /** The ports from this one on, 0 for any free ones. */
    public static Ports from(int base) {
        return base == 0 ? ANY : new Ports(base, base + 1, base + 2);
    }

    /**
     * Returns these ports, with each 0 replaced by the port that the process had on the same host.
     *
     * @param host the configured advertised host
     * @param former the addresses under which the cluster knows the process; null if it has not joined yet
     */
    public Ports keeping(String host, @Nullable ProcessAddresses former) {
        return former == null
                ? this
                : new Ports(
                        keep(host, client, former.client()),
                        keep(host, peer, former.peer()),
                        keep(host, raft, former.raft()));
    }

    private static int keep(String host, int port, String address) {
        HostPort former = HostPort.parse(address);
        return port == 0 && former.host().equals(host) ? former.port() : port;
    }

    /** These ports as others see them, if the client port is mapped to another; 0 means that it is not. */
    public Ports advertising(int mappedClient) {
        return mappedClient == 0 ? this : new Ports(mappedClient, peer, raft);
    }

    /** The addresses of these ports on a host. */
    public ProcessAddresses on(String host) {
        return new ProcessAddresses(
                new HostPort(host, client).toString(),
                new HostPort(host, peer).toString(),
                new HostPort(host, raft).toString());
    }
}

package io.ringkv.process;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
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
     * Returns these ports, with each 0 replaced by the port that the process has registered in the cluster.
     *
     * @param host the configured advertised host
     * @param who the name of the process in messages, such as {@code Server s1}
     * @param known the registered addresses; null if the process has not joined yet
     * @param advice an alternative to configuring the old address, appended to the advice
     * @throws RingKvException {@code ADDRESS_CHANGED} if the configured addresses differ from the registered ones.
     *     Ratis compares members by id only and would keep sending to the old address
     */
    public Ports keeping(String host, String who, @Nullable ProcessAddresses known, String advice) {
        if (known == null) {
            return this;
        }
        return new Ports(
                keep("client", host, client, who, known.client(), advice),
                keep("peer", host, peer, who, known.peer(), advice),
                keep("Raft", host, raft, who, known.raft(), advice));
    }

    private static int keep(String kind, String host, int port, String who, String address, String advice) {
        HostPort known = HostPort.parse(address);
        if (!known.host().equals(host) || (port != 0 && port != known.port())) {
            throw RingKvException.builder(ErrorCode.ADDRESS_CHANGED)
                    .sentence(who + " is registered with the " + kind + " address " + known
                            + " but is now configured with " + new HostPort(host, port))
                    .reason("Other processes reach it at the addresses with which it joined")
                    .advice("Configure the old address" + advice)
                    .build();
        }
        return known.port();
    }
}

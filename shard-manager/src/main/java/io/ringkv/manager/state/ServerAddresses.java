package io.ringkv.manager.state;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.Feature;
import io.ringkv.common.shardmap.ServerRecord;

/**
 * The advertised addresses of a server, each as {@code host:port}.
 *
 * @param client the port for clients
 * @param peer the port for other RingKV processes
 * @param raft where Ratis listens
 * @param http where HTTP is served; empty if it is not
 */
public record ServerAddresses(String client, String peer, String raft, String http) {

    /** @throws IllegalArgumentException if client, peer or Raft address is empty */
    public ServerAddresses {
        checkNotEmpty("client address", client);
        checkNotEmpty("peer address", peer);
        checkNotEmpty("raft address", raft);
    }

    private static void checkNotEmpty(String name, String address) {
        checkArgument(!address.isEmpty(), "%s: \"\" (expected: HOST:PORT)", name);
    }

    /** The addresses in a record. */
    public static ServerAddresses of(ServerRecord record) {
        return new ServerAddresses(
                record.clientAddress(), record.peerAddress(), record.raftAddress(), record.httpAddress());
    }

    /**
     * Whether the client, peer and Raft addresses are unchanged. Below {@link Feature#ADDRESS_CHANGES} they must be.
     */
    public boolean hasSameFixedAddressesAs(ServerRecord record) {
        return client.equals(record.clientAddress())
                && peer.equals(record.peerAddress())
                && raft.equals(record.raftAddress());
    }

    public String describe() {
        return client + " / " + peer + " / " + raft;
    }
}

package io.ringkv.process;

import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import java.util.Objects;

/**
 * The advertised addresses of a process, each as {@code HOST:PORT}.
 *
 * @param client the address for clients
 * @param peer the address for servers and managers
 * @param raft the Raft address
 */
public record ProcessAddresses(String client, String peer, String raft) {

    /** None may be missing. */
    public ProcessAddresses {
        Objects.requireNonNull(client, "client");
        Objects.requireNonNull(peer, "peer");
        Objects.requireNonNull(raft, "raft");
    }

    /** The addresses in a server's record. */
    public static ProcessAddresses of(ServerRecord server) {
        return new ProcessAddresses(server.clientAddress(), server.peerAddress(), server.raftAddress());
    }

    /** The addresses in a manager's record. */
    public static ProcessAddresses of(ManagerRecord manager) {
        return new ProcessAddresses(manager.clientAddress(), manager.peerAddress(), manager.raftAddress());
    }

    /** Returns the manager's record with these addresses. */
    public ManagerRecord applyTo(ManagerRecord manager) {
        return new ManagerRecord(manager.id(), manager.label(), client, peer, raft);
    }
}

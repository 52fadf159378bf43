package io.ringkv.process;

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
}

package io.ringkv.server.raft;

/**
 * Thrown when a replica has lost persistent state. It must not take part in its group, because it would vote without
 * knowing what it has acknowledged. It must be removed from the configuration before it can rejoin.
 */
public final class LostReplicaException extends Exception {
    private static final long serialVersionUID = 1L;

    public LostReplicaException(String message) {
        super(message);
    }
}

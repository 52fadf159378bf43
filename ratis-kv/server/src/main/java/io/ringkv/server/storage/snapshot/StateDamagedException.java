package io.ringkv.server.storage.snapshot;

/**
 * Thrown when the counts or digest of the records streamed into a snapshot differ from those maintained while applying.
 * The store is corrupt and the replica must be rebuilt.
 */
public final class StateDamagedException extends Exception {

    private static final long serialVersionUID = 1L;

    public StateDamagedException(String message) {
        super(message);
    }
}

package io.ringkv.store.engine;

/**
 * Thrown when a replica's state cannot be served because it is closed, is being replaced by a snapshot, or has failed.
 */
public final class EngineClosedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public EngineClosedException(String message) {
        super(message);
    }
}

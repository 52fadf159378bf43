package io.ringkv.store.engine;

/**
 * Thrown when a replica hits a fatal error, such as a corrupt entry, an unknown operation type or a store error. The
 * replica stops serving at this log position and reports the reason; the exception never reaches Ratis.
 */
public final class EngineFailedException extends Exception {
    private static final long serialVersionUID = 1L;

    public EngineFailedException(String message, Throwable cause) {
        super(message, cause);
    }

    public EngineFailedException(String message) {
        super(message);
    }
}

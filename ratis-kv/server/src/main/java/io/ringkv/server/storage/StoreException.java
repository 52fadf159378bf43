package io.ringkv.server.storage;

/** Thrown when a store fails because its disk is full or broken, or its contents are corrupt. The replica must stop. */
public final class StoreException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public StoreException(String message) {
        super(message);
    }

    public StoreException(String message, Throwable cause) {
        super(message, cause);
    }
}

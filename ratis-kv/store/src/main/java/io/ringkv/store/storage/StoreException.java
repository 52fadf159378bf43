package io.ringkv.store.storage;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/** Thrown when a store fails because its disk is full or broken, or its contents are corrupt. The replica must stop. */
public final class StoreException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public StoreException(String message) {
        super(message);
    }

    public StoreException(String message, Throwable cause) {
        super(message, cause);
    }

    /**
     * The error of the operating system, if a read failed rather than returned wrong bytes. Such a failure may pass.
     */
    public Optional<IOException> readError() {
        for (Throwable each = getCause(); each != null; each = each.getCause()) {
            if (each instanceof IOException error && each.getCause() instanceof ExecutionException) {
                return Optional.of(error);
            }
        }
        return Optional.empty();
    }
}

package io.ringkv.store.storage;

/**
 * Clears the thread's interrupt flag during file operations, because an interrupt would close their channels. The flag
 * is restored on close.
 */
public final class Uninterrupted implements AutoCloseable {
    private final boolean interrupted = Thread.interrupted();

    @Override
    public void close() {
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

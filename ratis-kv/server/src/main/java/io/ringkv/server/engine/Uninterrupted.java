package io.ringkv.server.engine;

/**
 * Work with files that an interrupt must not reach: it would close their channels in the middle of it. One that comes before is
 * handed on at the end.
 */
final class Uninterrupted implements AutoCloseable {
    private final boolean interrupted = Thread.interrupted();

    @Override
    public void close() {
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

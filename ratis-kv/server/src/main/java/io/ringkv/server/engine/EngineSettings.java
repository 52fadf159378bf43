package io.ringkv.server.engine;

/**
 * Limits of a replica's engine.
 *
 * @param copyBytesMax from feature level 3, the snapshot of a larger state links the store's tables instead of copying the records
 * @param closeTimeoutMillis how long closing waits for a running snapshot
 */
public record EngineSettings(long copyBytesMax, long closeTimeoutMillis) {
    /** 32 MiB; 10 s. */
    public static final EngineSettings DEFAULTS = new EngineSettings(32L << 20, 10_000);
}

package io.ringkv.server.engine;

/**
 * Limits of a replica's engine.
 *
 * @param drainRecords maximum number of records moved from a write buffer to the layer below in one step, which bounds the
 *     delay of an apply. A small value prolongs draining; a large one stalls applies
 * @param closeTimeoutMillis how long closing waits for readers and a running snapshot; after a timeout the store is
 *     rebuilt at the next start
 */
public record EngineSettings(int drainRecords, long closeTimeoutMillis) {

    /** 256 records; 10 s. */
    public static final EngineSettings DEFAULTS = new EngineSettings(256, 10_000);

    /** Checks the bounds. */
    public EngineSettings {
        if (drainRecords < 1) {
            throw new IllegalArgumentException("drainRecords: " + drainRecords + " (expected: 1 or more)");
        }
        if (closeTimeoutMillis < 0) {
            throw new IllegalArgumentException("closeTimeoutMillis: " + closeTimeoutMillis + " (expected: 0 or more)");
        }
    }
}

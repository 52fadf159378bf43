package io.ringkv.server.engine;

/**
 * Limits of a replica's engine.
 *
 * @param overlayMaxBytes maximum heap for writes made during a snapshot. At the limit, applying waits until the
 *     snapshot is written. A small value causes stalls under load; a large one costs that much heap, for one replica at
 *     a time
 * @param drainRecords maximum number of records moved from the overlay into the store in one step, which bounds the
 *     delay of an apply. A small value prolongs draining; a large one stalls applies
 * @param closeTimeoutMillis how long closing waits for readers and a running snapshot; after a timeout the store is
 *     rebuilt at the next start
 */
public record EngineSettings(long overlayMaxBytes, int drainRecords, long closeTimeoutMillis) {

    /** 64 MiB; 256 records, about 1 ms; 10 s. */
    public static final EngineSettings DEFAULTS = new EngineSettings(64L << 20, 256, 10_000);

    private static final int HEAP_PER_OVERLAY = 8;

    /** Returns a copy whose overlay is limited to an eighth of the given heap size. */
    public EngineSettings forHeap(long heapMaxBytes) {
        long overlay = Math.max(1, Math.min(overlayMaxBytes, heapMaxBytes / HEAP_PER_OVERLAY));
        return new EngineSettings(overlay, drainRecords, closeTimeoutMillis);
    }

    /** Checks the bounds. */
    public EngineSettings {
        if (overlayMaxBytes < 1) {
            throw new IllegalArgumentException("overlayMaxBytes: " + overlayMaxBytes + " (expected: 1 or more)");
        }
        if (drainRecords < 1) {
            throw new IllegalArgumentException("drainRecords: " + drainRecords + " (expected: 1 or more)");
        }
        if (closeTimeoutMillis < 0) {
            throw new IllegalArgumentException("closeTimeoutMillis: " + closeTimeoutMillis + " (expected: 0 or more)");
        }
    }
}

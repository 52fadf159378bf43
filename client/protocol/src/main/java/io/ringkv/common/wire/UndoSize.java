package io.ringkv.common.wire;

/**
 * Estimates what a deletion adds to a shard's history, so that a client can tell whether it fits. It never estimates
 * too little.
 */
public final class UndoSize {
    /**
     * Covers the revisions, the expiry or lease, and the framing of the old version and of its item in the change
     * record.
     */
    private static final int KEY_OVERHEAD_BYTES = 96;

    private UndoSize() {}

    /** History has a key twice, and escapes its zero bytes in one of the copies. */
    public static long of(long keyBytes, long valueBytes) {
        return 3 * keyBytes + valueBytes + KEY_OVERHEAD_BYTES;
    }

    /** For this many keys, which have this size together with their values. */
    public static long ofAll(long keys, long bytes) {
        return 3 * bytes + keys * KEY_OVERHEAD_BYTES;
    }
}

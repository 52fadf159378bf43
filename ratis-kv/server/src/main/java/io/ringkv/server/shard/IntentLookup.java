package io.ringkv.server.shard;

/**
 * Checks before every plain write whether a transaction holds the key; in this release none ever does. A write that
 * meets an intent returns LOCKED, which changes nothing and is not stored as the request's result, so the same request
 * may be retried.
 */
@FunctionalInterface
public interface IntentLookup {
    /** For levels without transactions. */
    IntentLookup NONE = dataKey -> false;

    /** Whether a transaction holds an intent on this data key. */
    boolean isLocked(byte[] dataKey);
}

package io.ringkv.server.shard;

import org.jspecify.annotations.Nullable;

/** Supplies a shard's records as they were before the current entry. */
@FunctionalInterface
public interface RecordSource {
    /** The encoded record under an internal key, or null. */
    byte @Nullable [] get(byte[] internalKey);
}

package io.ringkv.store.engine;

import io.ringkv.shard.Digest;
import org.jspecify.annotations.Nullable;

/**
 * Digests of one replica's state for consistency checks: all replicas must have the same digest at the same index.
 * Replicas under load are rarely observed at the same index, so each also keeps a digest at a common mark.
 *
 * @param applied digest after the last applied entry
 * @param mark digest after the latest entry whose index is a multiple of {@link #MARK_EVERY}; null if no such entry has
 *     been passed since the state was opened or loaded
 */
public record ReplicaDigests(At applied, @Nullable At mark) {

    /** Distance between marks, in entries. It is not configurable, because all replicas must agree on it. */
    public static final long MARK_EVERY = 1_024;

    /** A digest of the state after all entries up to and including an index. */
    public record At(long index, Digest digest) {}

    /** Whether this replica's state had, or has, this digest at this index, as far as is still known. */
    public boolean has(At other) {
        return other.equals(applied) || other.equals(mark);
    }
}

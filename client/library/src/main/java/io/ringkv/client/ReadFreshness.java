package io.ringkv.client;

import io.ringkv.common.id.ShardId;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * Identifies the state of a shard that a read saw.
 *
 * @param shard the shard
 * @param consistency the requested consistency level
 * @param revision the revision of the shard in that state
 * @param stalenessMillis for a {@link Consistency#STALE} read, an upper bound on the age of the state, by the clock of
 *     the server that replied; empty if the server does not know one, and for other reads
 */
public record ReadFreshness(ShardId shard, Consistency consistency, long revision, OptionalLong stalenessMillis) {

    /** No component may be null. */
    public ReadFreshness {
        Objects.requireNonNull(shard, "shard");
        Objects.requireNonNull(consistency, "consistency");
        Objects.requireNonNull(stalenessMillis, "stalenessMillis");
    }
}

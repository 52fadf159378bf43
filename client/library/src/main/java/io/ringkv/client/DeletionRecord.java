package io.ringkv.client;

import java.time.Duration;
import java.time.Instant;

/**
 * What the shards have recorded of a bulk deletion in one range. A transaction may have several ranges under one id.
 *
 * @param user empty if it had no credentials, or if the reader may not read its whole range
 * @param keyspace empty for native keys. A keyspace keeps deleted keys until it is compacted, so {@code undoableFor} is
 *     zero
 * @param keys -1 for a deletion in a keyspace that was too large to count at once, and likewise {@code missingKeys}
 * @param end exclusive; empty if the range has no upper bound
 * @param time when it began, by the clock of a shard's leader
 * @param missingKeys how many of its keys the history no longer has
 * @param undoableFor for how long the history keeps all its keys; zero if some are missing
 */
public record DeletionRecord(
        String id,
        String user,
        String keyspace,
        Bytes start,
        Bytes end,
        long keys,
        Instant time,
        long missingKeys,
        Duration undoableFor) {}

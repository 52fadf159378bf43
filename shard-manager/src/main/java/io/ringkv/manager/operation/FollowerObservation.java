package io.ringkv.manager.operation;

/**
 * A follower's progress as the shard's leader reports it.
 *
 * @param silentMillis since it last answered
 * @param behindEntries committed entries that it is not known to have
 */
public record FollowerObservation(long silentMillis, long behindEntries) {}

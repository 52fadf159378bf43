package io.ringkv.client;

import io.ringkv.common.id.ShardId;

/**
 * The result of {@code increment}.
 *
 * @param shard the shard that owns the key
 * @param value the new value of the counter
 * @param revision the key's new mod revision
 */
public record IncrementResult(ShardId shard, long value, long revision) {}

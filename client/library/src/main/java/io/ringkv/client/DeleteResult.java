package io.ringkv.client;

import io.ringkv.common.id.ShardId;

/**
 * The result of {@code delete}.
 *
 * @param shard the shard that owns the key
 * @param existed whether the key existed
 * @param revision the revision of the deletion; 0 if nothing was deleted
 */
public record DeleteResult(ShardId shard, boolean existed, long revision) {}

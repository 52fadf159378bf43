package io.ringkv.client;

import io.ringkv.common.id.ShardId;

/**
 * The result of {@code put}.
 *
 * @param shard the shard that owns the key
 * @param revision the key's new mod revision
 * @param version the key's new version; 1 if the key is new
 */
public record PutResult(ShardId shard, long revision, long version) {}

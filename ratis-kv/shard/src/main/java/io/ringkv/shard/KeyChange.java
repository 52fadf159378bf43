package io.ringkv.shard;

import io.ringkv.rpc.ChangeType;

/**
 * One change of a user's key. It is not replicated state, but every replica finds the same.
 *
 * @param record the new one; empty for a deletion
 */
public record KeyChange(long revision, ChangeType type, byte[] dataKey, byte[] record) {}

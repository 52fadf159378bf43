package io.ringkv.client;

import io.ringkv.common.ring.Token;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardRecord;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The token, shard and servers of a key.
 *
 * @param token the position of the key on the ring
 * @param shard the shard whose range contains the token
 * @param leader the last known leader of the shard; only a hint
 * @param replicas the servers that hold a replica, in the order of the shard record; servers with an unknown address
 *     are omitted
 */
public record KeyLocation(Token token, ShardRecord shard, Optional<ServerRecord> leader, List<ServerRecord> replicas) {

    /** No component may be null. */
    public KeyLocation {
        Objects.requireNonNull(token, "token");
        Objects.requireNonNull(shard, "shard");
        Objects.requireNonNull(leader, "leader");
        replicas = List.copyOf(replicas);
    }
}

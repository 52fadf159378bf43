package io.ringkv.common.shardmap;

import io.ringkv.common.id.ServerId;
import java.util.Objects;

/**
 * One replica of a shard.
 *
 * @param server the server that holds it
 * @param role whether it is a voter
 */
public record ReplicaRecord(ServerId server, ReplicaRole role) {

    /** Neither may be null. */
    public ReplicaRecord {
        Objects.requireNonNull(server, "server");
        Objects.requireNonNull(role, "role");
    }
}

package io.ringkv.common.shardmap;

/** The role of a replica in its shard. */
public enum ReplicaRole {
    /** Counts towards the majority and can become the leader. */
    VOTER,
    /** Is catching up and does not vote yet. */
    TARGET
}

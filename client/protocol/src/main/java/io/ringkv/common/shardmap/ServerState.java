package io.ringkv.common.shardmap;

/** The state of a server, as assigned by the shard manager. */
public enum ServerState {
    /** Registered, but holds no replicas yet. */
    JOINING,
    /** Sends heartbeats and serves normally. */
    ACTIVE,
    /** Has missed heartbeats for a short time. Its replicas are not replaced yet. */
    SUSPECT,
    /** Has missed heartbeats for a long time. Its replicas are replaced on other servers. */
    DOWN,
    /** Its replicas are being moved away at an operator's request. */
    DRAINING,
    /** Permanently removed from the cluster. */
    REMOVED
}

package io.ringkv.store.engine;

import io.ringkv.common.id.ShardId;
import io.ringkv.store.storage.snapshot.SnapshotHeader;

/** The shard and incarnation that a replica belongs to, and that its manifest and snapshots must name. */
record ReplicaIdentity(ShardId shard, int incarnation) {
    boolean matches(SnapshotHeader header) {
        return header.shard() == shard.value() && header.incarnation() == incarnation;
    }
}

package io.ringkv.store.engine;

import io.ringkv.common.Feature;

/**
 * What the choice of a snapshot needs to know about a store.
 *
 * @param level the shard's feature level; 0 before its first entry
 * @param replacedBytes the size of the tables that only the last linked snapshot still uses
 * @param roomBytes the free disk space that a spare snapshot may take
 * @param mergesLackRoom whether a merge waits for disk space
 */
public record StoreStatus(
        int level, long dataBytes, boolean hasHardLinks, long replacedBytes, long roomBytes, boolean mergesLackRoom) {

    /** Whether the format of the store allows snapshots that consist of several files. */
    public boolean allowsLinkedSnapshots() {
        return Feature.LINKED_SNAPSHOTS.isActive(level);
    }
}

package io.ringkv.client;

import io.ringkv.common.ring.TokenRange;

/** What a {@link Watch} reports. The events of one key are in order; those of different shards are not. */
public sealed interface WatchEvent {
    /**
     * A key that existed when a watch with a listing began.
     *
     * @param entry the key as it was then
     */
    record Listed(KeyValue entry) implements WatchEvent {}

    /** The listing is complete, and changes follow. */
    record Synced() implements WatchEvent {}

    /**
     * A key was created or changed.
     *
     * @param entry the key after the change
     */
    record Put(KeyValue entry) implements WatchEvent {}

    /**
     * A key was deleted.
     *
     * @param key the key
     * @param revision the revision of the deletion
     * @param expired whether its TTL had passed or its lease had ended
     */
    record Delete(Bytes key, long revision, boolean expired) implements WatchEvent {}

    /**
     * Changes have been missed, because a shard no longer has them. This is the watch's last event: list the keys again.
     *
     * @param range the tokens whose changes are missing
     * @param floor the revision after which the shard has its changes
     */
    record HistoryGone(TokenRange range, long floor) implements WatchEvent {}
}

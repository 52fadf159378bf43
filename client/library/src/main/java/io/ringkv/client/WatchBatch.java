package io.ringkv.client;

import java.util.List;
import java.util.Optional;

/**
 * The next events of a watch. The changes that one shard has made under one revision, such as its part of a
 * transaction, are in one batch.
 *
 * @param events the events; empty if there were none for about a second
 * @param cursor continues after these events; empty until a listing is complete. It advances without events too, so
 *     save it now and then even if nothing changes
 * @param connected whether the leader of every watched shard has answered within the last 3 s
 */
public record WatchBatch(List<WatchEvent> events, Optional<WatchCursor> cursor, boolean connected) {
    /** Copies the list. */
    public WatchBatch {
        events = List.copyOf(events);
    }
}

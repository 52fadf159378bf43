package io.ringkv.client;

import java.util.List;

/**
 * The retained changes of a key.
 *
 * @param changes {@link WatchEvent.Put} and {@link WatchEvent.Delete}, newest first. The current value is always
 *     included
 * @param floor the list has every change after this revision, up to its limit
 * @param retaining whether the key's shard keeps history now
 */
public record KeyHistory(List<WatchEvent> changes, long floor, boolean retaining) {
    /** Copies the list. */
    public KeyHistory {
        changes = List.copyOf(changes);
    }
}

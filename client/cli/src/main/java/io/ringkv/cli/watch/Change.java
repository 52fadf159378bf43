package io.ringkv.cli.watch;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.ByteText;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.WatchEvent;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An event that concerns one key, as the commands print it.
 *
 * @param type {@code put}, {@code delete}, {@code expire}, {@code previous} or {@code listed}
 * @param entry the key after the event; null if it was deleted
 */
record Change(
        String type, Bytes key, long revision, @Nullable KeyValue entry) {
    /** Null for an event that concerns the whole watch. */
    static @Nullable Change of(WatchEvent event) {
        return switch (event) {
            case WatchEvent.Put put -> of("put", put.entry());
            case WatchEvent.Listed listed -> of("listed", listed.entry());
            case WatchEvent.Delete delete ->
                new Change(delete.expired() ? "expire" : "delete", delete.key(), delete.revision(), null);
            case WatchEvent.Synced _, WatchEvent.HistoryGone _ -> null;
        };
    }

    static Change of(String type, KeyValue entry) {
        return new Change(type, entry.key(), entry.modRevision(), entry);
    }

    /** Empty after a deletion. */
    Bytes value() {
        return entry == null ? Bytes.empty() : entry.value();
    }

    Map<String, @Nullable Object> json() {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("type", type);
        ByteText.putKey(object, key);
        object.put("modRevision", revision);
        if (entry != null) {
            ByteText.putValue(object, entry.value());
            object.put("createRevision", entry.createRevision());
            object.put("version", entry.version());
        }
        return object;
    }

    void printRaw(Console console) {
        console.bytes(value().toByteArray());
        console.line("");
    }
}

package io.ringkv.client;

import java.util.Objects;
import java.util.Optional;

/**
 * The result of {@code get}.
 *
 * @param entry the key, its value and its metadata; empty if the key does not exist. The value is omitted if only
 *     metadata was requested
 * @param freshness the state of the shard that was read
 */
public record GetResult(Optional<KeyValue> entry, ReadFreshness freshness) {

    /** No component may be null. */
    public GetResult {
        Objects.requireNonNull(entry, "entry");
        Objects.requireNonNull(freshness, "freshness");
    }

    /**
     * Returns the value, or empty if the key does not exist. With {@link ReadOptions#metadataOnly}, an existing key has
     * a zero-length value whatever its real value is.
     */
    public Optional<Bytes> value() {
        return entry.map(KeyValue::value);
    }
}

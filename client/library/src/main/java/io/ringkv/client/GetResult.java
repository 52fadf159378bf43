package io.ringkv.client;

import java.util.Objects;
import java.util.Optional;

/**
 * Answer to {@code get}.
 *
 * @param entry the key with its value; empty if the key does not exist. Without its value if only metadata was asked for
 * @param freshness the state that was read
 */
public record GetResult(Optional<KeyValue> entry, ReadFreshness freshness) {

    /** Nothing may be null. */
    public GetResult {
        Objects.requireNonNull(entry, "entry");
        Objects.requireNonNull(freshness, "freshness");
    }

    /**
     * The value; empty if the key does not exist. With {@link ReadOptions#metadataOnly} a key that exists gives a value of no
     * bytes, which says nothing of the real one.
     */
    public Optional<Bytes> value() {
        return entry.map(KeyValue::value);
    }
}

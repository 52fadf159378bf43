package io.ringkv.client;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The result of {@code multiGet}. The keys covered by one {@link ReadFreshness} come from one state of their shard; the
 * result as a whole is not a snapshot.
 *
 * @param entries the keys that exist, in the order requested
 * @param freshness the states that were read, ordered by shard
 */
public record MultiGetResult(Map<Bytes, KeyValue> entries, List<ReadFreshness> freshness) {

    /** No component may be null. */
    public MultiGetResult {
        entries = Collections.unmodifiableMap(new LinkedHashMap<>(entries));
        freshness = List.copyOf(freshness);
    }

    /** Returns the value of a key; empty if the key does not exist or was not requested. */
    public Optional<Bytes> value(Bytes key) {
        return Optional.ofNullable(entries.get(key)).map(KeyValue::value);
    }

    /** See {@link #value(Bytes)}. */
    public Optional<Bytes> value(String key) {
        return value(Bytes.ofText(key));
    }

    /** See {@link #value(Bytes)}. */
    public Optional<Bytes> value(byte[] key) {
        return value(Bytes.copyOf(key));
    }
}

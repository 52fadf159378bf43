package io.ringkv.client;

import java.util.Objects;

/**
 * A key with its value and metadata. Revisions count the changes of one shard, so they are comparable only within that
 * shard.
 *
 * @param key the key
 * @param value the value; empty if it was not requested
 * @param createRevision the revision at which the key was last created
 * @param modRevision the revision at which the key was last changed
 * @param version the number of changes since creation; 1 for a new key
 */
public record KeyValue(Bytes key, Bytes value, long createRevision, long modRevision, long version) {

    /** Neither key nor value may be null. */
    public KeyValue {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
    }
}

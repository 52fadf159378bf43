package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import java.util.Optional;

/**
 * The keys of some prefixes at one instant. A blocking view of an {@link AsyncSnapshot}, which has the details.
 * Thread-safe.
 */
public final class Snapshot implements AutoCloseable {
    private final AsyncSnapshot snapshot;

    Snapshot(AsyncSnapshot snapshot) {
        this.snapshot = snapshot;
    }

    /** Returns the snapshot of which this is a view. */
    public AsyncSnapshot async() {
        return snapshot;
    }

    /** Reads a value. Empty if the key did not exist. */
    public Optional<Bytes> get(Bytes key) {
        return getEntry(key).map(KeyValue::value);
    }

    /** See {@link #get(Bytes)}. */
    public Optional<Bytes> get(String key) {
        return get(Bytes.ofText(key));
    }

    /** Reads a key with its revisions. */
    public Optional<KeyValue> getEntry(Bytes key) {
        return BlockingRingKvClient.await(snapshot.getEntry(key), ErrorCode.UNAVAILABLE);
    }

    /** Starts a scan within the prefixes. */
    public Scan scan(ScanRequest request) {
        return new Scan(snapshot.scan(request));
    }

    /** Counts the keys that {@link #scan} would return. */
    public long count(ScanRequest request) {
        return BlockingRingKvClient.await(snapshot.count(request), ErrorCode.UNAVAILABLE);
    }

    /** Lets the shards drop the values that they have kept for it. */
    @Override
    public void close() {
        snapshot.close();
    }
}

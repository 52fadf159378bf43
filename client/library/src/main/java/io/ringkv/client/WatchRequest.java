package io.ringkv.client;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.wire.KeyFilter;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * What to watch, and from when. Immutable; each {@code with} method returns a modified copy.
 *
 * @param key the key or prefix
 * @param isPrefix whether it is a prefix, which may be empty
 * @param listing whether the watch begins with the keys that exist; default false
 * @param cursor where an earlier watch stopped; by default the watch begins now
 * @param timeout the time within which the watch must have begun; default 5 s
 * @param previous whether each change carries the entry that it replaced; default false
 */
public record WatchRequest(
        Bytes key,
        boolean isPrefix,
        boolean listing,
        Optional<WatchCursor> cursor,
        Duration timeout,
        boolean previous) {
    /** @throws RingKvException KEY_EMPTY, KEY_TOO_LARGE or TIMEOUT_INVALID */
    public WatchRequest {
        if (!isPrefix || !key.isEmpty()) {
            LimitChecks.checkKeyLength(key.size());
        }
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
        Objects.requireNonNull(cursor, "cursor");
    }

    KeyFilter filter() {
        return new KeyFilter(Operations.view(key), isPrefix);
    }

    /** Watches one key. */
    public static WatchRequest key(Bytes key) {
        return new WatchRequest(key, false, false, Optional.empty(), Calls.DEFAULT_TIMEOUT, false);
    }

    /** See {@link #key(Bytes)}. */
    public static WatchRequest key(String key) {
        return key(Bytes.ofText(key));
    }

    /** Watches all keys that start with the prefix. */
    public static WatchRequest prefix(Bytes prefix) {
        return new WatchRequest(prefix, true, false, Optional.empty(), Calls.DEFAULT_TIMEOUT, false);
    }

    /** See {@link #prefix(Bytes)}. */
    public static WatchRequest prefix(String prefix) {
        return prefix(Bytes.ofText(prefix));
    }

    /**
     * Returns a copy that first lists the keys, and then reports every change since that list. A cursor skips the list.
     */
    public WatchRequest withListing() {
        return new WatchRequest(key, isPrefix, true, cursor, timeout, previous);
    }

    /** Returns a copy that continues after the events that a cursor covers. */
    public WatchRequest withCursor(WatchCursor after) {
        return new WatchRequest(key, isPrefix, listing, Optional.of(after), timeout, previous);
    }

    /** Returns a copy whose changes carry the entries that they replaced. */
    public WatchRequest withPrevious() {
        return new WatchRequest(key, isPrefix, listing, cursor, timeout, true);
    }

    /** Returns a copy with the given timeout. */
    public WatchRequest withTimeout(Duration changed) {
        return new WatchRequest(key, isPrefix, listing, cursor, changed, previous);
    }
}

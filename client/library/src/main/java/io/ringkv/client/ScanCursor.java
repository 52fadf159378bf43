package io.ringkv.client;

import java.util.concurrent.CompletableFuture;

/**
 * A running scan, in key order or its reverse. It buffers at most two pages per shard.
 *
 * <p>A key that exists throughout the scan is returned exactly once; a key that is created or deleted meanwhile may or
 * may not be returned. If the range lies within one hash tag, each page is one state of its shard. Any other page
 * merges reads of different times; use a {@link Snapshot} for one state.
 *
 * <p>Thread-safe, but only one call of {@link #nextPage} may be outstanding at a time.
 */
public interface ScanCursor extends AutoCloseable {

    /**
     * Fetches the next page. If the future fails with a {@link io.ringkv.common.error.RingKvException}, the scan has
     * ended; a new scan can resume {@linkplain ScanRequest#after after} the last key returned.
     *
     * @throws IllegalStateException if the previous page has not arrived yet
     */
    CompletableFuture<ScanPage> nextPage();

    /** Ends the scan early and frees its buffers. Does nothing after the last page or a failure. */
    @Override
    void close();
}

package io.ringkv.client;

import static com.google.common.base.Preconditions.checkState;

import io.ringkv.client.wiring.CallbackThreads;
import io.ringkv.common.error.ErrorCode;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * A blocking iterator over a {@link ScanCursor}. Not thread-safe. {@link #hasNext} throws a
 * {@link io.ringkv.common.error.RingKvException} if a page cannot be read. One for-each loop may iterate over it.
 */
@SuppressWarnings("IterableAndIterator") // A second call of iterator() fails, so no two loops share a position.
public final class Scan implements Iterator<KeyValue>, Iterable<KeyValue>, AutoCloseable {

    private final ScanCursor cursor;
    private Iterator<KeyValue> page = List.<KeyValue>of().iterator();
    private Map<Bytes, KeyExpiry> expiries = Map.of();
    private @Nullable KeyExpiry expiry;
    private boolean more = true;
    private boolean iterated;

    Scan(ScanCursor cursor) {
        this.cursor = cursor;
    }

    @Override
    public boolean hasNext() {
        while (!page.hasNext() && more) {
            CallbackThreads.checkMayBlock();
            ScanPage next = BlockingRingKvClient.await(cursor.nextPage(), ErrorCode.UNAVAILABLE);
            page = next.entries().iterator();
            more = next.more();
            expiries = next.expiries();
        }
        return page.hasNext();
    }

    @Override
    public KeyValue next() {
        if (!hasNext()) {
            throw new NoSuchElementException("the scan has ended");
        }
        KeyValue entry = page.next();
        expiry = expiries.isEmpty() ? null : expiries.get(entry.key());
        return entry;
    }

    /**
     * The {@linkplain ScanPage#expiries expiry} of the key that {@link #next} has returned last; empty if it has none.
     */
    public Optional<KeyExpiry> expiry() {
        return Optional.ofNullable(expiry);
    }

    /**
     * Returns this scan, which continues from its current position.
     *
     * @throws IllegalStateException on the second call
     */
    @Override
    public Iterator<KeyValue> iterator() {
        checkState(!iterated, "A scan can be iterated only once. Start a new scan.");
        iterated = true;
        return this;
    }

    /** Returns the rest of the scan as a sequential stream. Closing the stream closes the scan. */
    public Stream<KeyValue> stream() {
        int characteristics = Spliterator.ORDERED | Spliterator.DISTINCT | Spliterator.NONNULL;
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(this, characteristics), false)
                .onClose(this::close);
    }

    /** Ends the scan early. Not needed after the last entry. */
    @Override
    public void close() {
        cursor.close();
    }
}

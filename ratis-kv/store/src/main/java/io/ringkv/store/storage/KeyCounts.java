package io.ringkv.store.storage;

import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Remembers how many records some key ranges of a replica have, so that a count reads only the records near its bounds.
 * Counts learn these segments as they read them, and applying keeps them up to date. Nothing of it is stored or
 * replicated. Thread-safe.
 *
 * <p>Invariant: each segment has the number of its records in the newest state. A reader adds one only if the state
 * from which it began is still the newest.
 */
public final class KeyCounts {
    /** What a key costs beside its record, so that one limit bounds both many small records and a few large ones. */
    private static final int BYTES_PER_KEY = 512;

    /** One call reads no more, because applying may have to wait for it. */
    private static final long READ_BYTES_MAX = 8 << 20;

    /** Reading a segment takes well under a millisecond. */
    private static final long SEGMENT_BYTES_MIN = 512 << 10;

    /** Enough for a million small keys. Beyond it, the segments start again at twice their size. */
    private static final long HEAP_BYTES_MAX = 256 << 10;

    private static final int HEAP_BYTES_PER_SEGMENT = 128;

    private final NavigableMap<byte[], Segment> segments = new TreeMap<>(Arrays::compareUnsigned);
    private Object newest = new Object();
    private long heapBytes;
    private volatile long segmentBytes = SEGMENT_BYTES_MIN;

    /** @param keysMax a segment that grows beyond this is forgotten, so that the next count divides it */
    private record Segment(byte[] from, byte[] end, long keys, long keysMax) {
        long heapBytes() {
            return (long) HEAP_BYTES_PER_SEGMENT + from.length + end.length;
        }
    }

    /** The number of records before {@code next}, which is null if the count is complete. */
    public record Counted(long keys, byte @Nullable [] next) {}

    /** Moves to the next state, before any reader can see it. */
    public synchronized void advance(Object state, List<byte[]> created, List<byte[]> deleted) {
        newest = state;
        if (!segments.isEmpty()) {
            created.forEach(key -> adjust(key, 1));
            deleted.forEach(key -> adjust(key, -1));
        }
    }

    /** Moves to a state that does not follow from the previous one. */
    public synchronized void reset(Object state) {
        newest = state;
        segments.clear();
        heapBytes = 0;
    }

    private void adjust(byte[] key, int change) {
        Segment old = firstEndingAbove(key);
        if (old == null || isBelow(key, old.from)) {
            return;
        }
        long keys = old.keys + change;
        if (keys > 0 && keys <= old.keysMax) {
            segments.put(old.from, new Segment(old.from, old.end, keys, old.keysMax));
        } else {
            segments.remove(old.from);
            heapBytes -= old.heapBytes();
        }
    }

    /**
     * Counts the first records of a range. The result is valid only if the state is still the newest afterwards.
     *
     * @param state compared by identity
     * @param cursors reads that state from one key up to another
     */
    public Counted count(Object state, byte[] from, byte[] end, BiFunction<byte[], byte[], StoreCursor> cursors) {
        long keys = 0;
        long bytesRead = 0;
        byte[] at = from;
        while (isBelow(at, end) && bytesRead < READ_BYTES_MAX) {
            Segment known = firstEndingAbove(at);
            if (known != null && Arrays.equals(known.from, at) && !isBelow(end, known.end)) {
                keys += known.keys;
                at = known.end;
                continue;
            }
            byte[] boundary = known == null ? end : isBelow(at, known.from) ? known.from : known.end;
            byte[] stop = isBelow(boundary, end) ? boundary : end;
            long found = 0;
            long bytes = 0;
            boolean isFull = false;
            for (StoreCursor cursor = cursors.apply(at, stop); !isFull && cursor.next(); ) {
                isFull = bytes >= segmentBytes;
                if (isFull) {
                    stop = cursor.key();
                } else {
                    found++;
                    bytes += BYTES_PER_KEY + cursor.record().length;
                }
            }
            // A short piece at a bound is cheap to read, and the next count may have other bounds.
            if (isFull || (isBelow(from, at) && isBelow(stop, end))) {
                learn(state, new Segment(at, stop, found, 2 * found));
            }
            keys += found;
            bytesRead += bytes;
            at = stop;
        }
        return new Counted(keys, isBelow(at, end) ? at : null);
    }

    @SuppressWarnings("ReferenceEquality")
    private synchronized void learn(Object state, Segment segment) {
        Segment other = firstEndingAbove(segment.from);
        if (state != newest || (other != null && isBelow(other.from, segment.end))) {
            return;
        }
        segments.put(segment.from, segment);
        heapBytes += segment.heapBytes();
        if (heapBytes > HEAP_BYTES_MAX) {
            reset(state);
            long doubled = 2 * segmentBytes;
            segmentBytes = Math.min(READ_BYTES_MAX / 2, doubled);
        }
    }

    private synchronized @Nullable Segment firstEndingAbove(byte[] key) {
        Map.Entry<byte[], Segment> found = segments.floorEntry(key);
        if (found == null || !isBelow(key, found.getValue().end)) {
            found = segments.higherEntry(key);
        }
        return found == null ? null : found.getValue();
    }

    private static boolean isBelow(byte[] key, byte[] other) {
        return Arrays.compareUnsigned(key, other) < 0;
    }
}

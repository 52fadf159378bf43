package io.ringkv.store.read;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.Span;
import io.ringkv.store.storage.table.KeyRange;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of one scan page, with limits already validated and defaulted.
 *
 * @param start first key, inclusive; empty to start at the beginning
 * @param end end key, exclusive; null to scan to the end
 * @param limit maximum number of entries, 1 or more
 * @param byteLimit the page ends after about this many bytes of keys and values; at least one entry is returned
 * @param keysOnly whether to omit the values
 * @param reverse whether the page begins with the highest key
 */
public record ScanRange(
        byte[] start, byte @Nullable [] end, int limit, int byteLimit, boolean keysOnly, boolean reverse) {
    /** A page in ascending order. */
    public ScanRange(byte[] start, byte @Nullable [] end, int limit, int byteLimit, boolean keysOnly) {
        this(start, end, limit, byteLimit, keysOnly, false);
    }

    public Span span() {
        return new Span(ByteString.copyFrom(start), end == null ? ByteString.EMPTY : ByteString.copyFrom(end));
    }

    /** The position of a page that begins with this key: its start, or in reverse its end. */
    public byte[] positionOf(byte[] key) {
        return reverse ? KeyRange.after(key) : key;
    }
}

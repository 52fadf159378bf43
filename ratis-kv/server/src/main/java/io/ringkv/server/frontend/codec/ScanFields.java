package io.ringkv.server.frontend.codec;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.Span;
import io.ringkv.store.read.ScanRange;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a SCAN, with prefix, start and end combined into one range.
 *
 * @param start first key, inclusive; empty = from the beginning
 * @param end end, exclusive; null = to the end
 * @param limit most entries of the page
 * @param byteLimit the page ends after about so many bytes
 * @param keysOnly leave the values out
 * @param reverse from the highest key down
 * @param empty whether start and end leave nothing between them
 */
public record ScanFields(
        byte[] start,
        byte @Nullable [] end,
        int limit,
        int byteLimit,
        boolean keysOnly,
        boolean reverse,
        boolean empty) {
    static final ScanFields NONE = new ScanFields(new byte[0], null, 1, 1, true, false, true);

    /** For the engine. */
    public ScanRange range() {
        return new ScanRange(start, end, limit, byteLimit, keysOnly, reverse);
    }

    /** @throws RingKvException {@code INVALID_ARGUMENT}, {@code SCAN_LIMIT_INVALID} or {@code KEY_TOO_LARGE} */
    static ScanFields read(FieldReader in, byte[] frame) {
        ByteString start = ByteString.EMPTY;
        ByteString end = ByteString.EMPTY;
        ByteString prefix = ByteString.EMPTY;
        long limit = 0;
        long byteLimit = 0;
        boolean keysOnly = false;
        boolean reverse = false;
        int seen = 0;
        while (in.next()) {
            int field = in.field();
            if (field > 8) {
                throw in.unknown();
            }
            seen = in.once(seen, 1 << field);
            switch (field) {
                case 1 -> start = bound(in, frame);
                case 2 -> end = bound(in, frame);
                case 3 -> prefix = bound(in, frame);
                case 4 -> limit = in.varint();
                case 5 -> keysOnly = in.varint() != 0;
                case 7 -> reverse = in.varint() != 0;
                case 8 -> in.varint(); // only a parsed ScanAtOp can be a background read
                default -> byteLimit = in.varint();
            }
        }
        int entries =
                limit == 0 ? Limits.MAX_SCAN_PAGE_ENTRIES : (int) Math.min(limit & Long.MAX_VALUE, Integer.MAX_VALUE);
        LimitChecks.checkScanPageEntries(entries);
        int bytes = byteLimit == 0 ? Limits.MAX_PAGE_BYTES : checkedBytes(byteLimit);
        Span span = new Span(start, end).intersection(Span.ofPrefix(prefix));
        return new ScanFields(
                span.start().toByteArray(),
                span.end().isEmpty() ? null : span.end().toByteArray(),
                entries,
                bytes,
                keysOnly,
                reverse,
                span.isEmpty());
    }

    private static ByteString bound(FieldReader in, byte[] frame) {
        int length = in.slice();
        // One byte more than a key may have: the continuation after the longest key is that key and a zero byte.
        if (length > Limits.MAX_KEY_BYTES + 1) {
            LimitChecks.checkKeyLength(length);
        }
        return ByteString.copyFrom(frame, in.sliceOffset(), length);
    }

    private static int checkedBytes(long byteLimit) {
        if (byteLimit < 1 || byteLimit > Limits.MAX_PAGE_BYTES) {
            throw new RingKvException(
                    ErrorCode.SCAN_LIMIT_INVALID,
                    "The page's byte limit is " + Long.toUnsignedString(byteLimit) + "; it must be from 1 to "
                            + Limits.MAX_PAGE_BYTES);
        }
        return (int) byteLimit;
    }
}

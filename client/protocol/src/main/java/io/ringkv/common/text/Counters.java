package io.ringkv.common.text;

import org.jspecify.annotations.Nullable;

/** The rules of counters, for shards and transactions alike. A counter is a signed 64-bit number as decimal text. */
public final class Counters {
    private static final int CHARS_MAX = 20;

    private Counters() {}

    /** The number that the text is, or null: an optional minus sign and at least one digit, within 64 bits. */
    public static @Nullable Long parse(byte[] bytes, int offset, int length) {
        int digits = length > 0 && bytes[offset] == '-' ? offset + 1 : offset;
        int end = offset + length;
        if (digits == end || length > CHARS_MAX) {
            return null;
        }
        // Counted downwards, because the smallest number has no positive counterpart.
        long value = 0;
        for (int i = digits; i < end; i++) {
            int digit = bytes[i] - '0';
            if (digit < 0 || digit > 9 || value < (Long.MIN_VALUE + digit) / 10) {
                return null;
            }
            value = value * 10 - digit;
        }
        if (digits > offset) {
            return value;
        }
        return value == Long.MIN_VALUE ? null : Long.valueOf(-value);
    }

    /** Whether the sum leaves the range of 64 bits. */
    public static boolean overflows(long counter, long delta) {
        long sum = counter + delta;
        return ((counter ^ sum) & (delta ^ sum)) < 0;
    }
}

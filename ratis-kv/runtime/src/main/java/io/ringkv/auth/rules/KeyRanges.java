package io.ringkv.auth.rules;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** The keys that begin with one of several prefixes, as sorted ranges that neither overlap nor touch. Immutable. */
final class KeyRanges {
    private final byte[][] starts;
    /** Exclusive; empty = unbounded. */
    private final byte[][] ends;

    KeyRanges(Stream<ByteString> prefixes) {
        List<byte[]> from = new ArrayList<>();
        List<byte[]> to = new ArrayList<>();
        for (byte[] prefix : prefixes.map(ByteString::toByteArray)
                .sorted(Arrays::compareUnsigned)
                .toList()) {
            int last = to.size() - 1;
            byte[] end = after(prefix);
            if (last < 0 || !reaches(to.get(last), prefix)) {
                from.add(prefix);
                to.add(end);
            } else if (end.length == 0 || !reaches(to.get(last), end)) {
                to.set(last, end);
            }
        }
        this.starts = from.toArray(byte[][]::new);
        this.ends = to.toArray(byte[][]::new);
    }

    private static boolean reaches(byte[] end, byte[] key) {
        return end.length == 0 || Arrays.compareUnsigned(end, key) >= 0;
    }

    /** The first key above all with this prefix; empty if there is none. */
    static byte[] after(byte[] prefix) {
        int length = prefix.length;
        while (length > 0 && prefix[length - 1] == (byte) 0xff) {
            length--;
        }
        byte[] end = Arrays.copyOf(prefix, length);
        if (length > 0) {
            end[length - 1]++;
        }
        return end;
    }

    boolean contains(byte[] bytes, int offset, int length) {
        int range = floor(bytes, offset, length);
        if (range < 0) {
            return false;
        }
        byte[] end = ends[range];
        return end.length == 0 || Arrays.compareUnsigned(bytes, offset, offset + length, end, 0, end.length) < 0;
    }

    /** Whether every key from {@code start} up to {@code end} is inside; an empty end is unbounded. */
    boolean covers(byte[] start, byte[] end) {
        int range = floor(start, 0, start.length);
        return range >= 0 && (end.length == 0 ? ends[range].length == 0 : reaches(ends[range], end));
    }

    /** The last range that starts at or before the key; -1 if there is none. */
    private int floor(byte[] bytes, int offset, int length) {
        int low = 0;
        int high = starts.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(starts[middle], 0, starts[middle].length, bytes, offset, offset + length) <= 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high;
    }
}

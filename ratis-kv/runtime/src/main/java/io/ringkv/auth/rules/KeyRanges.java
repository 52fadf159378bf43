package io.ringkv.auth.rules;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.PrefixGrant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The keys of several grants, as sorted ranges that neither overlap nor touch. Immutable. */
public final class KeyRanges {
    private final byte[][] starts;
    /** Exclusive; empty = unbounded. */
    private final byte[][] ends;

    KeyRanges(Stream<PrefixGrant> grants) {
        List<byte[]> from = new ArrayList<>();
        List<byte[]> to = new ArrayList<>();
        for (PrefixGrant grant : grants.sorted(Comparator.comparing(PrefixGrant::getPrefix, KeyspaceMessages.KEY_ORDER))
                .toList()) {
            int last = to.size() - 1;
            byte[] prefix = grant.getPrefix().toByteArray();
            byte[] end = grant.hasRangeEnd()
                    ? Objects.requireNonNullElse(
                            KeyspaceMessages.endOf(KeyspaceMessages.span(grant.getPrefix(), grant.getRangeEnd())),
                            new byte[0])
                    : after(prefix);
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
    public static byte[] after(byte[] prefix) {
        return Span.ofPrefix(ByteString.copyFrom(prefix)).end().toByteArray();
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

package io.ringkv.server.storage.table;

import com.google.protobuf.TextFormat;
import io.ringkv.server.shard.InternalKey;
import java.util.Arrays;
import java.util.HexFormat;

/** The internal keys from one up to, and without, another. Keys sort as unsigned bytes. */
public record KeyRange(byte[] from, byte[] end) {
    /** No kind of internal key starts with the byte 255. */
    public static final KeyRange ALL = new KeyRange(new byte[0], new byte[] {(byte) 0xff});

    /** The lowest key above this one. */
    public static byte[] after(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /** Names the range for an operator, in printable ASCII. Users' keys are quoted; other records are given in hexadecimal. */
    public String describe() {
        boolean isAbove = from.length > 0 && from[from.length - 1] == 0;
        boolean isUpTo = end.length > 0 && end[end.length - 1] == 0;
        return (isAbove ? "above " : "from ")
                + describe(Arrays.copyOf(from, from.length - (isAbove ? 1 : 0)))
                + (isUpTo ? " up to " : " below ")
                + describe(Arrays.copyOf(end, end.length - (isUpTo ? 1 : 0)));
    }

    private static String describe(byte[] key) {
        if (key.length < InternalKey.DATA_PREFIX_BYTES || key[0] != InternalKey.DATA) {
            return key.length == 0
                    ? "the start"
                    : "internal key " + HexFormat.of().formatHex(key);
        }
        return '"' + TextFormat.escapeBytes(InternalKey.userKey(key)) + '"';
    }

    static boolean isBelow(byte[] key, byte[] other) {
        return Arrays.compareUnsigned(key, other) < 0;
    }

    public boolean isEmpty() {
        return !isBelow(from, end);
    }

    boolean contains(byte[] key) {
        return !isBelow(key, from) && isBelow(key, end);
    }

    boolean covers(KeyRange other) {
        return !isBelow(other.from, from) && !isBelow(end, other.end);
    }

    /** The keys that are in both ranges. */
    KeyRange intersection(KeyRange other) {
        return new KeyRange(isBelow(from, other.from) ? other.from : from, isBelow(end, other.end) ? end : other.end);
    }
}

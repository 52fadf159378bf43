package io.ringkv.store.storage.table;

import com.google.protobuf.TextFormat;
import io.ringkv.shard.InternalKey;
import java.util.Arrays;
import java.util.HexFormat;

/** The internal keys from one up to, and without, another. Keys sort as unsigned bytes. */
public record KeyRange(byte[] from, byte[] end) {
    /** No kind of internal key starts with the byte 255. */
    public static final KeyRange ALL = new KeyRange(new byte[0], new byte[] {(byte) 0xff});

    /** The records of users' keys, in a shard or inside a keyspace. */
    public static final KeyRange USER_KEYS = new KeyRange(InternalKey.data(new byte[0]), InternalKey.dataEnd());

    /** The range of one key. */
    public static KeyRange of(byte[] key) {
        return new KeyRange(key, after(key));
    }

    /** All internal keys of one kind. */
    public static KeyRange ofKind(int kind) {
        return new KeyRange(new byte[] {(byte) kind}, new byte[] {(byte) (kind + 1)});
    }

    /** The lowest key above this one. */
    public static byte[] after(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /**
     * Names the range for an operator, in printable ASCII. Users' keys are quoted; other records are given in
     * hexadecimal.
     */
    public String describe() {
        if (Arrays.equals(end, after(from))) {
            return describe(from);
        }
        boolean isAbove = from.length > InternalKey.DATA_PREFIX_BYTES && from[from.length - 1] == 0;
        boolean isUpTo = end.length > 0 && end[end.length - 1] == 0;
        return (isAbove ? "above " : "from ")
                + describe(Arrays.copyOf(from, from.length - (isAbove ? 1 : 0)))
                + (isUpTo ? " up to " : " below ")
                + describe(Arrays.copyOf(end, end.length - (isUpTo ? 1 : 0)));
    }

    private static String describe(byte[] key) {
        if (!isBelow(USER_KEYS.from, key)) {
            return "the start";
        } else if (!USER_KEYS.contains(key)) {
            return Arrays.equals(key, USER_KEYS.end)
                    ? "the end"
                    : "internal key " + HexFormat.of().formatHex(key);
        }
        return '"' + TextFormat.escapeBytes(InternalKey.userKey(key)) + '"';
    }

    public static boolean isBelow(byte[] key, byte[] other) {
        return Arrays.compareUnsigned(key, other) < 0;
    }

    public boolean isEmpty() {
        return !isBelow(from, end);
    }

    public boolean contains(byte[] key) {
        return !isBelow(key, from) && isBelow(key, end);
    }

    boolean covers(KeyRange other) {
        return !isBelow(other.from, from) && !isBelow(end, other.end);
    }

    /** The part that a cursor in this direction passes before one of its keys. */
    KeyRange before(byte[] key, boolean reverse) {
        return reverse ? new KeyRange(after(key), end) : new KeyRange(from, key);
    }

    /** The keys that are in both ranges. */
    public KeyRange intersection(KeyRange other) {
        return new KeyRange(isBelow(from, other.from) ? other.from : from, isBelow(end, other.end) ? end : other.end);
    }
}

package io.ringkv.common.wire;

import java.util.HexFormat;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/** The id of a bulk deletion as text. It begins like the much longer id of a snapshot. */
public final class DeletionIds {
    private static final String PREFIX = "rkv1_";
    private static final Pattern ID = Pattern.compile(PREFIX + "(?!0{16})[0-9a-f]{16}");

    private DeletionIds() {}

    public static String format(long id) {
        return PREFIX + HexFormat.of().toHexDigits(id);
    }

    /** Empty if the text is no such id. */
    public static OptionalLong parse(String text) {
        return ID.matcher(text).matches()
                ? OptionalLong.of(HexFormat.fromHexDigitsToLong(text.substring(PREFIX.length())))
                : OptionalLong.empty();
    }
}

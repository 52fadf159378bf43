package io.ringkv.cli.transfer.format;

import org.jspecify.annotations.Nullable;

/** Writes tab, line feed, carriage return and backslash as {@code \t \n \r \\}, and reads them. Stateless. */
final class TsvEscapes {
    /** The characters that are escaped, and, at the same places, what follows the backslash. */
    private static final String ESCAPED = "\t\n\r\\";

    private static final String ESCAPES = "tnr\\";

    private TsvEscapes() {}

    static String encode(String text) {
        return text.replace("\\", "\\\\")
                .replace("\t", "\\t")
                .replace("\n", "\\n")
                .replace("\r", "\\r");
    }

    /** Returns null if a backslash begins no escape. */
    static @Nullable String decode(String text) {
        int backslash = text.indexOf('\\');
        if (backslash < 0) {
            return text;
        }
        StringBuilder decoded = new StringBuilder(text.length());
        int from = 0;
        while (backslash >= 0) {
            int kind = backslash + 1 < text.length() ? ESCAPES.indexOf(text.charAt(backslash + 1)) : -1;
            if (kind < 0) {
                return null;
            }
            decoded.append(text, from, backslash).append(ESCAPED.charAt(kind));
            from = backslash + 2;
            backslash = text.indexOf('\\', from);
        }
        return decoded.append(text, from, text.length()).toString();
    }
}

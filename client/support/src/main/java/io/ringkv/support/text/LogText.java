package io.ringkv.support.text;

import java.util.HexFormat;

/** Makes text that others have chosen safe for a quoted field of a log line. Pure. */
public final class LogText {
    private static final int CHARS_MAX = 1_000;

    private LogText() {}

    /** Escapes quotes, backslashes and what a terminal would not show, as JSON does. A long text is cut off. */
    public static String escape(String text) {
        StringBuilder out = new StringBuilder();
        for (int at = 0; at < text.length(); at++) {
            char c = text.charAt(at);
            if (out.length() >= CHARS_MAX && !Character.isLowSurrogate(c)) {
                return out.append("...").toString();
            }
            if (isInvisible(c)) {
                out.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                out.append(c == '"' || c == '\\' ? "\\" : "").append(c);
            }
        }
        return out.toString();
    }

    private static boolean isInvisible(char c) {
        int type = Character.getType(c);
        return type == Character.CONTROL
                || type == Character.FORMAT
                || type == Character.LINE_SEPARATOR
                || type == Character.PARAGRAPH_SEPARATOR;
    }
}

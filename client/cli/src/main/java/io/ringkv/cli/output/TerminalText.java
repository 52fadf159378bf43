package io.ringkv.cli.output;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces the characters that a terminal would obey instead of showing: control characters other than line feed and
 * tab, and those that reverse the direction of text. Valid JSON stays valid and keeps its meaning, because the
 * characters that it may hold unescaped get JSON's own escape. Stateless.
 */
public final class TerminalText {
    private static final Pattern COLOR = Pattern.compile("\u001b\\[[0-9;]*m");

    private TerminalText() {}

    /** Escapes text. */
    public static String escape(CharSequence text) {
        StringBuilder out = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '\n' || c == '\t' || !(Character.isISOControl(c) || changesDirection(c))) {
                out.append(c);
            } else if (c == '\r') {
                out.append("\\r");
            } else if (c < ' ') {
                out.append("\\x").append(HexFormat.of().toHexDigits((byte) c));
            } else {
                out.append("\\u").append(HexFormat.of().toHexDigits(c));
            }
        }
        return out.toString();
    }

    /** Escapes UTF-8. A byte that is not part of a valid sequence is shown in hexadecimal. */
    public static String escape(ByteBuffer bytes) {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        CharBuffer decoded = CharBuffer.allocate(bytes.remaining());
        StringBuilder out = new StringBuilder();
        while (bytes.hasRemaining()) {
            boolean malformed = decoder.decode(bytes, decoded, true).isError();
            out.append(escape(decoded.flip()));
            decoded.clear();
            if (malformed) {
                out.append("\\x").append(HexFormat.of().toHexDigits(bytes.get()));
            }
        }
        return out.toString();
    }

    /** Escapes a line that a command has coloured. Keys and values in it must have passed {@link ByteText#visible}. */
    public static String escapeExceptColors(String text) {
        StringBuilder out = new StringBuilder();
        int end = 0;
        for (Matcher color = COLOR.matcher(text); color.find(); end = color.end()) {
            out.append(escape(text.substring(end, color.start()))).append(color.group());
        }
        return out.append(escape(text.substring(end))).toString();
    }

    private static boolean changesDirection(char c) {
        return (c >= 0x202a && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
    }
}

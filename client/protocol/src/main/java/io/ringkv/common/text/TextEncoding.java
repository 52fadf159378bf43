package io.ringkv.common.text;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** Tells UTF-8 from the UTF-16 that Windows' editors and PowerShell's redirections write. */
public final class TextEncoding {
    private TextEncoding() {}

    /** By the byte order mark, or by the zero byte of a first character in ASCII, as YAML 1.2 specifies. */
    public static Charset of(byte[] bytes) {
        if (bytes.length < 2) {
            return StandardCharsets.UTF_8;
        }
        if (bytes[0] == 0 || (bytes[0] == (byte) 0xfe && bytes[1] == (byte) 0xff)) {
            return StandardCharsets.UTF_16BE;
        }
        return bytes[1] == 0 || (bytes[0] == (byte) 0xff && bytes[1] == (byte) 0xfe)
                ? StandardCharsets.UTF_16LE
                : StandardCharsets.UTF_8;
    }

    /** The text of a file, without byte order marks. Malformed bytes become U+FFFD. */
    public static String decode(byte[] bytes) {
        return new String(bytes, of(bytes)).replace("\uFEFF", "");
    }
}

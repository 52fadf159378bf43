package io.ringkv.common.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_32;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;

/**
 * Turns the bytes of users' files into text. Windows' editors and PowerShell's redirections write UTF-16, and begin a
 * file with a byte order mark.
 */
public final class TextEncoding {
    public static final char BYTE_ORDER_MARK = '\uFEFF';

    private static final int SIGNATURE_BYTES = 4;

    private TextEncoding() {}

    /** By the byte order mark, or by the zero byte of a first character in ASCII, as YAML 1.2 specifies. */
    public static Charset of(byte[] bytes) {
        Charset charset = ofData(bytes);
        if (!charset.equals(UTF_8) || bytes.length < 2) {
            return charset;
        }
        return bytes[0] == 0 ? UTF_16BE : bytes[1] == 0 ? UTF_16LE : UTF_8;
    }

    /** Like {@link #of} for data that may hold zero bytes: without a mark, UTF-16 needs two characters in ASCII. */
    public static Charset ofData(byte[] bytes) {
        String signature = new String(bytes, 0, Math.min(bytes.length, SIGNATURE_BYTES), ISO_8859_1);
        if (signature.matches("\\xff\\xfe\\x00\\x00|\\x00\\x00\\xfe\\xff")) {
            return UTF_32;
        }
        if (signature.matches("(?s)\\xff\\xfe.*|([\\s -~]\\x00){2}")) {
            return UTF_16LE;
        }
        return signature.matches("(?s)\\xfe\\xff.*|(\\x00[\\s -~]){2}") ? UTF_16BE : UTF_8;
    }

    /** The text of a file, without byte order marks. Malformed bytes become U+FFFD. */
    public static String decode(byte[] bytes) {
        return new String(bytes, of(bytes)).replace(String.valueOf(BYTE_ORDER_MARK), "");
    }

    /** Removes the marks at the start of a text, or of a line of concatenated files. */
    public static String withoutLeadingMarks(String text) {
        int start = 0;
        while (start < text.length() && text.charAt(start) == BYTE_ORDER_MARK) {
            start++;
        }
        return text.substring(start);
    }

    /**
     * Reads a stream from behind its leading marks. Waits for the first character, and closes the stream if it fails.
     */
    public static Reader reader(InputStream in, CharsetDecoder decoder) throws IOException {
        return afterLeadingMarks(new InputStreamReader(in, decoder));
    }

    /** Like {@link #reader} for UTF-8. Malformed bytes become U+FFFD. */
    public static Reader utf8Reader(InputStream in) throws IOException {
        return afterLeadingMarks(new InputStreamReader(in, UTF_8));
    }

    private static Reader afterLeadingMarks(Reader text) throws IOException {
        PushbackReader reader = new PushbackReader(text);
        try {
            int first = reader.read();
            while (first == BYTE_ORDER_MARK) {
                first = reader.read();
            }
            if (first >= 0) {
                reader.unread(first);
            }
            return reader;
        } catch (IOException e) {
            reader.close();
            throw e;
        }
    }
}

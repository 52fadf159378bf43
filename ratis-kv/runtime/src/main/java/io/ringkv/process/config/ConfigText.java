package io.ringkv.process.config;

import io.ringkv.common.text.TextEncoding;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;

/**
 * The text of a configuration file, however an editor saved it.
 *
 * @param content lines that end in a line feed, without a byte order mark. Bytes that cannot be decoded are replaced
 *     with {@link #UNDECODABLE}, which does no harm in a comment
 * @param charset the encoding of the file
 */
record ConfigText(String content, Charset charset) {
    static final String UNDECODABLE = "\ufffd";

    /** More than any configuration; keeps a wrong file, such as an export, from filling the memory. */
    private static final int MAX_BYTES = 1 << 20;

    /** Text that is copied from a web page has no-break spaces, which YAML takes for part of a key. */
    private static final Pattern INDENT_AND_KEY = Pattern.compile("^[ \\u00a0]*+([\\w.-]++:[ \\t\\u00a0]++)?");

    static ConfigText read(Path file) throws IOException {
        byte[] bytes = readAll(Files.newInputStream(file));
        if (startsWith(bytes, 0x1f, 0x8b)) {
            bytes = readAll(new GZIPInputStream(new ByteArrayInputStream(bytes)));
        }
        Charset charset = TextEncoding.of(bytes);
        String content = TextEncoding.withoutLeadingMarks(new String(bytes, charset))
                .lines()
                .map(line -> withPlainSpaces(line.stripTrailing()) + "\n")
                .collect(Collectors.joining());
        return new ConfigText(content, charset);
    }

    private static byte[] readAll(InputStream stream) throws IOException {
        try (stream) {
            byte[] bytes = stream.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IOException("it is larger than " + MAX_BYTES + " bytes");
            }
            return bytes;
        }
    }

    private static boolean startsWith(byte[] bytes, int first, int second) {
        return bytes.length > 1 && bytes[0] == (byte) first && bytes[1] == (byte) second;
    }

    private static String withPlainSpaces(String line) {
        return INDENT_AND_KEY.matcher(line).replaceFirst(start -> start.group().replaceAll("[\\t\\u00a0]", " "));
    }

    /** The number of the first line with this code point. */
    long lineOf(int codePoint) {
        return 1
                + content.codePoints()
                        .takeWhile(c -> c != codePoint)
                        .filter(c -> c == '\n')
                        .count();
    }
}

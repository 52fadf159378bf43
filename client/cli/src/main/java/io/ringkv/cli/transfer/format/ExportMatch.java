package io.ringkv.cli.transfer.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * How closely an input matches a TSV export. An export can hold any bytes, so it may look like a header, quoted cells,
 * UTF-16 or gzip. Invariant: every TSV export is {@link #EXACT}, and nothing is guessed about such an input.
 */
enum ExportMatch {
    NONE,
    /** Each line is one that export writes, but the keys are not in order or the last line has no end. */
    LINES,
    /** Export can have written these bytes. */
    EXACT;

    static final String UTF_8_BYTE_ORDER_MARK = "\u00ef\u00bb\u00bf";

    /** Reads until a line does not match. */
    static ExportMatch of(ImportInput input) throws IOException {
        ExportMatch match = EXACT;
        String previousKey = "";
        boolean first = true;
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        byte[] buffer = new byte[1 << 16];
        try (InputStream in = input.open(true)) {
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                int from = 0;
                for (int i = 0; i < count; i++) {
                    if (buffer[i] == '\r') {
                        return NONE;
                    }
                    if (buffer[i] != '\n') {
                        continue;
                    }
                    line.write(buffer, from, i - from);
                    // Export begins with an empty line if its first key begins like a byte order mark.
                    String key = first && line.size() == 0 ? "" : keyOf(line.toString(ISO_8859_1), first);
                    if (key.isEmpty() && (!first || line.size() > 0)) {
                        return NONE;
                    }
                    if ((match == LINES && key.startsWith(UTF_8_BYTE_ORDER_MARK))
                            || (previousKey.startsWith(UTF_8_BYTE_ORDER_MARK) && key.compareTo(previousKey) < 0)) {
                        return NONE; // a mark among unordered keys begins a concatenated text file
                    }
                    // debug dump repeats a key that has several values.
                    match = key.compareTo(previousKey) < 0 ? LINES : match;
                    previousKey = key;
                    first = false;
                    from = i + 1;
                    line.reset();
                }
                line.write(buffer, from, count - from);
                if (line.size() >= ImportInput.PREVIEW_BYTES) {
                    return NONE;
                }
            }
        } catch (ImportInput.EndOfPreview e) {
            return first ? NONE : match;
        }
        if (line.size() == 0) {
            return match;
        }
        return keyOf(line.toString(ISO_8859_1), first).isEmpty() ? NONE : LINES;
    }

    /** Returns the key, one character per byte; empty if export does not write such a line. */
    private static String keyOf(String line, boolean first) {
        int tab = line.indexOf('\t');
        if (tab < 0
                || line.indexOf('\t', tab + 1) >= 0
                || (first && line.startsWith(UTF_8_BYTE_ORDER_MARK))
                || TsvEscapes.decode(line) == null) {
            return "";
        }
        String key = TsvEscapes.decode(line.substring(0, tab));
        return key == null ? "" : key;
    }
}

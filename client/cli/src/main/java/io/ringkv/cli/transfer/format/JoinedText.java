package io.ringkv.cli.transfer.format;

import io.ringkv.common.text.TextEncoding;
import java.io.IOException;
import java.io.Reader;

/**
 * Removes the byte order marks between files that were concatenated. A mark inside a JSON string or a quoted cell is
 * data, and is kept. Used by one thread.
 */
abstract class JoinedText extends Reader {
    private final Reader in;

    private JoinedText(Reader in) {
        this.in = in;
    }

    static Reader ofJson(Reader in) {
        return new JoinedText(in) {
            private boolean inString;
            private boolean escaped;

            @Override
            boolean keeps(char c) {
                // No string spans lines, so a quote in a comment has no lasting effect.
                inString = c != '\n' && c != '\r' && inString != (c == '"' && !escaped);
                escaped = inString && !escaped && c == '\\';
                return inString || c != TextEncoding.BYTE_ORDER_MARK;
            }
        };
    }

    static Reader ofTable(Reader in, char separator, boolean quotes) {
        return new JoinedText(in) {
            private boolean atRowStart = true;
            private boolean quoteOpens = true;
            private boolean inQuotes;

            @Override
            boolean keeps(char c) {
                if (atRowStart && c == TextEncoding.BYTE_ORDER_MARK) {
                    return false;
                }
                if (inQuotes) {
                    inQuotes = c != '"'; // a doubled quote closes the cell and opens it again
                } else {
                    inQuotes = quotes && quoteOpens && c == '"';
                    atRowStart = c == '\n' || c == '\r';
                    quoteOpens = inQuotes || atRowStart || c == separator || (quoteOpens && c == ' ');
                }
                return true;
            }
        };
    }

    /** Called once for each character, in order. */
    abstract boolean keeps(char c);

    @Override
    public int read(char[] buffer, int offset, int length) throws IOException {
        int end = offset;
        while (end == offset) {
            int count = in.read(buffer, offset, length);
            if (count <= 0) {
                return count;
            }
            for (int i = offset; i < offset + count; i++) {
                if (keeps(buffer[i])) {
                    buffer[end++] = buffer[i];
                }
            }
        }
        return end - offset;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}

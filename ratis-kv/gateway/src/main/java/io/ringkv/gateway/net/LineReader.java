package io.ringkv.gateway.net;

import io.netty.buffer.ByteBuf;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Splits the input of a connection into lines of text.
 *
 * <p>A web page can make a browser send an HTTP request or a TLS handshake to any port, with lines of its choice
 * further down. Their first line therefore ends the connection.
 */
public final class LineReader {
    private static final Pattern HTTP_REQUEST = Pattern.compile("[A-Za-z]+ [/*]\\S* HTTP/[0-9.]+");

    private final String portName;
    private final int bytesMax;

    /** So much of the input is known to have no line end. */
    private int searched;

    /** Starts a connection. */
    public LineReader(String portName, int bytesMax) {
        this.portName = portName;
        this.bytesMax = bytesMax;
    }

    /**
     * Consumes a line, and returns it without its LF or CRLF, with one character for each byte.
     *
     * @param ended whether the input ends here, and with it the last line
     * @return null if the line is not complete
     * @throws RingKvException if it is too long or belongs to another protocol
     */
    public @Nullable String next(ByteBuf input, boolean ended) {
        int end = input.indexOf(input.readerIndex() + searched, input.writerIndex(), (byte) '\n');
        int length = end < 0 ? input.readableBytes() : end - input.readerIndex();
        if (length > bytesMax) {
            throw new RingKvException(ErrorCode.FRAME_TOO_LARGE, "The line is longer than " + bytesMax + " bytes");
        }
        if (end < 0 && (!ended || length == 0)) {
            searched = length;
            return null;
        }
        searched = 0;
        String read =
                input.readCharSequence(length, StandardCharsets.ISO_8859_1).toString();
        input.skipBytes(end < 0 ? 0 : 1);
        String line = read.endsWith("\r") ? read.substring(0, length - 1) : read;
        if (HTTP_REQUEST.matcher(line).matches() || line.chars().anyMatch(c -> c < ' ' && c != '\t')) {
            throw RingKvException.builder(ErrorCode.MALFORMED_FRAME)
                    .sentence("The line is an HTTP request or has control characters")
                    .advice("This is the " + portName + " port; check the port number, and whether TLS is on")
                    .build();
        }
        return line;
    }
}

package io.ringkv.gateway.resp;

import io.netty.buffer.ByteBuf;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.LineReader;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the commands of one connection: arrays of bulk strings, or inline commands as people type them. Netty's codec
 * also parses replies, including nested arrays, and does not bound the size of a whole command.
 */
final class RespReader {
    private static final int LINE_BYTES_MAX = 64 << 10;
    private static final int ARGUMENTS_MAX = 200_000;
    private static final int COMMAND_BYTES_MAX = 4 << 20;
    private static final Pattern LENGTH = Pattern.compile("[*$][0-9]{1,18}");

    private final LineReader lines = new LineReader("Redis", LINE_BYTES_MAX);
    private List<Bytes> words = new ArrayList<>();
    private long wordsLeft;
    private long bytesLeft;

    /** The length of the bulk string whose header was read; -1 before a header. */
    private long length = -1;

    /**
     * Consumes input up to the end of a command.
     *
     * @return its words, none for an empty line; null if it is not complete
     * @throws RingKvException if the input is not RESP or exceeds a limit
     */
    @Nullable
    List<Bytes> next(ByteBuf input, boolean ended) {
        if (wordsLeft == 0) {
            String line = lines.next(input, ended);
            if (line == null) {
                return null;
            } else if (!line.startsWith("*")) {
                return split(line);
            }
            wordsLeft = lengthOf('*', line);
            bytesLeft = COMMAND_BYTES_MAX;
            checkWords(wordsLeft);
        }
        while (wordsLeft > 0) {
            if (!readWord(input)) {
                return null;
            }
        }
        List<Bytes> command = words;
        words = new ArrayList<>();
        return command;
    }

    /** What the words of an incomplete command take beside their bytes. */
    long heldBytes() {
        return (long) words.size() * Command.WORD_BYTES;
    }

    private boolean readWord(ByteBuf input) {
        if (length < 0) {
            String line = lines.next(input, false);
            if (line == null) {
                return false;
            }
            length = lengthOf('$', line);
            bytesLeft -= length;
            if (bytesLeft < 0) {
                throw new RingKvException(
                        ErrorCode.FRAME_TOO_LARGE,
                        "The command is longer than " + COMMAND_BYTES_MAX
                                + " bytes, which is the limit; a value may have " + Limits.MAX_VALUE_BYTES);
            }
        }
        if (input.readableBytes() < length + 2) {
            return false;
        }
        byte[] word = new byte[(int) length];
        input.readBytes(word);
        if (input.readByte() != '\r' || input.readByte() != '\n') {
            throw malformed("a bulk string does not end after its " + length + " bytes");
        }
        words.add(Bytes.wrap(word));
        wordsLeft--;
        length = -1;
        return true;
    }

    private static long lengthOf(char type, String line) {
        if (!LENGTH.matcher(line).matches() || line.charAt(0) != type) {
            throw malformed("expected " + type + " and a length, but got " + Failures.quoted(line));
        }
        return Long.parseLong(line.substring(1));
    }

    private static void checkWords(long count) {
        if (count > ARGUMENTS_MAX) {
            throw new RingKvException(
                    ErrorCode.FRAME_TOO_LARGE, "The command has " + count + " words; the limit is " + ARGUMENTS_MAX);
        }
    }

    /** Splits an inline command at blanks. Double quotes allow escapes; single quotes only that of themselves. */
    private static List<Bytes> split(String line) {
        List<Bytes> found = new ArrayList<>();
        ByteArrayOutputStream word = null;
        char quote = 0;
        int at = 0;
        while (at < line.length()) {
            char c = line.charAt(at++);
            if (quote == 0 && (c == ' ' || c == '\t')) {
                if (word != null) {
                    found.add(Bytes.wrap(word.toByteArray()));
                }
                word = null;
            } else if (word == null && (c == '"' || c == '\'')) {
                word = new ByteArrayOutputStream();
                quote = c;
            } else if (c == quote) {
                quote = 0;
            } else {
                word = word == null ? new ByteArrayOutputStream() : word;
                if (c == '\\' && at < line.length() && (quote == '"' || line.charAt(at) == quote)) {
                    at = unescape(line, at, word);
                } else {
                    word.write(c);
                }
            }
        }
        if (quote != 0) {
            throw malformed("unbalanced quotes");
        } else if (word != null) {
            found.add(Bytes.wrap(word.toByteArray()));
        }
        checkWords(found.size());
        return found;
    }

    /** Writes the byte for the escape that continues at this index, and returns the index after it. */
    private static int unescape(String line, int at, ByteArrayOutputStream word) {
        char c = line.charAt(at);
        if (c == 'x'
                && at + 2 < line.length()
                && HexFormat.isHexDigit(line.charAt(at + 1))
                && HexFormat.isHexDigit(line.charAt(at + 2))) {
            word.write(HexFormat.fromHexDigits(line, at + 1, at + 3));
            return at + 3;
        }
        int known = "nrtba".indexOf(c);
        word.write(known < 0 ? c : "\n\r\t\b\007".charAt(known));
        return at + 1;
    }

    private static RingKvException malformed(String problem) {
        return new RingKvException(ErrorCode.MALFORMED_FRAME, "Protocol error: " + problem);
    }
}

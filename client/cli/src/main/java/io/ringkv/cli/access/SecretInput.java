package io.ringkv.cli.access;

import io.ringkv.cli.CliContext;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/** Reads passwords and tokens. No message shows what was read. */
public final class SecretInput {
    private static final int BYTES_MAX = 8_192;

    private SecretInput() {}

    /** The one line of a file, without its line end; {@code -} is standard input. */
    public static String read(String file, CliContext context) {
        String source = file.equals("-") ? "Standard input" : "The file " + file;
        String text;
        try {
            byte[] bytes;
            if (file.equals("-")) {
                bytes = context.in().readNBytes(BYTES_MAX);
            } else {
                try (InputStream in = Files.newInputStream(Path.of(file))) {
                    bytes = in.readNBytes(BYTES_MAX);
                }
            }
            text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (IOException | InvalidPathException e) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, source + " cannot be read as UTF-8 text", e);
        }
        String line = text.replaceFirst("^\\uFEFF", "").replaceFirst("[\\r\\n]+\\z", "");
        if (line.lines().count() != 1) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, source + " must have exactly one line");
        }
        return line;
    }

    /** Asks on the terminal, without echo. */
    @SuppressWarnings("SystemConsoleNull")
    public static String prompt(String question, String advice, CliContext context) {
        java.io.Console terminal = context.inTerminal() ? System.console() : null;
        char[] typed = terminal == null ? null : terminal.readPassword("%s: ", question);
        if (typed == null) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("A password is needed, and standard input and output are not both a terminal")
                    .advice(advice)
                    .build();
        }
        return new String(typed);
    }
}

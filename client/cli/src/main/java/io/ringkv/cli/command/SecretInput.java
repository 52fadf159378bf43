package io.ringkv.cli.command;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;

/** Reads passwords and tokens. No message shows what was read. */
public final class SecretInput {
    private static final int BYTES_MAX = 8_192;

    private SecretInput() {}

    /**
     * The one line of a file that is not blank; {@code -} is standard input. Spaces around it are kept, because they
     * may belong to a password.
     */
    public static String read(String file, CliContext context) {
        String source = file.equals("-") ? "Standard input" : "The file " + file;
        byte[] bytes;
        try (InputStream opened = file.equals("-") ? null : Files.newInputStream(Path.of(file))) {
            bytes = (opened == null ? context.in() : opened).readNBytes(BYTES_MAX + 1);
        } catch (IOException | InvalidPathException e) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, source + " cannot be read", e);
        }
        if (bytes.length > BYTES_MAX) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, source + " is larger than " + BYTES_MAX + " bytes");
        }
        String text = TextEncoding.decode(bytes);
        if (text.contains("\uFFFD") || text.contains("\0")) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, source + " is not text in UTF-8 or UTF-16");
        }
        List<String> lines = text.lines().filter(line -> !line.isBlank()).toList();
        if (lines.size() != 1) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, source + " must have exactly one line");
        }
        return lines.get(0);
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

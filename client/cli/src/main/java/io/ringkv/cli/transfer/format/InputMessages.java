package io.ringkv.cli.transfer.format;

import io.ringkv.cli.output.ByteText;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** The warnings and errors about the input of an import. Used by one thread. */
public final class InputMessages {
    static final String END_EACH_FILE = "If files were joined, end each of them with a line break";

    private static final int MAX_WARNINGS = 32;
    private static final int MAX_NAMES = 12;
    private static final int MAX_EXCERPT_CHARS = 40;

    private final Consumer<String> warnings;
    private final Set<String> kinds = new HashSet<>();

    public InputMessages(Consumer<String> warnings) {
        this.warnings = warnings;
    }

    /** Prints only the first warning of each kind, however many lines and passes cause it. */
    void warn(String kind, String text) {
        if (kinds.size() < MAX_WARNINGS && kinds.add(kind)) {
            warnings.accept(text);
        }
    }

    /** An error in the form "Line 3 {@code problem}. {@code advice}." */
    static RingKvException malformed(long line, String problem, String advice) {
        return RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                .sentence("Line " + line + " " + problem)
                .advice(advice)
                .build();
    }

    /** The same failure, with the line that it is about. */
    public static RingKvException ofLine(long line, RingKvException failure) {
        return RingKvException.builder(failure.code())
                .sentence("Line " + line + " of the input failed")
                .reason(String.valueOf(failure.getMessage()))
                .advice("")
                .build();
    }

    /** Text from the input, safe to print on a terminal. */
    static String printable(String text) {
        return ByteText.visible(Bytes.utf8(text));
    }

    /** The beginning of a text from the input, safe to print on a terminal. */
    public static String excerpt(String text) {
        return text.length() <= MAX_EXCERPT_CHARS
                ? printable(text)
                : printable(text.substring(0, MAX_EXCERPT_CHARS)) + "...";
    }

    /** The first few names, in quotes. */
    static String list(Collection<String> names) {
        return names.stream()
                .limit(MAX_NAMES)
                .map(name -> '"' + excerpt(name) + '"')
                .collect(Collectors.joining(", ", "", names.size() > MAX_NAMES ? ", ..." : ""));
    }
}

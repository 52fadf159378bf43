package io.ringkv.process;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.FeatureLevel;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.zip.CRC32C;

/**
 * Encodes and decodes the identity file: human-readable {@code key: value} lines, followed by a checksum over all
 * preceding lines. Its format is the highest feature level that the data directory may hold, so that a release that
 * does not support that level refuses to start.
 */
final class IdentityText {

    private static final String KIND = "kind";
    private static final String FORMAT_KEY = "format";
    private static final String CHECKSUM = "checksum";

    private IdentityText() {}

    static String write(String kind, int format, IdentityLines lines) {
        StringBuilder text = new StringBuilder(heading(kind));
        line(text, KIND, kind);
        line(text, FORMAT_KEY, Integer.toString(format));
        lines.values().forEach((key, value) -> line(text, key, value));
        line(text, CHECKSUM, checksum(text.toString()));
        return text.toString();
    }

    private static String heading(String kind) {
        return "# Identity of a RingKV " + kind
                + ". Written by the process. Never edit it, and never copy this directory.\n";
    }

    private static void line(StringBuilder text, String key, String value) {
        text.append(key).append(": ").append(value).append('\n');
    }

    /** Whether the text, in whatever state it is, was written by this kind of process. */
    static boolean isOf(String kind, String text) {
        return text.startsWith(heading(kind)) || text.lines().anyMatch((KIND + ": " + kind)::equals);
    }

    /** @throws IllegalArgumentException saying what is wrong with the text */
    static IdentityLines read(String text) {
        IdentityLines lines = intactLines(text);
        int format = formatOf(lines);
        if (!FeatureLevel.isKnown(format)) {
            throw new IllegalArgumentException(
                    "the format is " + format + " (known: up to " + FeatureLevel.HIGHEST + ")");
        }
        return lines;
    }

    static int formatOf(IdentityLines lines) {
        return Integer.parseInt(lines.required(FORMAT_KEY));
    }

    /**
     * The lines of a text of any format.
     *
     * @throws IllegalArgumentException if it is damaged
     */
    static IdentityLines intactLines(String text) {
        IdentityLines lines = new IdentityLines(values(text));
        int checksumAt = text.lastIndexOf("\n" + CHECKSUM + ": ") + 1;
        checkArgument(
                checksumAt != 0
                        && text.endsWith("\n")
                        && checksum(text.substring(0, checksumAt)).equals(lines.find(CHECKSUM)),
                "the checksum is wrong, so the file was truncated, damaged or edited");
        return lines;
    }

    private static Map<String, String> values(String text) {
        Map<String, String> values = new LinkedHashMap<>();
        text.lines().filter(line -> !line.startsWith("#")).forEach(line -> {
            int colon = line.indexOf(": ");
            checkArgument(colon >= 0, "the line \"%s\" is not \"key: value\"", line);
            values.put(line.substring(0, colon), line.substring(colon + 2));
        });
        return values;
    }

    static String checksum(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return String.format(Locale.ROOT, "%08x", crc.getValue());
    }
}

package io.ringkv.cli.transfer.format;

import io.ringkv.cli.output.ByteText;
import io.ringkv.client.Bytes;
import java.util.Base64;
import java.util.regex.Pattern;

/** The encodings that {@code keyEncoding} and {@code encoding} name in a JSON record or a CSV row. Stateless. */
final class FieldEncodings {
    static final String KEY_ENCODING = "keyEncoding";
    static final String VALUE_ENCODING = "encoding";

    /** An apostrophe was inserted wherever a spreadsheet could see the start of a formula. */
    static final String APOSTROPHE = "apostrophe";

    /** A spreadsheet that expects semicolons or tabs also starts a cell after these, and after a line break. */
    private static final String CELL_START = "(?<![^;\\t\\r\\n])";

    /** Also matches before an apostrophe, so that each one at the start of a cell is an inserted one. */
    private static final Pattern FORMULA =
            Pattern.compile("^(?=[\\t\\r\\n])|" + CELL_START + "(?=[ \"]*+[-=+@'\\uff0b\\uff0d\\uff1d\\uff20])");

    private static final Pattern INSERTED = Pattern.compile(CELL_START + "'");
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\\t\\r\\n]]");

    private FieldEncodings() {}

    /**
     * A key or value in a CSV file.
     *
     * @param text what a spreadsheet shows
     * @param encoding empty for plain text
     */
    record Encoded(String text, String encoding) {}

    static Encoded forSpreadsheet(Bytes bytes) {
        String text = bytes.asUtf8().orElse(null);
        if (text == null || CONTROL.matcher(text).find()) {
            return new Encoded(
                    withoutFormulas(Base64.getEncoder().encodeToString(bytes.toByteArray())), ByteText.BASE64);
        }
        String safe = withoutFormulas(text);
        return new Encoded(safe, safe.equals(text) ? "" : APOSTROPHE);
    }

    private static String withoutFormulas(String text) {
        return FORMULA.matcher(text).replaceAll("'");
    }

    /** The bytes of a key or value in the given line. An empty encoding means plain text. */
    static Bytes decode(String text, String encoding, InputText input, long line) {
        return switch (encoding) {
            case "" -> input.bytes(text, line);
            case APOSTROPHE -> input.bytes(INSERTED.matcher(text).replaceAll(""), line);
            case ByteText.BASE64 -> base64(text.startsWith("'") ? text.substring(1) : text, line);
            default ->
                throw InputMessages.malformed(
                        line,
                        "has the unknown encoding \"" + InputMessages.excerpt(encoding) + "\"",
                        "Use base64 or apostrophe, or leave it out for plain text");
        };
    }

    private static Bytes base64(String text, long line) {
        try {
            return Bytes.wrap(Base64.getDecoder().decode(text));
        } catch (IllegalArgumentException e) {
            throw InputMessages.malformed(
                    line, "has \"" + InputMessages.excerpt(text) + "\", which is not valid base64", "Correct the line");
        }
    }
}

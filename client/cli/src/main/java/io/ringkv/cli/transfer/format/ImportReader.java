package io.ringkv.cli.transfer.format;

import static io.ringkv.cli.command.RingKvTask.refuseIf;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.text.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.Charset;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Detects the compression, encoding and format of an input, and reads its records. Used by one thread. */
public final class ImportReader implements RecordSource {
    private static final int SIGNATURE_BYTES = 4;
    private static final int MIN_START_CHARS = 8;
    private static final int MAX_START_CHARS = 1 << 16;

    /** Zip, which includes xlsx and ods; xls; zstd; xz; bzip2. */
    private static final Pattern UNSUPPORTED =
            Pattern.compile("PK\\x03\\x04|\\xd0\\xcf\\x11\\xe0|\\x28\\xb5\\x2f\\xfd|\\xfd7zX|BZh[1-9]");

    /** Comments, then an object or an array. A key with a hash tag, such as <code>{user:1}/name</code>, is no match. */
    private static final Pattern JSON = Pattern.compile("(?:\\s++|//.*+|#.*+|(?s:/\\*.*?\\*/))*+"
            + "(?:\\{\\s*+(?:[\"'}/]|\\w++\\s*+:[\\s\"'])|\\[\\s*+(?:[\\[{\\]\"'/]|[-\\d.]++\\s*+,))");

    private final String name;
    private final InputText text;
    private final RecordParser parser;

    ImportReader(String name, InputText text, RecordParser parser) {
        this.name = name;
        this.text = text;
        this.parser = parser;
    }

    /**
     * Examines the input. Its name identifies a settings file, and otherwise decides only what the content leaves open.
     *
     * @throws RingKvException if the input cannot be read, or needs an option to be understood
     */
    public static ImportReader of(ImportInput input, String name, ImportOptions options, InputMessages messages) {
        options.validate();
        try {
            return detect(input, name, options, messages);
        } catch (IOException e) {
            throw unreadable(name, e);
        }
    }

    private static ImportReader detect(ImportInput input, String name, ImportOptions options, InputMessages messages)
            throws IOException {
        if (options.gzip != null
                ? options.gzip
                : signature(input).startsWith("\u001f\u008b") && ExportMatch.of(input) != ExportMatch.EXACT) {
            input.decompress();
        }
        boolean mayBeTable = options.format == null || options.format.isTable();
        ExportMatch match = mayBeTable ? ExportMatch.of(input) : ExportMatch.NONE;
        Charset charset = options.encoding != null
                ? charsetNamed(options.encoding)
                : match == ExportMatch.EXACT
                        ? UTF_8
                        : TextEncoding.ofData(signature(input).getBytes(ISO_8859_1));
        InputText text = new InputText(input, charset);
        String start = start(text);
        if (match == ExportMatch.NONE) {
            refuseOtherFiles(signature(input), start);
        }
        TransferFormat named = TransferFormat.ofFileName(name);
        if (options.format == null
                ? options.separator == null && isJson(start, named, match)
                : !mayBeTable && !options.format.isSettings()) {
            return new ImportReader(name, text, new JsonRecords(text, options, messages));
        }
        refuseIf(
                options.withTtls && !start.isBlank(),
                "--with-ttls needs JSON records, and the input has another format");
        SettingsDialect settings = SettingsDialect.detect(text, name, match, options);
        if (settings != null) {
            return new ImportReader(name, text, new SettingsRecords(text, settings, options, messages));
        }
        if (options.encoding == null && match != ExportMatch.NONE && UTF_8.equals(charset)) {
            text = new InputText(input, null);
        }
        TableDialect dialect = TableDialect.detect(text, start, named, match, options, messages);
        return new ImportReader(name, text, new TableRecords(text, dialect, options, messages));
    }

    /** The first bytes, one character each. */
    private static String signature(ImportInput input) throws IOException {
        try (InputStream in = input.open(true)) {
            return new String(in.readNBytes(SIGNATURE_BYTES), ISO_8859_1);
        }
    }

    private static @Nullable Charset charsetNamed(String encoding) {
        try {
            return encoding.equalsIgnoreCase("binary") ? null : Charset.forName(encoding);
        } catch (IllegalArgumentException e) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("The encoding \"" + InputMessages.excerpt(encoding) + "\" is unknown")
                    .advice("Use a name such as utf-8, utf-16le, windows-1252 or binary")
                    .build();
        }
    }

    /** The first characters: enough of them to tell whether they begin JSON. */
    @SuppressWarnings("JdkObsolete")
    private static String start(InputText text) throws IOException {
        StringBuilder start = new StringBuilder();
        char[] buffer = new char[1 << 10];
        try (Reader in = text.open(true)) {
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                Matcher json = JSON.matcher(start.append(buffer, 0, count));
                if (json.lookingAt()
                        || (start.length() >= MIN_START_CHARS && !json.hitEnd())
                        || start.length() >= MAX_START_CHARS) {
                    break;
                }
            }
        }
        return start.toString();
    }

    private static void refuseOtherFiles(String signature, String start) {
        if (UNSUPPORTED.matcher(signature).matches()) {
            throw RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                    .sentence("The input is a workbook or an archive other than gzip")
                    .advice("Save the sheet as CSV, or unpack the archive")
                    .build();
        }
        if (start.startsWith("```")) {
            throw InputMessages.malformed(1, "is a Markdown code fence", "Remove the lines with ``` around the data");
        }
    }

    private static boolean isJson(String start, @Nullable TransferFormat named, ExportMatch match) {
        if (named == TransferFormat.TSV && match != ExportMatch.NONE) {
            return false;
        }
        // Damage at the start of a JSON file must be reported as such, and not be read as a table.
        boolean namedJson = named == TransferFormat.JSON || named == TransferFormat.JSONL;
        return JSON.matcher(start).lookingAt()
                || (namedJson && match == ExportMatch.NONE && (start.contains("{") || start.contains("[")));
    }

    /**
     * Reads as much as can be read again: all of a file, and the preview of a stream. JSON needs no preview, so its
     * records can be written as they arrive.
     */
    public void check(Sink sink) throws InterruptedException {
        if (text.input().file() != null || !(parser instanceof JsonRecords)) {
            read(true, sink);
        }
    }

    @Override
    public void read(Sink sink) throws InterruptedException {
        read(false, sink);
    }

    private void read(boolean preview, Sink sink) throws InterruptedException {
        try (Reader in = text.open(preview)) {
            parser.parse(in, (line, record) -> {
                try {
                    LimitChecks.checkKeyLength(record.key().size());
                    LimitChecks.checkValueLength(record.value().size());
                } catch (RingKvException e) {
                    throw InputMessages.ofLine(line, e);
                }
                sink.accept(line, record);
            });
        } catch (IOException e) {
            throw unreadable(name, e);
        }
    }

    /** Describes the format for a person; valid after a pass. */
    public String format() {
        Charset charset = text.charset();
        return parser.format()
                + (charset == null ? "" : "; " + charset.name())
                + (text.input().isCompressed() ? "; gzip" : "");
    }

    public static RingKvException unreadable(String name, IOException cause) {
        return RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                .sentence("The input " + InputMessages.printable(name) + " cannot be read")
                .cause(cause)
                .advice("Check that it exists, is readable and is complete")
                .build();
    }
}

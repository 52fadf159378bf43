package io.ringkv.cli.transfer.format;

import io.ringkv.cli.transfer.format.ImportOptions.Format;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.TextEncoding;
import java.io.IOException;
import java.io.LineNumberReader;
import java.io.Reader;
import java.io.StringReader;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads records from a {@code .env} or {@code .properties} file, one setting at a time. Used by one thread. */
final class SettingsRecords implements RecordParser {
    private static final Pattern VARIABLE = Pattern.compile("\\s*+(?:export\\s++(?!=))?([^\\s\\h=\"',;]++)\\h*+=");
    private static final Pattern TRAILING_COMMENT = Pattern.compile("\\h#");
    private static final Pattern REFERENCE = Pattern.compile("(?<!\\\\)\\$[{(A-Za-z_]");
    private static final Pattern SECTION = Pattern.compile("\\s*+\\[[^\\]=]*+]\\s*+");
    private static final Pattern UNKNOWN_ESCAPE = Pattern.compile("\\\\[\\w&&[^tnrfu]]");

    /** What the two formats read differently: quotes, backslashes, comments after a value, and trailing spaces. */
    private static final Pattern DEPENDS_ON_FORMAT = Pattern.compile("=\\s*+[\"'`]|\\\\|\\s#|\\s$|^\\s*+export ");

    /** The characters that follow a backslash in double quotes, and what they stand for. */
    private static final String ESCAPES = "nrt\"\\$`";

    private static final String ESCAPED = "\n\r\t\"\\$`";

    private final InputText text;
    private final boolean env;
    private final boolean guessed;
    private final int linesToSkip;
    private final InputMessages messages;

    SettingsRecords(InputText text, SettingsDialect dialect, ImportOptions options, InputMessages messages) {
        if (options.describesTable()) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The options for the rows, columns and cells of a table do not apply to --format "
                            + dialect.format());
        }
        this.text = text;
        this.env = dialect.format() == Format.ENV;
        this.guessed = dialect.guessed();
        this.linesToSkip = options.linesToSkip();
        this.messages = messages;
    }

    @Override
    public void parse(Reader in, RecordSource.Sink sink) throws IOException, InterruptedException {
        try {
            new Pass(in).read(sink);
        } catch (ImportInput.EndOfPreview e) {
            // The last pass reads the rest of the stream.
        }
    }

    @Override
    public String format() {
        return env ? "a .env file" : "a .properties file";
    }

    private final class Pass {
        /** Turns CR and CRLF into LF. */
        private final Reader in;

        private long linesRead;

        // Of the setting that is being read.
        private long firstLine;
        private int chars;

        Pass(Reader in) {
            this.in = new LineNumberReader(in);
        }

        void read(RecordSource.Sink sink) throws IOException, InterruptedException {
            for (String line = nextSetting(); line != null; line = nextSetting()) {
                if (SECTION.matcher(line).matches()) {
                    throw malformed("begins a section of an INI file", "Make the section a part of each key");
                }
                if (guessed && DEPENDS_ON_FORMAT.matcher(line).find()) {
                    warn(
                            "format",
                            "is read as in " + format() + ". To choose, pass --format env or --format properties.");
                }
                sink.accept(firstLine, env ? variable(line) : property(line));
            }
        }

        /** Returns the first line of the next setting; null at the end. */
        private @Nullable String nextSetting() throws IOException {
            while (true) {
                firstLine = linesRead + 1;
                chars = 0;
                String line = nextLine();
                if (line == null) {
                    return null;
                }
                line = TextEncoding.withoutLeadingMarks(line);
                if (line.indexOf(TextEncoding.BYTE_ORDER_MARK) >= 0) {
                    throw malformed("contains a byte order mark", InputMessages.END_EACH_FILE);
                }
                if (linesRead > linesToSkip
                        && !isBlankOrComment(line)
                        && (env || !line.stripLeading().startsWith("!"))) {
                    return line;
                }
            }
        }

        private @Nullable String nextLine() throws IOException {
            StringBuilder line = new StringBuilder();
            linesRead++;
            for (int c = in.read(); c >= 0; c = in.read()) {
                if (++chars > MAX_RECORD_CHARS) {
                    throw malformed(
                            "begins a setting of more than " + MAX_RECORD_CHARS + " characters", "Make it smaller");
                }
                if (c == '\n') {
                    return line.toString();
                }
                line.append((char) c);
            }
            return line.isEmpty() ? null : line.toString();
        }

        private TransferRecord variable(String line) throws IOException {
            Matcher name = VARIABLE.matcher(line);
            if (!name.lookingAt()) {
                throw notASetting(line);
            }
            String rest = line.substring(name.end());
            String value = rest.stripLeading();
            if (!value.isEmpty() && "\"'`".indexOf(value.charAt(0)) >= 0) {
                return record(name.group(1), quoted(value.charAt(0), value.substring(1)));
            }
            value = TRAILING_COMMENT.split(rest, 2)[0].strip();
            warnOfReference(value);
            return record(name.group(1), value);
        }

        /** Reads up to the closing quote, which may be in a later line. */
        private String quoted(char quote, String start) throws IOException {
            StringBuilder value = new StringBuilder();
            for (String line = start; line != null; line = nextLine()) {
                if (quote == '"') {
                    warnOfReference(line);
                }
                for (int i = 0; i < line.length(); i++) {
                    char c = line.charAt(i);
                    if (c == quote) {
                        if (!isBlankOrComment(line.substring(i + 1))) {
                            throw malformed(
                                    "has a value with text after its closing quote in line " + linesRead,
                                    "Put the whole value in double quotes, and write those inside it as \\\"");
                        }
                        return value.toString();
                    }
                    int escape = quote == '"' && c == '\\' && i + 1 < line.length()
                            ? ESCAPES.indexOf(line.charAt(i + 1))
                            : -1;
                    value.append(escape < 0 ? c : ESCAPED.charAt(escape));
                    i += escape < 0 ? 0 : 1;
                }
                value.append('\n');
            }
            throw malformed("opens a quote that is never closed", "Add the closing quote");
        }

        private void warnOfReference(String value) {
            if (REFERENCE.matcher(value).find()) {
                warn("reference", "has a $, which is stored as written: import does not expand variables.");
            }
        }

        /** Finds the end of the setting, and leaves its syntax to {@link Properties}. */
        private TransferRecord property(String first) throws IOException {
            if (!first.contains("=") && !first.contains(":")) {
                if (guessed) {
                    throw notASetting(first);
                }
                warn("separator", "has no = or :, so its first word is the key and the rest is the value.");
            }
            StringBuilder setting = new StringBuilder();
            String line = first;
            while (line != null) {
                setting.append(line).append('\n');
                String unpaired = line.replace("\\\\", "");
                if (UNKNOWN_ESCAPE.matcher(unpaired).find()) {
                    warn("escapes", "has a backslash that begins no escape, and is dropped. To keep it, double it.");
                }
                line = unpaired.endsWith("\\") ? nextLine() : null;
            }
            Properties parsed = new Properties();
            try {
                parsed.load(new StringReader(setting.toString()));
            } catch (IllegalArgumentException e) {
                throw malformed("has a \\u without four hexadecimal digits", "Double a literal backslash");
            }
            if (parsed.size() != 1) {
                throw notASetting(first);
            }
            String key = parsed.stringPropertyNames().iterator().next();
            String value = parsed.getProperty(key, "");
            if (value.startsWith("\"") || value.startsWith("'")) {
                warn(
                        "quotes",
                        "has a value in quotes, which are kept, as Java does. To remove them, pass --format env.");
            }
            return record(key, value);
        }

        private TransferRecord record(String key, String value) {
            return new TransferRecord(text.bytes(key, firstLine), text.bytes(value, firstLine));
        }

        private RingKvException notASetting(String line) {
            return malformed(
                    "is not KEY=VALUE: \"" + InputMessages.excerpt(line) + "\"",
                    "Correct the line, or pass --format if the input is not " + format());
        }

        private RingKvException malformed(String problem, String advice) {
            return InputMessages.malformed(firstLine, problem, advice);
        }

        private void warn(String kind, String problem) {
            messages.warn(kind, "Line " + firstLine + " " + problem);
        }
    }

    private static boolean isBlankOrComment(String line) {
        return line.isBlank() || line.stripLeading().startsWith("#");
    }
}

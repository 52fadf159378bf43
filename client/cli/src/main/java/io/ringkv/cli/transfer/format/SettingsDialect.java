package io.ringkv.cli.transfer.format;

import io.ringkv.cli.transfer.format.ImportOptions.Format;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.TextEncoding;
import java.io.IOException;
import java.io.Reader;
import java.nio.CharBuffer;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The syntax of a file of {@code KEY=VALUE} lines.
 *
 * @param format {@link Format#ENV} or {@link Format#PROPERTIES}
 * @param guessed whether the content decided, and not an option or the name of the file
 */
record SettingsDialect(Format format, boolean guessed) {
    private static final int SAMPLE_CHARS = 1 << 18;
    private static final int SAMPLE_LINES = 50;

    private static final Pattern ENV_NAME = Pattern.compile("(?i)(?:\\.env(?:\\.gz)?|(?:^|/)\\.env\\.[^/]*)$");
    private static final Pattern PROPERTIES_NAME = Pattern.compile("(?i)\\.properties(?:\\.gz)?$");
    private static final Pattern ASSIGNMENT = Pattern.compile("(?:export ++)?[^\\s,;\"=]++ *+=");
    private static final Pattern VARIABLE = Pattern.compile("export |\\w++=|[A-Z\\d_]++ ++=");
    private static final Pattern ROW = Pattern.compile("[^,;\\t\"']*+[,;\\t]");

    /** Returns null if the input, which is not JSON, is a table. */
    static @Nullable SettingsDialect detect(InputText text, String name, ExportMatch match, ImportOptions options)
            throws IOException {
        if (options.format != null) {
            return options.format.isSettings() ? new SettingsDialect(options.format, false) : null;
        }
        if (options.describesTable() || TransferFormat.ofFileName(name) != null) {
            return null;
        }
        if (PROPERTIES_NAME.matcher(name).find()) {
            return new SettingsDialect(Format.PROPERTIES, false);
        }
        if (ENV_NAME.matcher(name).find()) {
            return new SettingsDialect(Format.ENV, false);
        }
        return match == ExportMatch.NONE && options.separator == null ? guess(sample(text), options) : null;
    }

    private static @Nullable SettingsDialect guess(String sample, ImportOptions options) {
        List<String> lines = sample.lines()
                .skip(options.linesToSkip())
                .map(line -> TextEncoding.withoutLeadingMarks(line).stripLeading())
                .filter(line -> !line.isEmpty() && !line.startsWith("#") && !line.startsWith("!"))
                .limit(SAMPLE_LINES)
                .toList();
        List<String> assignments = matching(lines, ASSIGNMENT);
        int rows = matching(lines, ROW).size();
        int otherRows = rows - matching(assignments, ROW).size();
        if (assignments.size() <= otherRows
                || (otherRows > 0 && rows == lines.size())
                || TableDialect.HINT.matcher(sample).lookingAt()
                || lines.stream().allMatch(line -> line.contains("\t"))) {
            return null;
        }
        if (rows == lines.size()) {
            throw RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                    .sentence("Lines such as \"" + InputMessages.excerpt(lines.get(0))
                            + "\" can be KEY=VALUE or the rows of a table")
                    .advice("Pass --format env, --format properties or --format csv")
                    .build();
        }
        boolean env = matching(assignments, VARIABLE).size() == assignments.size();
        return new SettingsDialect(env ? Format.ENV : Format.PROPERTIES, true);
    }

    private static List<String> matching(List<String> lines, Pattern start) {
        return lines.stream().filter(line -> start.matcher(line).lookingAt()).toList();
    }

    private static String sample(InputText text) throws IOException {
        CharBuffer sample = CharBuffer.allocate(SAMPLE_CHARS);
        try (Reader in = text.open(true)) {
            int count = 0;
            while (count >= 0 && sample.hasRemaining()) {
                count = in.read(sample);
            }
        }
        return sample.flip().toString();
    }
}

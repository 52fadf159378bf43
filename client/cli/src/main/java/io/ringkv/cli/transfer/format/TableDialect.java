package io.ringkv.cli.transfer.format;

import io.ringkv.cli.transfer.format.TableRows.Cell;
import io.ringkv.cli.transfer.format.TableRows.Row;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How the cells of a table are written.
 *
 * @param separator the character between cells
 * @param quotes whether double quotes enclose a cell, as in RFC 4180
 * @param escapes whether cells have {@link TsvEscapes}
 * @param linesToSkip lines at the start that are not parsed
 * @param isExport whether the input can be a TSV export, in which every row is a record
 */
record TableDialect(char separator, boolean quotes, boolean escapes, int linesToSkip, boolean isExport) {
    /** A first line that tells Excel the separator. */
    static final Pattern HINT = Pattern.compile("\"?sep=([\\t\\p{Punct}&&[^\"]])\"?[\\r\\n]");

    /**
     * How well a separator fits the first rows.
     *
     * @param score the share of the rows that it splits, or 2 if it yields a header
     * @param keyChars the total length of the first cells of these rows
     */
    private record Fit(char separator, double score, long keyChars) {}

    /**
     * What the cells of a TSV file contain if quotes and backslashes are taken literally.
     *
     * @param quotedLine the first line that a spreadsheet has probably quoted, or 0
     * @param backslashLine the first line with a backslash that begins no escape, or 0
     */
    private record Survey(long quotedLine, long backslashLine) {}

    TableRows rows(Reader in) {
        return isExport
                ? new TableRows(in, separator, quotes, linesToSkip)
                : joinedRows(in, separator, quotes, linesToSkip);
    }

    private static TableRows joinedRows(Reader in, char separator, boolean quotes, int linesToSkip) {
        return new TableRows(JoinedText.ofTable(in, separator, quotes), separator, quotes, linesToSkip);
    }

    /** Detects whatever the options leave open. {@code start} is the beginning of the text. */
    static TableDialect detect(
            InputText text,
            String start,
            @Nullable TransferFormat named,
            ExportMatch match,
            ImportOptions options,
            InputMessages messages)
            throws IOException {
        Matcher hint = HINT.matcher(start);
        boolean hinted = match == ExportMatch.NONE && hint.lookingAt();
        int skip = Math.max(hinted ? 1 : 0, options.linesToSkip());
        boolean csv = options.format == null ? named == TransferFormat.CSV : options.format == ImportOptions.Format.CSV;
        char separator;
        if (options.separator != null) {
            separator = separatorNamed(options.separator);
        } else if (options.format == ImportOptions.Format.TSV || (match != ExportMatch.NONE && !csv)) {
            separator = '\t';
        } else if (hinted) {
            separator = hint.group(1).charAt(0);
        } else {
            separator = detectSeparator(text, skip, csv ? TransferFormat.CSV : named, options, messages);
        }
        boolean tab = separator == '\t';
        boolean isExport = tab && match == ExportMatch.EXACT;
        Survey survey = tab && !isExport ? survey(text, skip) : new Survey(0, 0);
        boolean quotes = options.quotes != null
                ? options.quotes
                : !tab || (survey.quotedLine() > 0 && parsesWithQuotes(text, skip));
        boolean escapes = options.escapes != null ? options.escapes : tab && !quotes && survey.backslashLine() == 0;
        if (tab && quotes && options.quotes == null) {
            messages.warn(
                    "quotes",
                    "Line " + survey.quotedLine() + " is quoted as by a spreadsheet, so the quotes around all cells"
                            + " are removed. To keep them, pass --no-quotes.");
        }
        if (!quotes && survey.backslashLine() > 0 && options.escapes == null) {
            messages.warn(
                    "escapes",
                    "Line " + survey.backslashLine() + " has a backslash that export does not write, so all"
                            + " backslashes are kept as written (--no-escapes).");
        }
        return new TableDialect(separator, quotes, escapes, skip, isExport);
    }

    private static char separatorNamed(String name) {
        if (name.equalsIgnoreCase("tab") || name.equals("\\t")) {
            return '\t';
        }
        if (name.length() != 1 || "\"\r\n".contains(name) || name.charAt(0) > '~') {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "--separator must be the word tab, or one ASCII character other than a quote or a line end");
        }
        return name.charAt(0);
    }

    private static char detectSeparator(
            InputText text, int skip, @Nullable TransferFormat named, ImportOptions options, InputMessages messages)
            throws IOException {
        boolean quotes = !Boolean.FALSE.equals(options.quotes);
        Fit plainTab = fit(text, '\t', false, skip, options);
        Fit quotedTab = fit(text, '\t', quotes, skip, options);
        List<Fit> fits = new ArrayList<>(List.of(
                fit(text, ',', quotes, skip, options),
                fit(text, ';', quotes, skip, options),
                quotedTab.score() > plainTab.score() ? quotedTab : plainTab));
        // Among equals the tab wins unless the name says otherwise, and then the earliest in the row: values contain
        // separators more often than keys do.
        fits.sort(Comparator.comparingDouble((Fit fit) -> -fit.score())
                .thenComparing(fit -> fit.separator() != '\t'
                        || (fit.score() > 0 ? named == TransferFormat.CSV : named != TransferFormat.TSV))
                .thenComparingLong(Fit::keyChars));
        Fit best = fits.get(0);
        Fit second = fits.get(1);
        if (best.score() > 0 && best.score() == second.score() && best.separator() != '\t') {
            messages.warn(
                    "separator",
                    "The rows can be split at a " + nameOf(best.separator()) + " or a " + nameOf(second.separator())
                            + "; the former is used. To choose, pass --separator.");
        }
        return best.separator();
    }

    private static Fit fit(InputText text, char separator, boolean quotes, int skip, ImportOptions options)
            throws IOException {
        List<Row> rows = new ArrayList<>();
        int unsplit = 0;
        try (Reader in = text.open(true)) {
            joinedRows(in, separator, quotes, skip).sample(rows);
        } catch (RingKvException misplacedQuote) {
            unsplit++; // if this separator wins all the same, the next pass reports the error
        }
        int split = 0;
        long keyChars = 0;
        for (Row row : rows) {
            if (TableColumns.hasNames(row, text, options)) {
                return new Fit(separator, 2, 0);
            }
            if (row.width() == 0 || row.isComment()) {
                continue;
            }
            Cell first = row.cells().get(0);
            if (row.cells().size() > 1 && (first.quoted() || first.text().indexOf('\t') < 0)) {
                split++;
                keyChars += first.text().length();
            } else {
                unsplit++;
            }
        }
        return new Fit(separator, split == 0 ? 0 : (double) split / (split + unsplit), keyChars);
    }

    private static Survey survey(InputText text, int skip) throws IOException {
        long quotedLine = 0;
        long backslashLine = 0;
        try (Reader in = text.open(true)) {
            TableRows rows = joinedRows(in, '\t', false, skip);
            for (Row row = rows.next(); row != null; row = rows.next()) {
                for (int column = 0; column < row.cells().size(); column++) {
                    String cell = row.cells().get(column).text();
                    if (quotedLine == 0 && isQuotedBySpreadsheet(cell, column)) {
                        quotedLine = row.line();
                    }
                    if (backslashLine == 0 && TsvEscapes.decode(cell) == null) {
                        backslashLine = row.line();
                    }
                }
            }
        }
        return new Survey(quotedLine, backslashLine);
    }

    /** A value such as {@code "text"} proves nothing: it may be a JSON string, and a spreadsheet would not quote it. */
    private static boolean isQuotedBySpreadsheet(String cell, int column) {
        return cell.startsWith("\"")
                && (column == 0 || cell.length() == 1 || !cell.endsWith("\"") || cell.indexOf("\"\"", 1) > 0);
    }

    private static boolean parsesWithQuotes(InputText text, int skip) throws IOException {
        try (Reader in = text.open(true)) {
            TableRows rows = joinedRows(in, '\t', true, skip);
            Row row = rows.next();
            while (row != null) {
                row = rows.next();
            }
            return true;
        } catch (RingKvException misplacedQuote) {
            return false;
        }
    }

    static String nameOf(char separator) {
        return switch (separator) {
            case '\t' -> "tab";
            case ',' -> "comma";
            case ';' -> "semicolon";
            default -> "\"" + InputMessages.printable(String.valueOf(separator)) + "\"";
        };
    }
}

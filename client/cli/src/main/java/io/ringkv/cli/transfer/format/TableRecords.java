package io.ringkv.cli.transfer.format;

import io.ringkv.cli.transfer.format.TableRows.Cell;
import io.ringkv.cli.transfer.format.TableRows.Row;
import io.ringkv.client.Bytes;
import io.ringkv.support.json.JsonTree;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads records from CSV or TSV, and warns of cells that can be read in another way. Used by one thread. */
final class TableRecords implements RecordParser {
    private static final Pattern TOTAL = Pattern.compile("(?i)(grand )?totals?:?");

    /** Unlike {@code #fff}, this cannot be data that was misread. */
    private static final Pattern PLAIN_COMMENT = Pattern.compile("#(?!\\w)");

    private final InputText text;
    private final TableDialect dialect;
    private final ImportOptions options;
    private final InputMessages messages;
    private final TableColumns columns;
    private final TableColumns.Layout firstLayout;
    private final boolean trim;

    /** The rows above the table, which a concatenated file may repeat. */
    private final List<List<Cell>> title;

    /** Changes at the header of each concatenated file. */
    private TableColumns.Layout layout;

    /** Previews the first rows to find the header and the columns. */
    TableRecords(InputText text, TableDialect dialect, ImportOptions options, InputMessages messages)
            throws IOException {
        this.text = text;
        this.dialect = dialect;
        this.options = options;
        this.messages = messages;
        List<Row> sample = new ArrayList<>();
        try (Reader in = text.open(true)) {
            dialect.rows(in).sample(sample);
        }
        this.columns = new TableColumns(sample, text, options, messages);
        this.firstLayout = columns.layout(dialect.isExport());
        this.layout = firstLayout;
        this.title = sample.stream()
                .filter(row -> row.line() < firstLayout.tableLine())
                .map(Row::cells)
                .toList();
        this.trim = options.trim != null ? options.trim : dialect.separator() != '\t' && isPadded(sample);
        if (trim && options.trim == null) {
            messages.warn(
                    "trim",
                    "A space follows each separator, so spaces around cells are removed. To keep them, pass --no-trim.");
        }
    }

    private static boolean isPadded(List<Row> sample) {
        List<Cell> cells = sample.stream()
                .filter(row -> !row.isComment())
                .flatMap(row -> row.cells().stream().skip(1))
                .filter(cell -> !cell.quoted() && !cell.isBlank())
                .toList();
        return !cells.isEmpty() && cells.stream().allMatch(cell -> cell.text().startsWith(" "));
    }

    @Override
    public void parse(Reader in, RecordSource.Sink sink) throws IOException, InterruptedException {
        TableRows rows = dialect.rows(in);
        layout = firstLayout;
        long used = 0;
        long skipped = 0;
        long firstSkipped = 0;
        for (Row row = rows.next(); row != null; row = rows.next()) {
            if ((dialect.isExport() ? row.cells().isEmpty() : row.width() == 0) || isSeparatorHint(row)) {
                continue;
            }
            if (row.line() >= firstLayout.tableLine() && !skipsText(row)) {
                used++;
                if (row.line() >= firstLayout.firstLine() && !skipsHeader(row)) {
                    sink.accept(row.line(), record(row));
                }
            } else if (!PLAIN_COMMENT.matcher(row.cells().get(0).text()).lookingAt()) {
                firstSkipped = skipped == 0 ? row.line() : firstSkipped;
                skipped++;
            }
        }
        if (skipped > used && options.skipLines == null) {
            throw InputMessages.malformed(
                    firstSkipped,
                    "and most others (" + skipped + " of " + (skipped + used)
                            + " lines) would be skipped, because they do not fit a table separated by "
                            + TableDialect.nameOf(dialect.separator()),
                    "Pass --format or --separator for another format, or --skip-lines if they are a title");
        }
    }

    private boolean isSeparatorHint(Row row) {
        String first = row.cells().get(0).text();
        return dialect.linesToSkip() > 0
                && row.width() == 1
                && (first.equals("sep=") || first.equals("sep=" + dialect.separator()));
    }

    /** Skips a comment or a repeated title, with a warning. */
    private boolean skipsText(Row row) {
        Cell first = row.cells().get(0);
        if ((row.cells().size() == 1 || dialect.separator() == '=')
                && !first.quoted()
                && first.text().startsWith("#")) {
            messages.warn("comment", "Skipped line " + row.line() + " and any other comments that begin with #.");
            return true;
        }
        if (title.contains(row.cells())) {
            messages.warn("titles", "Skipped line " + row.line() + " and any other repetitions of the title.");
            return true;
        }
        return false;
    }

    /** Skips the header of a concatenated file, with a warning, and adopts its columns. */
    private boolean skipsHeader(Row row) {
        TableColumns.Layout next = columns.afterHeader(row, layout);
        if (next == null) {
            return false;
        }
        layout = next;
        messages.warn("headers", "Skipped line " + row.line() + " and any other headers of joined files.");
        return true;
    }

    private TransferRecord record(Row row) {
        checkWidth(row);
        Bytes key = bytes(row, layout.key(), layout.keyEncoding());
        Bytes value = options.rowAsJson ? json(row) : bytes(row, layout.value(), layout.valueEncoding());
        String keyCell = row.cells().get(layout.key()).text();
        if (options.encoding == null
                && (keyCell.indexOf(0) >= 0
                        || (text.charset() == null
                                && (key.asUtf8().isEmpty() || value.asUtf8().isEmpty())))) {
            messages.warn(
                    "encoding",
                    "Line " + row.line() + " is not UTF-8 text; its bytes are stored as they are. If the input has"
                            + " another encoding, name it, as in --encoding windows-1252; if not, pass --encoding binary.");
        }
        if (options.encoding == null && keyCell.startsWith(ExportMatch.UTF_8_BYTE_ORDER_MARK)) {
            messages.warn(
                    "mark",
                    "The key in line " + row.line() + " begins with a byte order mark, which is kept as in an export.");
        }
        if (!dialect.isExport()
                && (TOTAL.matcher(keyCell).matches() || row.isComment() || columns.resemblesHeader(row, layout))) {
            messages.warn(
                    "total",
                    "Line " + row.line() + " (" + InputMessages.list(TableColumns.names(row, text)) + ") looks like"
                            + " a total, a comment or a header, but is imported as a record.");
        }
        return new TransferRecord(key, value);
    }

    /** Every cell becomes a string: a guessed type would change values such as 007. */
    private Bytes json(Row row) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        for (int column = 0; column < layout.header().size(); column++) {
            String name = layout.header().get(column);
            if (text.charset() != null) {
                name = text.bytes(name, layout.tableLine()).toUtf8();
            }
            object.put(
                    name,
                    bytes(row, column, -1)
                            .asUtf8()
                            .orElseThrow(() -> InputMessages.malformed(
                                    row.line(),
                                    "is not valid UTF-8",
                                    "Name its encoding, as in --encoding windows-1252")));
        }
        return Bytes.utf8(JsonTree.compact(object));
    }

    private void checkWidth(Row row) {
        int needed = options.rowAsJson ? layout.header().size() : Math.max(layout.key(), layout.value()) + 1;
        if (row.width() > layout.maxWidth()
                && TableColumns.endsWithHeader(TableColumns.names(row, text), layout.header())) {
            throw InputMessages.malformed(row.line(), "has other cells before a header", InputMessages.END_EACH_FILE);
        }
        if (row.cells().size() == 1 && needed > 1) {
            throw InputMessages.malformed(
                    row.line(),
                    "has no " + TableDialect.nameOf(dialect.separator()) + " between key and value: "
                            + InputMessages.list(TableColumns.names(row, text)),
                    row.line() > layout.firstLine() || !layout.header().isEmpty()
                            ? "Correct or remove the line"
                            : "Pass --skip-lines for a title, or --separator or --format for another format");
        }
        if (row.cells().size() < needed || row.width() > layout.maxWidth()) {
            boolean few = row.cells().size() < needed;
            throw InputMessages.malformed(
                    row.line(),
                    "has " + (few ? row.cells().size() : row.width()) + " columns instead of "
                            + (few ? needed : layout.maxWidth()) + ": "
                            + InputMessages.list(TableColumns.names(row, text)),
                    few || !layout.header().isEmpty()
                            ? "Correct the line; a cell that contains the separator needs quotes"
                            : "Quote a cell that contains the separator. " + TableColumns.CHOOSE);
        }
    }

    private Bytes bytes(Row row, int column, int encodingColumn) {
        Cell cell = row.cells().get(column);
        String content = cell.quoted() ? cell.text() : unquoted(cell.text(), row.line());
        if (dialect.escapes() && content.indexOf('\\') >= 0) {
            content = unescaped(content, row.line());
        }
        boolean encoded = encodingColumn >= 0 && encodingColumn < row.cells().size();
        String encoding = encoded ? row.cells().get(encodingColumn).text().strip() : "";
        return FieldEncodings.decode(content, encoding, text, row.line());
    }

    private String unquoted(String cell, long line) {
        if (options.quotes == null && cell.startsWith("\"")) {
            messages.warn(
                    "quotes",
                    "Line " + line + " has a cell that begins with a quote, which is kept. If a spreadsheet wrote the"
                            + " file, pass --quotes; if not, --no-quotes.");
        }
        String stripped = cell.strip();
        if (!trim && options.trim == null && !dialect.isExport() && stripped.length() < cell.length()) {
            messages.warn(
                    "trim", "Line " + line + " has spaces around a cell, which are kept. To remove them, pass --trim.");
        }
        return trim ? stripped : cell;
    }

    private String unescaped(String cell, long line) {
        String decoded = TsvEscapes.decode(cell);
        if (decoded == null) {
            throw InputMessages.malformed(
                    line,
                    "has a backslash that is not followed by t, n, r or another backslash",
                    "If backslashes are literal, pass --no-escapes");
        }
        if (options.escapes == null) {
            messages.warn(
                    "escapes",
                    "Line " + line + " has \\t, \\n, \\r or \\\\, which are decoded as export writes them. If"
                            + " backslashes are literal, as in Windows paths, pass --no-escapes; if not, --escapes.");
        }
        return decoded;
    }

    @Override
    public String format() {
        return "a table separated by " + TableDialect.nameOf(dialect.separator())
                + (layout.header().isEmpty() ? ", without" : ", with") + " a header; keys in column "
                + (firstLayout.key() + 1)
                + (options.rowAsJson
                        ? ", whole rows as JSON values"
                        : ", values in column " + (firstLayout.value() + 1))
                + (dialect.quotes() ? "; quotes" : "") + (dialect.escapes() ? "; escapes" : "")
                + (trim ? "; trimmed" : "");
    }
}

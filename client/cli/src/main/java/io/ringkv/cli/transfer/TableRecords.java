package io.ringkv.cli.transfer;

import io.ringkv.cli.transfer.TableRows.Cell;
import io.ringkv.cli.transfer.TableRows.Row;
import io.ringkv.client.Bytes;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Reads records from CSV or TSV, and warns of cells that can be read in another way. Used by one thread. */
final class TableRecords implements RecordParser {
    private static final Pattern TOTAL = Pattern.compile("(?i)(grand )?totals?:?");

    private final InputText text;
    private final TableDialect dialect;
    private final ImportOptions options;
    private final InputMessages messages;
    private final TableColumns.Layout layout;
    private final boolean trim;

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
        this.layout = new TableColumns(sample, text, options, messages).layout(dialect.isExport());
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
        for (Row row = rows.next(); row != null; row = rows.next()) {
            if (row.line() < layout.firstLine()
                    || (dialect.isExport() ? row.cells().isEmpty() : row.width() == 0)) {
                continue;
            }
            if (row.cells().size() == 1 && row.isComment()) {
                messages.warn("comment", "Skipped line " + row.line() + " and any other comments that begin with #.");
            } else {
                sink.accept(row.line(), record(row));
            }
        }
    }

    private TransferRecord record(Row row) {
        checkWidth(row);
        Bytes key = bytes(row, layout.key(), layout.keyEncoding());
        Bytes value = bytes(row, layout.value(), layout.valueEncoding());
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
        if (!dialect.isExport() && (TOTAL.matcher(keyCell).matches() || repeatsHeader(row, keyCell))) {
            messages.warn(
                    "total",
                    "Line " + row.line() + " (" + InputMessages.list(TableColumns.names(row, text)) + ") looks like"
                            + " a total or a header, but is imported as a record.");
        }
        return new TransferRecord(key, value);
    }

    /** As in files that were concatenated, each perhaps with a byte order mark. */
    private boolean repeatsHeader(Row row, String keyCell) {
        List<String> header = layout.header();
        return Math.max(layout.key(), layout.value()) < header.size()
                && keyCell.endsWith(header.get(layout.key()))
                && row.cells().get(layout.value()).text().equals(header.get(layout.value()));
    }

    private void checkWidth(Row row) {
        int needed = Math.max(layout.key(), layout.value()) + 1;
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
                + (layout.key() + 1) + ", values in column " + (layout.value() + 1)
                + (dialect.quotes() ? "; quotes" : "") + (dialect.escapes() ? "; escapes" : "")
                + (trim ? "; trimmed" : "");
    }
}

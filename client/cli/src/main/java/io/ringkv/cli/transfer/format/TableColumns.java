package io.ringkv.cli.transfer.format;

import io.ringkv.cli.transfer.format.TableRows.Row;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the title, the header and the columns of keys and values in the first rows of a table. Used by one thread. */
final class TableColumns {
    static final String CHOOSE = "Choose two with --key-column and --value-column, by name or by number,"
            + " or store whole rows with --key-column and --row-as-json";

    private static final Pattern NUMBER = Pattern.compile("[1-9]\\d{0,4}");
    private static final Pattern WORDS = Pattern.compile("\\p{L}[\\p{L} _()-]{0,40}");

    /** A row of these names is a header. One of other words may be data, and causes only a warning. */
    private static final Pattern USUAL_NAME = Pattern.compile("(?iu)(?:\\w{1,20}[ _-])?(?:id|name)|keys?|values?|val"
            + "|username|code|data|e-?mail|description|setting|property|parameter"
            + "|schl\u00fcssel|wert|cl\u00e9|valeur|clave|valor");

    private final List<Row> rows;
    private final InputText text;
    private final ImportOptions options;
    private final InputMessages messages;

    TableColumns(List<Row> rows, InputText text, ImportOptions options, InputMessages messages) {
        this.rows = rows;
        this.text = text;
        this.options = options;
        this.messages = messages;
    }

    /**
     * Where the records are. Columns count from 0; an absent one is -1.
     *
     * @param firstLine rows that begin above this line are skipped
     * @param header the names of the columns; empty if there is no header
     * @param maxWidth data beyond this many columns is an error
     */
    record Layout(
            long firstLine, List<String> header, int key, int value, int keyEncoding, int valueEncoding, int maxWidth) {
        /** The line of the header, or else of the first record. */
        long tableLine() {
            return header.isEmpty() ? firstLine : firstLine - 1;
        }
    }

    /** Whether the row has the column names of the options, or else "key" and "value". */
    static boolean hasNames(Row row, InputText text, ImportOptions options) {
        List<String> wanted = chosenNames(options);
        List<String> names = names(row, text);
        return (wanted.isEmpty() ? List.of("key", "value") : wanted)
                .stream().allMatch(name -> indexOf(names, name) >= 0);
    }

    /** The cells up to the last one that is not blank, as a person reads them. */
    static List<String> names(Row row, InputText text) {
        return row.cells().stream()
                .limit(row.width())
                .map(cell -> text.readable(cell.text()).strip())
                .toList();
    }

    private static List<String> chosenNames(ImportOptions options) {
        if (options.rowAsJson && options.keyColumn == null) {
            return List.of("key");
        }
        return Stream.of(options.keyColumn, options.valueColumn)
                .filter(column -> column != null && !NUMBER.matcher(column).matches())
                .toList();
    }

    private static int indexOf(List<String> names, String name) {
        int exact = names.indexOf(name);
        return exact >= 0
                ? exact
                : IntStream.range(0, names.size())
                        .filter(i -> names.get(i).equalsIgnoreCase(name))
                        .findFirst()
                        .orElse(-1);
    }

    /** In an export, every row is a record unless an option says otherwise. */
    Layout layout(boolean isExport) {
        int first = find(row -> !isTitle(row));
        int header = header(first, isExport);
        if (header >= 0) {
            warnOfTitle(header);
            return columns(rows.get(header), true);
        }
        if (options.rowAsJson) {
            throw InputMessages.malformed(
                    1, "is not a header, which --row-as-json needs", "Add one, or pass --separator");
        }
        int start = isExport ? 0 : endOfTitle(first);
        warnOfTitle(start);
        Row row =
                rows.stream().skip(start).filter(r -> r.width() > 0).findFirst().orElse(null);
        if (row == null || isExport) {
            return columns(new Row(0, List.of()), false);
        }
        Layout layout = columns(row, false);
        List<String> names = names(row, text);
        if (options.header == null
                && names.size() > 1
                && names.stream().allMatch(name -> WORDS.matcher(name).matches())) {
            warnOfHeader(row);
        }
        return layout;
    }

    private int find(Predicate<Row> wanted) {
        return IntStream.range(0, rows.size())
                .filter(i -> wanted.test(rows.get(i)))
                .findFirst()
                .orElse(-1);
    }

    /** Whether the row can be above the table. */
    private boolean isTitle(Row row) {
        return options.skipLines != null
                ? row.width() == 0
                : row.isComment()
                        || row.cells().stream().filter(cell -> !cell.isBlank()).count() < 2;
    }

    /** Returns the index of the header, or -1. {@code first} is that of the first row below any title. */
    private int header(int first, boolean isExport) {
        int named = Boolean.FALSE.equals(options.header) ? -1 : find(row -> hasNames(row, text, options));
        List<String> chosen = chosenNames(options);
        if (named < 0 && !chosen.isEmpty()) {
            Row row = first < 0 ? new Row(1, List.of()) : rows.get(first);
            throw InputMessages.malformed(
                    row.line(),
                    "is not a header with " + InputMessages.list(chosen)
                            + (first < 0 ? "" : ": its cells are " + InputMessages.list(names(row, text))),
                    CHOOSE);
        }
        if (options.header != null || options.rowAsJson || !chosen.isEmpty()) {
            return Boolean.FALSE.equals(options.header) ? -1 : named >= 0 && !chosen.isEmpty() ? named : first;
        }
        int header = named < 0 && first >= 0 && hasUsualNames(rows.get(first)) ? first : named;
        if (header < 0) {
            return -1;
        }
        Row row = rows.get(header);
        if (isExport) {
            warnOfHeader(row);
            return -1;
        }
        String cells = " (" + InputMessages.list(names(row, text)) + ")";
        if (first >= 0 && header > first) {
            throw InputMessages.malformed(
                    row.line(),
                    "looks like a header" + cells + ", but line "
                            + rows.get(first).line() + " looks like a record",
                    "Pass --skip-lines " + (row.line() - 1) + " if it is the header, or --no-header if it is a record");
        }
        messages.warn(
                "header", "Skipped line " + row.line() + ", a header" + cells + ". To import it, pass --no-header.");
        return header;
    }

    private boolean hasUsualNames(Row row) {
        List<String> names = names(row, text);
        return names.stream().filter(name -> USUAL_NAME.matcher(name).matches()).count() >= 2
                && names.stream()
                        .allMatch(name -> name.isEmpty() || WORDS.matcher(name).matches());
    }

    /** Without a header, a title must be a comment or be set off by an empty row: else it may be a damaged record. */
    private int endOfTitle(int first) {
        int end = 0;
        int titleColumns = 0;
        for (int i = 0; i < first; i++) {
            Row row = rows.get(i);
            // A spreadsheet pads a title and an empty row alike. "a," above an empty line is a record.
            boolean setsOff = row.width() == 0 && Math.max(1, row.cells().size()) >= titleColumns;
            if (setsOff || (row.isComment() && titleColumns < 2)) {
                end = i + 1;
                titleColumns = 0;
            } else {
                titleColumns = Math.max(titleColumns, row.cells().size());
            }
        }
        return end;
    }

    private void warnOfTitle(int end) {
        rows.stream().limit(end).filter(row -> row.width() > 0).findFirst().ifPresent(title -> {
            long last = rows.get(end).line() - 1;
            messages.warn(
                    "title",
                    "Skipped " + (title.line() == last ? "line " : "lines " + title.line() + " to ") + last
                            + " above the table (" + InputMessages.list(names(title, text))
                            + "). To choose the number of lines, pass --skip-lines.");
        });
    }

    private void warnOfHeader(Row row) {
        messages.warn(
                "header",
                "Line " + row.line() + " (" + InputMessages.list(names(row, text)) + ") is imported as a record. If it"
                        + " is a header, pass --header" + (row.line() > 1 ? " --skip-lines " + (row.line() - 1) : "")
                        + "; if not, --no-header.");
    }

    /** Chooses the columns by the header, or else by the first record. */
    private Layout columns(Row row, boolean isHeader) {
        List<String> cells = names(row, text);
        List<String> header = isHeader ? cells : List.of();
        int key = column(options.keyColumn, "key", header);
        if (options.rowAsJson) {
            return wholeRows(row, header, key);
        }
        int value = column(options.valueColumn, "value", header);
        if (key < 0 || value < 0) {
            if (cells.size() > 2) {
                throw InputMessages.malformed(
                        row.line(), "has " + cells.size() + " columns: " + InputMessages.list(cells), CHOOSE);
            }
            key = key >= 0 ? key : value == 0 ? 1 : 0;
            value = value >= 0 ? value : key == 0 ? 1 : 0;
        }
        return twoColumns(row, header, key, value);
    }

    private static Layout wholeRows(Row row, List<String> header, int key) {
        if (key >= header.size()) {
            throw InputMessages.malformed(row.line(), "has only " + header.size() + " columns", "Correct --key-column");
        }
        Set<String> seen = new HashSet<>();
        for (String name : header) {
            if (!seen.add(name)) {
                throw InputMessages.malformed(
                        row.line(),
                        "has two columns named \"" + InputMessages.excerpt(name) + "\"",
                        "Rename one: the fields of a JSON object must differ");
            }
        }
        return new Layout(row.line() + 1, header, key, -1, -1, -1, header.size());
    }

    /** Whether a row contains the names that the header gives to the columns of keys and values. */
    boolean resemblesHeader(Row row, Layout layout) {
        List<String> header = layout.header();
        if (Math.max(layout.key(), layout.value()) >= header.size()) {
            return options.header == null && hasCell(row, "key") && hasCell(row, "value");
        }
        return hasCell(row, header.get(layout.key()))
                && (layout.value() < 0 || hasCell(row, header.get(layout.value())));
    }

    private boolean hasCell(Row row, String name) {
        return row.cells().stream()
                .anyMatch(cell -> text.readable(cell.text()).strip().equalsIgnoreCase(name));
    }

    /**
     * Returns the layout below a row that is the header of a concatenated file; null for any other row. Such a header
     * has the same names in any order, or else the names of keys and values among another number of columns.
     */
    @Nullable
    Layout afterHeader(Row row, Layout layout) {
        List<String> header = layout.header();
        if (Math.max(layout.key(), layout.value()) >= header.size() || !resemblesHeader(row, layout)) {
            return null;
        }
        List<String> names = names(row, text);
        boolean otherWidth = row.cells().size() < header.size() || names.size() > header.size();
        int key = indexOf(names, header.get(layout.key()));
        int value = layout.value() < 0 ? -1 : indexOf(names, header.get(layout.value()));
        if (names.equals(header)) {
            return layout;
        }
        if (key < 0
                || (value < 0 && !options.rowAsJson)
                || endsWithHeader(names, header)
                || (!otherWidth && header.stream().anyMatch(name -> indexOf(names, name) < 0))) {
            return null;
        }
        return options.rowAsJson ? wholeRows(row, names, key) : twoColumns(row, names, key, value);
    }

    /** Whether the cells are a record and a header in one line, as after a file without a final line break. */
    static boolean endsWithHeader(List<String> cells, List<String> header) {
        int last = header.size() - 1;
        return last > 0
                && cells.size() > header.size()
                && cells.size() <= 2 * last + 1
                && cells.get(cells.size() - header.size()).contains(header.get(0))
                && cells.subList(cells.size() - last, cells.size()).equals(header.subList(1, header.size()));
    }

    private Layout twoColumns(Row row, List<String> header, int key, int value) {
        boolean isHeader = !header.isEmpty();
        boolean bothChosen = options.keyColumn != null && options.valueColumn != null;
        // A column "encoding" alone is too common a name to be that of an export.
        boolean encoded =
                header.contains(FieldEncodings.KEY_ENCODING) && header.contains(FieldEncodings.VALUE_ENCODING);
        int keyEncoding = encoded ? header.indexOf(FieldEncodings.KEY_ENCODING) : -1;
        int valueEncoding = encoded ? header.indexOf(FieldEncodings.VALUE_ENCODING) : -1;
        List<String> ignored = new ArrayList<>();
        for (int i = 0; i < header.size(); i++) {
            if (i != key && i != value && i != keyEncoding && i != valueEncoding) {
                ignored.add(header.get(i));
            }
        }
        if (!ignored.isEmpty() && !bothChosen) {
            messages.warn("columns", "Ignoring the columns " + InputMessages.list(ignored) + ". " + CHOOSE + ".");
        }
        int maxWidth = bothChosen && !isHeader ? Integer.MAX_VALUE : Math.max(header.size(), Math.max(key, value) + 1);
        return new Layout(row.line() + (isHeader ? 1 : 0), header, key, value, keyEncoding, valueEncoding, maxWidth);
    }

    private static int column(@Nullable String chosen, String usualName, List<String> header) {
        return chosen != null && NUMBER.matcher(chosen).matches()
                ? Integer.parseInt(chosen) - 1
                : indexOf(header, chosen == null ? usualName : chosen);
    }
}

package io.ringkv.cli.transfer.format;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import de.siegmar.fastcsv.reader.FieldModifier;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Splits CSV or TSV into rows of bounded size, with FastCSV. Lines end in LF, CRLF or CR. Used by one thread. */
final class TableRows {
    static final int MAX_COLUMNS = 16_384;

    private static final int SAMPLE_ROWS = 50;
    private static final int SAMPLE_CHARS = 1 << 20;

    /** FastCSV cannot turn quoting off, but no cell begins with a low surrogate. */
    private static final char NO_QUOTE = Character.MIN_LOW_SURROGATE;

    private final List<Cell> cells = new ArrayList<>();
    private final CsvReader<CsvRecord> reader;
    private int linesToSkip;

    record Cell(String text, boolean quoted) {
        boolean isBlank() {
            return quoted ? text.isEmpty() : text.isBlank();
        }
    }

    /** The cells of a row, and the line in which it begins. An empty line has no cells. */
    record Row(long line, List<Cell> cells) {
        /** The number of columns up to the last cell that is not blank. */
        int width() {
            int width = cells.size();
            while (width > 0 && cells.get(width - 1).isBlank()) {
                width--;
            }
            return width;
        }

        /** Whether the row is a comment, unlike the one of a key such as {@code #fff}. */
        boolean isComment() {
            return !cells.isEmpty()
                    && !cells.get(0).quoted()
                    && cells.get(0).text().startsWith(cells.size() == 1 ? "#" : "# ");
        }
    }

    /** The caller closes {@code in}. */
    TableRows(Reader in, char separator, boolean quotes, int linesToSkip) {
        FieldModifier collector = new FieldModifier() {
            @Override
            public String modify(long line, int index, boolean quoted, String field) {
                cells.add(new Cell(field, quoted));
                return field;
            }
        };
        CsvRecordHandler handler = CsvRecordHandler.builder()
                .maxFields(MAX_COLUMNS)
                .maxFieldSize(RecordParser.MAX_RECORD_CHARS)
                .maxRecordSize(RecordParser.MAX_RECORD_CHARS)
                .fieldModifier(collector)
                .build();
        this.reader = CsvReader.builder()
                .fieldSeparator(separator)
                .quoteCharacter(quotes ? '"' : NO_QUOTE)
                .trimWhitespacesAroundQuotes(quotes && separator != '\t')
                .allowUnclosedQuote(false)
                .skipEmptyLines(false)
                .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
                .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
                .maxBufferSize(RecordParser.MAX_RECORD_CHARS)
                .build(handler, in);
        this.linesToSkip = linesToSkip;
    }

    /**
     * Returns the next row; null at the end of the input or of its preview.
     *
     * @throws RingKvException INPUT_MALFORMED for a misplaced quote or a row above a limit
     */
    @Nullable
    Row next() throws IOException {
        cells.clear();
        try {
            if (linesToSkip > 0) {
                reader.skipLines(linesToSkip);
                linesToSkip = 0;
            }
            Iterator<CsvRecord> records = reader.iterator();
            return records.hasNext() ? new Row(records.next().getStartingLineNumber(), List.copyOf(cells)) : null;
        } catch (UncheckedIOException e) {
            if (e.getCause() instanceof ImportInput.EndOfPreview) {
                return null;
            }
            throw e.getCause() == null ? new IOException(e) : e.getCause();
        } catch (CsvParseException e) {
            throw RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                    .sentence("The table is malformed")
                    .reason(InputMessages.printable(String.valueOf(e.getMessage())))
                    .advice("Correct the line. If quotes are part of the data, pass --no-quotes")
                    .build();
        }
    }

    /** Adds the next few rows to the list. If one is malformed, the list has those before it. */
    void sample(List<Row> rows) throws IOException {
        long chars = 0;
        while (rows.size() < SAMPLE_ROWS && chars < SAMPLE_CHARS) {
            Row row = next();
            if (row == null) {
                return;
            }
            rows.add(row);
            chars += row.cells().stream()
                    .mapToLong(cell -> cell.text().length() + 1L)
                    .sum();
        }
    }
}

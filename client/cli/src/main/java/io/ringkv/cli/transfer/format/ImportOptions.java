package io.ringkv.cli.transfer.format;

import static io.ringkv.cli.command.RingKvTask.refuseIf;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that override what {@code import} detects in its input. Null means "detect". */
public final class ImportOptions {
    enum Format {
        JSONL,
        JSON,
        OBJECT,
        ETCD,
        CONSUL,
        ENV,
        PROPERTIES,
        TSV,
        CSV;

        boolean isTable() {
            return this == TSV || this == CSV;
        }

        boolean isSettings() {
            return this == ENV || this == PROPERTIES;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(
            names = "--format",
            description =
                    "Input format: ${COMPLETION-CANDIDATES}. jsonl is records only, json any of the JSON forms,"
                            + " object a JSON object whose fields are the keys. Default: detected from the content and the file name.")
    @Nullable
    Format format;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "Character encoding, such as windows-1252 or utf-16le; binary stores the bytes as they are."
                    + " Default: UTF-8, or UTF-16 if detected.")
    @Nullable
    String encoding;

    @Option(names = "--gzip", negatable = true, description = "Whether the input is compressed.")
    @Nullable
    Boolean gzip;

    @Option(
            names = "--separator",
            paramLabel = "CHAR",
            description = "The character between columns, or the word tab. Default: tab, comma or semicolon.")
    @Nullable
    String separator;

    @Option(names = "--skip-lines", paramLabel = "N", description = "The number of lines above the table.")
    @Nullable
    Integer skipLines;

    @Option(names = "--header", negatable = true, description = "Whether the first row names the columns.")
    @Nullable
    Boolean header;

    @Option(
            names = "--key-column",
            paramLabel = "COLUMN",
            description = "The column or JSON field with the keys: a name, or a column number from 1.")
    @Nullable
    String keyColumn;

    @Option(names = "--value-column", paramLabel = "COLUMN", description = "The column or JSON field with the values.")
    @Nullable
    String valueColumn;

    @Option(
            names = "--row-as-json",
            description = "Store each whole row as a JSON object whose fields are named by the header.")
    boolean rowAsJson;

    @Option(
            names = "--quotes",
            negatable = true,
            description = "Whether double quotes enclose a cell, as spreadsheets write it, or are part of it.")
    @Nullable
    Boolean quotes;

    @Option(
            names = "--escapes",
            negatable = true,
            description = "Whether \\t \\n \\r \\\\ in a table are escapes, or backslashes are literal.")
    @Nullable
    Boolean escapes;

    @Option(names = "--trim", negatable = true, description = "Whether to remove spaces around unquoted cells.")
    @Nullable
    Boolean trim;

    @Option(names = "--with-ttls", description = "Give the keys the TTLs that 'ringkv export --with-ttls' has written.")
    boolean withTtls;

    boolean choosesColumns() {
        return keyColumn != null || valueColumn != null || rowAsJson;
    }

    /** Whether an option rules out a file of {@code KEY=VALUE} lines. */
    boolean describesTable() {
        return choosesColumns()
                || header != null
                || quotes != null
                || escapes != null
                || trim != null
                || (separator != null && !separator.equals("="));
    }

    int linesToSkip() {
        return skipLines == null ? 0 : skipLines;
    }

    /** Refuses options that no input can satisfy. */
    void validate() {
        refuseIf(withTtls && rowAsJson, "--with-ttls cannot be combined with --row-as-json");
        refuseIf(linesToSkip() < 0, "--skip-lines " + skipLines + " is negative");
        refuseIf(
                rowAsJson && (valueColumn != null || Boolean.FALSE.equals(header) || format == Format.OBJECT),
                "--row-as-json cannot be combined with --value-column, --no-header or --format object");
    }
}

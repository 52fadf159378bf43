package io.ringkv.cli.transfer.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.QuoteStrategies;
import io.ringkv.client.Bytes;
import io.ringkv.common.text.TextEncoding;
import io.ringkv.support.json.JsonTree;
import java.io.StringWriter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The formats that export writes. Each can represent arbitrary bytes. Stateless. */
public enum TransferFormat {
    /**
     * {@code {"key": "k", "value": "v"}} on each line: text as text, other bytes as base64 with {@code "keyEncoding":
     * "base64"} for the key or {@code "encoding": "base64"} for the value.
     */
    JSONL("", ""),
    /** Key, tab, value, with {@link TsvEscapes}. */
    TSV("", ""),
    /** An array of the objects of {@link #JSONL}. */
    JSON("[", "\n]\n"),
    /** RFC 4180 with {@link FieldEncodings}. Excel reads UTF-8 only after a byte order mark. */
    CSV(
            TextEncoding.BYTE_ORDER_MARK + "key,value," + FieldEncodings.KEY_ENCODING + ","
                    + FieldEncodings.VALUE_ENCODING + "\r\n",
            "");

    private static final String GZIP = ".gz";
    private static final Bytes BYTE_ORDER_MARK = Bytes.utf8(String.valueOf(TextEncoding.BYTE_ORDER_MARK));

    private final String start;
    private final String end;

    TransferFormat(String start, String end) {
        this.start = start;
        this.end = end;
    }

    /** What precedes the first record. */
    public byte[] start() {
        return start.getBytes(UTF_8);
    }

    /** What follows the last record. */
    public byte[] end() {
        return end.getBytes(UTF_8);
    }

    /** A record with what separates it from the others. */
    public byte[] write(TransferRecord record, boolean first) {
        return switch (this) {
            case JSONL -> (JsonTree.compact(record.json()) + "\n").getBytes(UTF_8);
            case JSON -> ((first ? "\n" : ",\n") + JsonTree.compact(record.json())).getBytes(UTF_8);
            case CSV -> csv(record).getBytes(UTF_8);
            case TSV -> {
                // Import skips empty lines, but strips a byte order mark from line 1.
                String gap = first && record.key().startsWith(BYTE_ORDER_MARK) ? "\n" : "";
                yield (gap + escaped(record.key()) + "\t" + escaped(record.value()) + "\n").getBytes(ISO_8859_1);
            }
        };
    }

    private static String csv(TransferRecord record) {
        FieldEncodings.Encoded key = FieldEncodings.forSpreadsheet(record.key());
        FieldEncodings.Encoded value = FieldEncodings.forSpreadsheet(record.value());
        StringWriter row = new StringWriter();
        CsvWriter.builder()
                .quoteStrategy(QuoteStrategies.NON_EMPTY)
                .bufferSize(0)
                .build(row)
                .writeRecord(key.text(), value.text(), key.encoding(), value.encoding());
        return row.toString();
    }

    private static String escaped(Bytes bytes) {
        return TsvEscapes.encode(new String(bytes.toByteArray(), ISO_8859_1));
    }

    /** The format that the extension of a file name asks for, before any {@code .gz}; null if there is none. */
    public static @Nullable TransferFormat ofFileName(String name) {
        String plain = isGzipName(name) ? name.substring(0, name.length() - GZIP.length()) : name;
        return switch (plain.substring(Math.max(0, plain.lastIndexOf('.'))).toLowerCase(Locale.ROOT)) {
            case ".jsonl", ".ndjson" -> JSONL;
            case ".json" -> JSON;
            case ".tsv", ".tab" -> TSV;
            case ".csv" -> CSV;
            default -> null;
        };
    }

    public static boolean isGzipName(String name) {
        return name.toLowerCase(Locale.ROOT).endsWith(GZIP);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

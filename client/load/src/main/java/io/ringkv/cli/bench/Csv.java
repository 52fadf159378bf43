package io.ringkv.cli.bench;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats benchmark results as comma-separated values. Stateless. */
public final class Csv {
    private Csv() {}

    /** A header with the keys of the first row, then one line per row. All rows have the same keys. */
    static String of(List<Map<String, @Nullable Object>> rows) {
        return line(rows.get(0).keySet())
                + rows.stream().map(row -> line(row.values())).collect(Collectors.joining());
    }

    /** One line with its line break. Null is an empty field, and fractions have four decimals in every locale. */
    public static String line(Collection<? extends @Nullable Object> fields) {
        return fields.stream().map(Csv::field).collect(Collectors.joining(",", "", "\n"));
    }

    private static String field(@Nullable Object value) {
        if (value instanceof Double number) {
            return String.format(Locale.ROOT, "%.4f", number);
        }
        String text = value == null ? "" : value.toString();
        return text.chars().anyMatch(c -> ",\"\r\n".indexOf(c) >= 0) ? '"' + text.replace("\"", "\"\"") + '"' : text;
    }
}

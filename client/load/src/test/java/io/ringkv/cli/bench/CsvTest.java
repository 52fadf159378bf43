package io.ringkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class CsvTest {
    @Test
    void writesAHeaderAndPlainNumbers() {
        Map<String, @Nullable Object> row = new LinkedHashMap<>();
        row.put("clients", 4);
        row.put("cpu", null);
        row.put("rate", 12_345_678.5);

        assertThat(Csv.of(List.of(row))).isEqualTo("clients,cpu,rate\n4,,12345678.5000\n");
    }

    @Test
    void quotesOnlyTheFieldsThatNeedIt() {
        assertThat(Csv.line(List.of("a b", "a,b", "a\"b", "a\nb"))).isEqualTo("a b,\"a,b\",\"a\"\"b\",\"a\nb\"\n");
    }
}

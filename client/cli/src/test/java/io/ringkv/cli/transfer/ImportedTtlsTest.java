package io.ringkv.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.transfer.format.TransferFormat;
import io.ringkv.cli.transfer.format.TransferRecord;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expiry;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ImportedTtlsTest {
    private static final List<TransferRecord> RECORDS = List.of(
            new TransferRecord(Bytes.utf8("a"), Bytes.utf8("1")),
            new TransferRecord(Bytes.utf8("b"), Bytes.utf8("2"), Optional.of(Expiry.after(Duration.ofMillis(1_500)))),
            new TransferRecord(
                    Bytes.utf8("c"), Bytes.utf8("3"), Optional.of(Expiry.at(Instant.ofEpochSecond(2_000_000_000)))));

    @Test
    void keepsExportedTtlsOnRequestAndOtherwiseSaysThatItDropsThem() throws InterruptedException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        RECORDS.forEach(record -> file.writeBytes(TransferFormat.JSONL.write(record, false)));

        assertThat(Imported.of(file.toByteArray(), "-", "--with-ttls")).isEqualTo(new Imported(RECORDS, "", false));
        Imported dropped = Imported.of(file.toByteArray(), "-");
        assertThat(dropped.records())
                .hasSize(3)
                .allMatch(record -> record.expiry().isEmpty());
        assertThat(dropped.messages()).startsWith("Dropping the TTL in line 2").containsOnlyOnce("--with-ttls");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "0",
                "-1",
                "1.5",
                "\"1h\"",
                "[]",
                "9223372036854775807",
                "1, \"deadlineMillis\": 1",
                "null, \"deadlineMillis\": -9223372036854775808",
                "null, \"deadlineMillis\": 9223372036854775807"
            })
    void refusesAnInvalidTtlWithItsLine(String ttl) throws InterruptedException {
        Imported result = withTtls("\n{\"key\": \"k\", \"value\": \"v\", \"ttlMillis\": " + ttl + "}");

        assertThat(result.refused()).isTrue();
        assertThat(result.messages()).contains("Line 2 has");
    }

    @Test
    void refusesAFormatWithoutTtlsButNotAnEmptyExport() throws InterruptedException {
        assertThat(withTtls("key,value,ttlMillis\na,1,5\n").messages()).contains("needs JSON records");
        assertThat(withTtls("").refused()).isFalse();
    }

    private static Imported withTtls(String text) throws InterruptedException {
        return Imported.of(text.getBytes(StandardCharsets.UTF_8), "-", "--with-ttls");
    }
}

package io.ringkv.cli.transfer.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.transfer.Imported;
import io.ringkv.client.Bytes;
import io.ringkv.common.DamagedBytes;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class TransferFormatTest {
    private static final int ROUNDS = 200 * Integer.getInteger("ringkv.fuzz.times", 1);

    /** Bytes that could be taken for a header, a comment, quoting, a formula, JSON, gzip or a byte order mark. */
    private static final List<String> PIECES = List.of(
            "key",
            "value",
            "id",
            "a",
            "1",
            " ",
            "\t",
            "\n",
            "\r",
            "\\",
            "\"",
            "'",
            ",",
            ";",
            "# ",
            "=",
            "-",
            "{",
            "[",
            "{\"",
            "```",
            "sep=;",
            "\0",
            "\u00ff\u00fe",
            "\u00fe\u00ff",
            "\u00ef\u00bb\u00bf",
            "\u001f\u008b",
            "PK\3\4",
            "\u00c3\u00a4",
            "\u00fb",
            "\u00f0\u0090\u0080\u0080");

    private final long seed = Long.getLong("ringkv.seed", System.nanoTime());
    private final SplittableRandom random = new SplittableRandom(seed);

    @ParameterizedTest
    @EnumSource(TransferFormat.class)
    void everyExportImportsUnchanged(TransferFormat format) throws InterruptedException {
        for (int round = 0; round < ROUNDS; round++) {
            List<TransferRecord> records = records();

            Imported imported = Imported.of(export(format, records), "data." + format);

            assertThat(imported.records())
                    .as("seed %d, round %d: %s", seed, round, imported.messages())
                    .isEqualTo(records);
        }
    }

    @ParameterizedTest
    @EnumSource(TransferFormat.class)
    void damagedInputIsReadOrRefusedWithPrintableText(TransferFormat format) throws InterruptedException {
        for (int round = 0; round < ROUNDS; round++) {
            byte[] damaged = DamagedBytes.of(export(format, records()), random);

            assertThat(Imported.of(damaged, "-").messages())
                    .as("seed %d, round %d", seed, round)
                    .doesNotContainPattern("\\p{Cc}");
        }
    }

    @Test
    void textStaysReadable() {
        List<TransferRecord> records = List.of(record("gr\u00fc\u00dfe", "a\tb"), record("x", ""));

        assertThat(new String(export(TransferFormat.JSONL, records), UTF_8))
                .isEqualTo("{\"key\":\"gr\u00fc\u00dfe\",\"value\":\"a\\tb\"}\n{\"key\":\"x\",\"value\":\"\"}\n");
        assertThat(new String(export(TransferFormat.TSV, records), UTF_8)).isEqualTo("gr\u00fc\u00dfe\ta\\tb\nx\t\n");
        assertThat(new String(export(TransferFormat.CSV, records), UTF_8))
                .isEqualTo("\ufeffkey,value,keyEncoding,encoding\r\n\"gr\u00fc\u00dfe\",\"a\tb\",,\r\n\"x\",,,\r\n");
    }

    @Test
    void noCsvCellBeginsAFormula() {
        assertThat(csv(record("@a", "=1+1"))).isEqualTo("\"'@a\",\"'=1+1\",\"apostrophe\",\"apostrophe\"\r\n");
        assertThat(csv(record("a", "x;+1\n -2"))).isEqualTo("\"a\",\"x;'+1\n' -2\",,\"apostrophe\"\r\n");
        assertThat(csv(new TransferRecord(Bytes.utf8("a"), Bytes.wrap(new byte[] {(byte) 0xf8}))))
                .isEqualTo("\"a\",\"'+A==\",,\"base64\"\r\n");
    }

    @Test
    void theFileNameChoosesTheFormat() {
        assertThat(TransferFormat.ofFileName("dir.tsv/A.CSV")).isEqualTo(TransferFormat.CSV);
        assertThat(TransferFormat.ofFileName("a.json.GZ")).isEqualTo(TransferFormat.JSON);
        assertThat(TransferFormat.ofFileName("dir.tsv/csv")).isNull();
    }

    private static String csv(TransferRecord record) {
        return new String(TransferFormat.CSV.write(record, true), UTF_8);
    }

    private static TransferRecord record(String key, String value) {
        return new TransferRecord(Bytes.utf8(key), Bytes.utf8(value));
    }

    private static byte[] export(TransferFormat format, List<TransferRecord> records) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(format.start());
        for (int i = 0; i < records.size(); i++) {
            out.writeBytes(format.write(records.get(i), i == 0));
        }
        out.writeBytes(format.end());
        return out.toByteArray();
    }

    private List<TransferRecord> records() {
        List<TransferRecord> records = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            records.add(new TransferRecord(bytes(1), bytes(0)));
        }
        records.sort(Comparator.comparing(TransferRecord::key));
        return records;
    }

    private Bytes bytes(int fewestPieces) {
        StringBuilder bytes = new StringBuilder();
        for (int i = random.nextInt(fewestPieces, 4); i > 0; i--) {
            bytes.append(PIECES.get(random.nextInt(PIECES.size())));
        }
        return Bytes.wrap(bytes.toString().getBytes(ISO_8859_1));
    }
}

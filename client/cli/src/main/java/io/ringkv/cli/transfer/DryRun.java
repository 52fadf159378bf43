package io.ringkv.cli.transfer;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.Table;
import io.ringkv.cli.transfer.format.InputMessages;
import io.ringkv.cli.transfer.format.RecordSource;
import io.ringkv.cli.transfer.format.TransferRecord;
import io.ringkv.client.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Collects and prints what an import would write: the first records, and the number and digest of all. */
final class DryRun implements RecordSource.Sink {
    private static final int SHOWN_RECORDS = 10;

    private final List<TransferRecord> first = new ArrayList<>();
    private final DataDigest digest = new DataDigest();

    @Override
    public void accept(long line, TransferRecord record) {
        digest.add(record);
        if (first.size() < SHOWN_RECORDS) {
            first.add(record);
        }
    }

    void print(String format, Console console) {
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("dryRun", true);
            document.put("format", format);
            document.put("records", digest.count());
            document.put("digest", digest.hex());
            document.put("first", first.stream().map(TransferRecord::json).toList());
            console.document(document);
            return;
        }
        console.line("format: " + format);
        Table table = new Table("KEY", "VALUE");
        first.forEach(record -> table.row(excerpt(record.key()), excerpt(record.value())));
        console.table(table);
        console.line("would import " + digest.count() + " records  digest " + digest.hex());
    }

    private static String excerpt(Bytes bytes) {
        return InputMessages.excerpt(ByteText.visible(bytes));
    }
}

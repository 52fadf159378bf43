package io.ringkv.cli.transfer;

import io.ringkv.cli.transfer.format.ImportInput;
import io.ringkv.cli.transfer.format.ImportOptions;
import io.ringkv.cli.transfer.format.ImportReader;
import io.ringkv.cli.transfer.format.InputMessages;
import io.ringkv.cli.transfer.format.TransferRecord;
import io.ringkv.common.error.RingKvException;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;

/**
 * What the readers of an import make of an input.
 *
 * @param messages the warnings, and last the error if there is one
 */
public record Imported(List<TransferRecord> records, String messages, boolean refused) {
    public static Imported of(byte[] content, String name, String... arguments) throws InterruptedException {
        return of(new ByteArrayInputStream(content), name, arguments);
    }

    public static Imported of(InputStream content, String name, String... arguments) throws InterruptedException {
        ImportOptions options = new ImportOptions();
        new CommandLine(options).setCaseInsensitiveEnumValuesAllowed(true).parseArgs(arguments);
        List<TransferRecord> records = new ArrayList<>();
        StringBuilder messages = new StringBuilder();
        try {
            ImportReader reader =
                    ImportReader.of(ImportInput.of(content), name, options, new InputMessages(messages::append));
            reader.check((line, record) -> {});
            reader.read((line, record) -> records.add(record));
            return new Imported(records, messages.toString(), false);
        } catch (RingKvException e) {
            return new Imported(records, messages + e.getMessage(), true);
        }
    }

    /** The records as {@code key=value}. */
    public List<String> pairs() {
        return records.stream()
                .map(record -> record.key().toUtf8() + "=" + record.value().toUtf8())
                .toList();
    }
}

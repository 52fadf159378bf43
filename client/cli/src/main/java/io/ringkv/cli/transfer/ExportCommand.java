package io.ringkv.cli.transfer;

import io.ringkv.cli.ClientCommand;
import io.ringkv.cli.Console;
import io.ringkv.cli.hint.Wildcards;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.KeyValue;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code ringkv export [FILE]}. */
@Command(
        name = "export",
        description = {
            "Export all keys and values in key order, as JSON lines, JSON, TSV or CSV that 'ringkv import' can read.",
            "Prints the number of records and an order-independent digest (to standard error if the"
                    + " data goes to standard output). The export is not a snapshot: a key that changes "
                    + "meanwhile may appear with its old or new value. TTLs and leases are not exported."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv export backup.jsonl",
            "  ringkv export backup.jsonl.gz",
            "  ringkv export --prefix user/ users.csv",
            "  ringkv export --prefix user/ --format tsv > users.tsv",
            "  ringkv export --digest-only"
        })
public final class ExportCommand extends ClientCommand {
    @Mixin
    private final ExportOutput output = new ExportOutput();

    @Override
    protected Duration defaultTimeout() {
        return Duration.ofSeconds(30);
    }

    @Override
    protected ClientOptions.Builder clientOptions() {
        return super.clientOptions().oneShot(false);
    }

    @Override
    protected int run(RingKvClient client, Console console) throws IOException {
        output.write(sink -> scan(client, sink, console), context(), console);
        return 0;
    }

    private void scan(RingKvClient client, ExportOutput.Sink sink, Console console) throws IOException {
        try (Scan scan =
                client.blocking().scan(ScanRequest.prefix(output.prefix()).withTimeout(timeout()))) {
            if (!scan.hasNext()) {
                Wildcards.hint(output.prefix(), console);
            }
            while (scan.hasNext()) {
                KeyValue entry = scan.next();
                sink.accept(entry.key(), entry.value());
            }
        }
    }
}

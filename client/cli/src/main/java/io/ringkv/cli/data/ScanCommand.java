package io.ringkv.cli.data;

import io.ringkv.cli.Console;
import io.ringkv.client.Consistency;
import io.ringkv.client.RingKvClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code ringkv scan [PREFIX]}. */
@Command(
        name = "scan",
        description = "Print keys in order, across all shards. The result is not a snapshot: concurrent "
                + "changes may or may not appear.",
        footer = {
            "",
            "Examples:",
            "  ringkv scan user/",
            "  ringkv scan --start a --end b --limit 100 --keys-only",
            "  ringkv scan -o jsonl > everything.jsonl"
        })
public final class ScanCommand extends RangeCommand {
    @Mixin
    private final KeyListing listing = new KeyListing();

    @Override
    int read(RingKvClient client, Consistency consistency, Console console) {
        listing.print(client, range(consistency), console);
        return 0;
    }
}

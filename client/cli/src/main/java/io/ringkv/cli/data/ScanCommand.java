package io.ringkv.cli.data;

import io.ringkv.cli.Console;
import io.ringkv.cli.hint.Wildcards;
import io.ringkv.client.Consistency;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code ringkv scan [PREFIX]}. */
@Command(
        name = "scan",
        description = "Print keys in order, across all shards. Without --snapshot, concurrent "
                + "changes may or may not appear.",
        footer = {
            "",
            "Examples:",
            "  ringkv scan user/",
            "  ringkv scan --start a --end b --limit 100 --keys-only",
            "  ringkv scan account/ --snapshot",
            "  ringkv scan -o jsonl > everything.jsonl"
        })
public final class ScanCommand extends RangeCommand {
    @Mixin
    private final KeyListing listing = new KeyListing();

    @Option(
            names = "--snapshot",
            description =
                    "Print the keys as they all were at one instant. Pauses the writes of the whole cluster briefly, as a backup does.")
    private boolean snapshot;

    @Override
    protected Duration defaultTimeout() {
        return snapshot ? Duration.ofSeconds(60) : DEFAULT_TIMEOUT;
    }

    @Override
    int read(RingKvClient client, Consistency consistency, Console console) {
        ScanRequest range = range(consistency);
        long printed = snapshot ? printSnapshot(client, consistency, console) : listing.print(client, range, console);
        if (printed == 0) {
            Wildcards.hint(range.prefix(), console);
            if (range.prefix().asUtf8().orElse("").equals("0")) {
                console.say("The argument is a key prefix, not a cursor. To list all keys, use ringkv scan.");
            }
        }
        return 0;
    }

    private long printSnapshot(RingKvClient client, Consistency consistency, Console console) {
        if (consistency != Consistency.LINEARIZABLE) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "--snapshot is linearizable; leave out --consistency");
        }
        ScanRequest request = listing.restrict(range(consistency), console);
        try (Cut cut = Cut.take(Shards.of(client), timeout())) {
            return listing.print(cut.scan(request), console);
        }
    }
}

package io.ringkv.cli.data;

import io.ringkv.client.Consistency;
import io.ringkv.client.ScanRequest;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Base class of commands that read the keys of a prefix or range. */
abstract class RangeCommand extends ReadCommand {
    @Parameters(index = "0", arity = "0..1", paramLabel = "PREFIX", description = "Select the keys with this prefix.")
    private @Nullable String argument;

    @Mixin
    private final PrefixOption prefix = new PrefixOption();

    @Option(names = "--start", paramLabel = "KEY", description = "First key, inclusive.")
    private String start = "";

    @Option(names = "--end", paramLabel = "KEY", description = "End key, exclusive.")
    private String end = "";

    final ScanRequest range(Consistency consistency) {
        return range(prefix.or(argument), start, end, consistency);
    }
}

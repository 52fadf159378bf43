package io.ringkv.cli.data;

import static io.ringkv.cli.command.RingKvTask.refuseIf;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.OutputFormat;
import io.ringkv.client.KeyValue;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options and the output of the commands that print a range of keys. */
public final class KeyListing {
    private static final int DEFAULT_LIMIT = 100;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "Maximum number of keys; 0 for all. Default: " + DEFAULT_LIMIT
                    + " for a table on a terminal, otherwise all.")
    private @Nullable Long limit;

    @Option(names = "--keys-only", description = "Do not print values.")
    private boolean keysOnly;

    @Option(names = "--reverse", description = "Begin with the highest key. The bounds keep their meaning.")
    private boolean reverse;

    /** Whether any of the options is set. */
    boolean given() {
        return limit != null || keysOnly || reverse;
    }

    /** Prints the keys of the range, and returns how many there were. */
    long print(RingKvClient client, ScanRequest range, Console console) {
        try (Scan scan = client.blocking().scan(restrict(range, console))) {
            return print(scan, console);
        }
    }

    /** Returns the range with the limit and the options of the listing. */
    ScanRequest restrict(ScanRequest range, Console console) {
        refuseIf(limit != null && limit < 0, "--limit " + limit + " is negative; use 0 for all keys");
        long wanted = limit != null ? limit : isCapped(console) ? DEFAULT_LIMIT + 1 : 0;
        return range.withLimit(wanted).withKeysOnly(keysOnly).withReverse(reverse);
    }

    private boolean isCapped(Console console) {
        return limit == null && console.format() == OutputFormat.TABLE && console.isTerminal();
    }

    /** Prints the result of a {@linkplain #restrict restricted} scan, and returns the number of keys. */
    long print(Iterator<KeyValue> scan, Console console) {
        if (console.format() == OutputFormat.JSON) {
            return printDocument(scan, console);
        }
        long printed = 0;
        while (!console.readerGone() && scan.hasNext()) {
            if (isCapped(console) && printed == DEFAULT_LIMIT) {
                console.say("... more keys follow (use --limit N, or --limit 0 for all)");
                break;
            }
            printed++;
            printEntry(scan.next(), console);
        }
        return printed;
    }

    private long printDocument(Iterator<KeyValue> scan, Console console) {
        AtomicLong count = new AtomicLong();
        Iterable<Map<String, @Nullable Object>> entries = () -> new Iterator<>() {
            @Override
            public boolean hasNext() {
                return scan.hasNext();
            }

            @Override
            public Map<String, @Nullable Object> next() {
                count.incrementAndGet();
                return ReadCommand.describe(scan.next(), !keysOnly);
            }
        };
        Map<String, @Nullable Object> document = Console.document();
        document.put("entries", entries);
        document.put("count", count);
        console.largeDocument(document);
        return count.get();
    }

    void printEntry(KeyValue entry, Console console) {
        switch (console.format()) {
            case JSONL -> console.jsonLine(ReadCommand.describe(entry, !keysOnly));
            case RAW -> {
                console.bytes((keysOnly ? entry.key() : entry.value()).toByteArray());
                console.line("");
            }
            default ->
                console.line(ByteText.visible(entry.key()) + (keysOnly ? "" : "\t" + ByteText.visible(entry.value())));
        }
    }
}

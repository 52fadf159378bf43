package io.ringkv.cli.lease;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.OutputFormat;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchEvent;
import io.ringkv.client.WatchRequest;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv elect NAME VALUE} and {@code ringkv elect NAME --observe}. */
@Command(
        name = "elect",
        description = {
            "Campaign in a leader election, or observe who leads. Exit code 4 if the leadership is lost.",
            "The winner prints its fencing token and leads until interrupted. To run a command as the leader, use"
                    + " ringkv lock NAME --value VALUE."
        },
        footer = {"", "Examples:", "  ringkv elect scheduler host1:8080", "  ringkv elect scheduler --observe"})
public final class ElectCommand extends HoldingCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The election, which is a key.")
    private String name = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "VALUE", description = "What to announce as the leader.")
    private @Nullable String value;

    @Option(
            names = {"--observe", "--listen"},
            description = "Do not campaign. Print the leader's token and value, or none, now and at each change.")
    private boolean observe;

    @Override
    protected int run(RingKvClient client, Console console) throws ExecutionException {
        require(observe == (value == null), "Give either a VALUE to campaign with, or --observe");
        Bytes key = bytes(name);
        if (value != null) {
            return hold(
                    client, key, bytes(value), Duration.ZERO, console, lock -> announceAndKeep(client, lock, console));
        }
        // A watch ends when it has missed changes. The next one begins with the current leader.
        while (!console.readerGone()) {
            try (Watch watch =
                    client.blocking().watch(WatchRequest.key(key).withListing().withTimeout(timeout()))) {
                follow(watch, key, console);
            }
        }
        return 0;
    }

    private static void follow(Watch watch, Bytes key, Console console) {
        KeyValue listed = null;
        for (WatchEvent event : watch) {
            switch (event) {
                case WatchEvent.Listed current -> listed = current.entry();
                case WatchEvent.Synced _ -> print(key, listed, console);
                case WatchEvent.Put put -> print(key, put.entry(), console);
                case WatchEvent.Delete _ -> print(key, null, console);
                case WatchEvent.HistoryGone _ -> {}
            }
            if (console.readerGone()) {
                return;
            }
        }
    }

    private static void print(Bytes key, @Nullable KeyValue leader, Console console) {
        if (console.json()) {
            Map<String, @Nullable Object> object = Console.document();
            ByteText.putKey(object, key);
            object.put("token", leader == null ? null : leader.createRevision());
            if (leader != null) {
                ByteText.putValue(object, leader.value());
            }
            console.jsonLine(object);
        } else if (console.format() == OutputFormat.RAW) {
            console.bytes((leader == null ? Bytes.empty() : leader.value()).toByteArray());
            console.line("");
        } else {
            console.line(leader == null ? "none" : leader.createRevision() + "\t" + ByteText.visible(leader.value()));
        }
    }
}

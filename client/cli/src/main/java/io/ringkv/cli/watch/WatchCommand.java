package io.ringkv.cli.watch;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.data.ByteArguments;
import io.ringkv.cli.data.PrefixOption;
import io.ringkv.cli.hint.Wildcards;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.OutputFormat;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchBatch;
import io.ringkv.client.WatchCursor;
import io.ringkv.client.WatchEvent;
import io.ringkv.client.WatchRequest;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv watch KEY}. */
@Command(
        name = "watch",
        description = {
            "Print every change of a key or prefix as it happens. Exit code 4 if changes were missed.",
            "Each line has the type of the change, its revision, the key and the value. The changes of one key are in"
                    + " order. The watch continues by itself after leader changes and outages."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv watch config",
            "  ringkv watch --prefix service/ --list",
            "  ringkv watch --prefix order/ --cursor-file orders.cursor -o jsonl",
            "  ringkv watch config --from-revision 17 --limit 1"
        })
public final class WatchCommand extends ClientCommand {
    @Parameters(index = "0", arity = "0..1", paramLabel = "KEY", description = "The key.")
    private @Nullable String key;

    @Mixin
    private final PrefixOption prefix = new PrefixOption();

    @Option(names = "--list", description = "First print the keys that exist, then every change since.")
    private boolean list;

    @Option(names = "--previous", description = "Before each change, print the value that it replaced.")
    private boolean previous;

    @Option(names = "--cursor", paramLabel = "CURSOR", description = "Continue after this cursor of an earlier watch.")
    private @Nullable String cursor;

    @Option(
            names = "--from-revision",
            paramLabel = "N",
            description = "Begin with the change at this revision. Only for a single key.")
    private @Nullable Long fromRevision;

    @Option(
            names = "--cursor-file",
            paramLabel = "FILE",
            description = "Keep the cursor in this file. If the file has one, continue after it.")
    private @Nullable Path cursorFile;

    @Option(names = "--limit", paramLabel = "N", description = "Exit after this many changes. Default: 0, for never.")
    private long limit;

    @Mixin
    private final ByteArguments arguments = new ByteArguments();

    @Override
    protected int run(RingKvClient client, Console console) throws InterruptedException, ExecutionException {
        checkOptions();
        CursorFile file = cursorFile == null ? null : CursorFile.open(cursorFile);
        WatchRequest keys = prefix.given()
                ? WatchRequest.prefix(arguments.bytes(prefix.or(key)))
                : WatchRequest.key(arguments.bytes(String.valueOf(key)));
        Optional<WatchCursor> start =
                file != null && file.cursor().isPresent() ? file.cursor() : givenCursor(client, keys.key());
        try (Watch watch = client.blocking()
                .watch(new WatchRequest(keys.key(), keys.isPrefix(), list, start, timeout(), previous))) {
            if (file != null) {
                watch.initialCursor().ifPresent(file::save);
            }
            Wildcards.hint(keys.key(), console);
            console.say("Watching.");
            follow(watch, file, console);
        }
        return 0;
    }

    private void checkOptions() {
        require(key != null || prefix.given(), "Missing required parameter: 'KEY'");
        require(limit >= 0, "--limit " + limit + " is negative");
        require(
                (list ? 1 : 0) + (cursor != null ? 1 : 0) + (fromRevision != null ? 1 : 0) <= 1,
                "Give only one of --list, --cursor and --from-revision");
        require(fromRevision == null || fromRevision >= 1, "--from-revision is invalid: revisions start at 1");
        require(
                fromRevision == null || !prefix.given(),
                "--from-revision needs a single key, because each shard has its own revisions; use a cursor");
    }

    private Optional<WatchCursor> givenCursor(RingKvClient client, Bytes watched) {
        if (fromRevision == null) {
            return Optional.ofNullable(cursor).map(WatchCursor::parse);
        }
        ReadOptions options = ReadOptions.defaults().withMetadataOnly(true).withTimeout(timeout());
        long current = client.blocking().get(watched, options).freshness().revision();
        if (fromRevision - 1 > current) {
            throw new RingKvException(
                    ErrorCode.REVISION_NOT_REACHED,
                    "--from-revision is " + fromRevision + ", but the key's shard is at revision " + current);
        }
        return Optional.of(WatchCursor.after(shardMap(client).cluster(), watched, fromRevision - 1));
    }

    /** The cursor is saved only after its events were written, so a kill may repeat events but loses none. */
    private void follow(Watch watch, @Nullable CursorFile file, Console console)
            throws InterruptedException, ExecutionException {
        boolean connected = true;
        long left = limit == 0 ? Long.MAX_VALUE : limit;
        while (left > 0) {
            WatchBatch batch = watch.next().get();
            if (batch.events().isEmpty() && batch.connected() != connected) {
                connected = batch.connected();
                console.say(
                        connected ? "All shards answer again." : "A shard does not answer. Its changes will follow.");
            }
            Printable part = Printable.of(batch, left, file != null);
            for (int i = 0; i < part.events().size(); i++) {
                print(part.events().get(i), i == part.events().size() - 1 ? part.cursor() : Optional.empty(), console);
            }
            console.flush();
            if (console.readerGone()) {
                return;
            }
            if (file != null) {
                part.cursor().ifPresent(file::save);
            }
            left -= part.changes();
        }
    }

    private void print(WatchEvent event, Optional<WatchCursor> after, Console console) {
        if (event instanceof WatchEvent.HistoryGone gone) {
            throw RingKvException.builder(ErrorCode.HISTORY_GONE)
                    .sentence("The watch has missed changes, because a shard has only those after revision "
                            + gone.floor())
                    .advice((cursorFile == null ? "Start" : "Delete " + cursorFile + ", and start")
                            + " again with --list. To keep more history, see ringkv cluster set --help")
                    .build();
        }
        Change change = Change.of(event);
        Optional<Change> replaced = event.previous().map(entry -> Change.of("previous", entry));
        if (console.json()) {
            Map<String, @Nullable Object> object = Console.document();
            if (change == null) {
                object.put("type", "synced");
            } else {
                object.putAll(change.json());
                replaced.ifPresent(entry -> object.put("previous", entry.json()));
            }
            after.ifPresent(position -> object.put("cursor", position.toString()));
            console.jsonLine(object);
        } else if (change == null) {
            console.say("The list is complete.");
        } else {
            replaced.ifPresent(entry -> print(entry, console));
            print(change, console);
        }
    }

    private static void print(Change change, Console console) {
        if (console.format() == OutputFormat.RAW) {
            change.printRaw(console);
        } else {
            console.line(change.type() + "\t" + change.revision() + "\t" + ByteText.visible(change.key())
                    + (change.entry() == null ? "" : "\t" + ByteText.visible(change.value())));
        }
    }
}

package io.ringkv.cli.backup;

import com.google.protobuf.ByteString;
import io.ringkv.cli.ClientCommand;
import io.ringkv.cli.Console;
import io.ringkv.cli.TextArgument;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.Sizes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.PrefixRestore;
import io.ringkv.client.backup.PrefixRestore.Outcome;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv backup restore DIR --prefix P}. */
@Command(
        name = "restore",
        description = {
            "Restore the keys of one prefix into the running cluster.",
            "Creates, replaces and deletes keys until they equal the backup. Skips keys that have a lease or change meanwhile. It is not atomic, and safe to repeat."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv backup restore DIR --prefix user/ --at 2026-03-01T14:30Z --dry-run",
            "  ringkv backup restore DIR --prefix user/ --at 2026-03-01T14:30Z --yes"
        })
public final class BackupRestoreCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "DIR", description = "The backup or archive, or - for standard input.")
    private Path directory = Path.of("");

    @Option(
            names = "--prefix",
            required = true,
            paramLabel = "PREFIX",
            description = "Restore the keys that begin with this text.")
    private String prefix = "";

    @Mixin
    private final AtOption at = new AtOption();

    @Option(names = "--dry-run", description = "List the keys that differ, and change nothing.")
    private boolean dryRun;

    @Option(names = "--yes", description = "Write the changes. Without it, the command only counts them.")
    private boolean yes;

    @Option(
            names = "--other-cluster",
            description = "Accept files of another cluster, such as the one that this was restored from.")
    private boolean otherCluster;

    @Override
    protected Duration defaultTimeout() {
        return Duration.ofSeconds(60);
    }

    @Override
    protected ClientOptions.Builder clientOptions() {
        return super.clientOptions().oneShot(false);
    }

    @Override
    protected int run(RingKvClient client, Console console) {
        ByteString start = ByteString.copyFrom(TextArgument.bytes(prefix).asByteBuffer());
        if (start.isEmpty()) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("--prefix is empty")
                    .advice("To restore all keys, start new nodes with --restore")
                    .build();
        }
        Shards shards = Shards.of(client);
        // Checks the connection and the user's rights before a large backup is read.
        shards.users(timeout());
        Map<Outcome, Long> counts = new EnumMap<>(Outcome.class);
        Manifest manifest;
        try (BackupInput input = new BackupInput(directory, context());
                ConsoleProgress progress = new ConsoleProgress(context().errTerminal(), console::draw)) {
            Backup backup = input.check(at.cluster(context().clock()), progress);
            manifest = backup.manifest();
            if (!otherCluster && !manifest.cluster().equals(shards.map().cluster())) {
                throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                        .sentence(directory + " is of another cluster, " + manifest.cluster())
                        .advice("Check the endpoints, or add --other-cluster")
                        .build();
            }
            PrefixRestore restore = new PrefixRestore(client, timeout(), yes && !dryRun, (key, outcome) -> {
                counts.merge(outcome, 1L, Long::sum);
                if (!console.json() && (dryRun ? outcome != Outcome.UNCHANGED : outcome == Outcome.SKIPPED)) {
                    progress.close();
                    console.line(word(outcome) + " " + ByteText.visible(key));
                }
            });
            restore.run(backup, start, progress);
        }
        report(counts, manifest, console);
        return 0;
    }

    private void report(Map<Outcome, Long> counts, Manifest manifest, Console console) {
        String summary = Stream.of(Outcome.values())
                .map(outcome -> Sizes.count(counts.getOrDefault(outcome, 0L)) + " " + word(outcome))
                .collect(Collectors.joining(", "));
        if (!yes && !dryRun) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("Nothing was changed. The keys would be: " + summary)
                    .advice("Add --dry-run to list them, or --yes to restore them")
                    .build();
        } else if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("createdAt", manifest.created().toString());
            document.put("dryRun", dryRun);
            Stream.of(Outcome.values())
                    .forEach(outcome -> document.put(word(outcome), counts.getOrDefault(outcome, 0L)));
            console.document(document);
        } else {
            console.line((dryRun ? "Nothing was changed. The keys would be: " : "Keys: ") + summary + ".");
        }
    }

    private static String word(Outcome outcome) {
        return outcome.name().toLowerCase(Locale.ROOT);
    }
}

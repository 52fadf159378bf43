package io.ringkv.cli.backup;

import com.google.protobuf.ByteString;
import io.ringkv.cli.backup.PrefixRestore.Outcome;
import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.data.ByteArguments;
import io.ringkv.cli.data.DeleteCommand;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.Sizes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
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
            "Creates, replaces and deletes keys until they equal the backup. Lists the keys that cannot return as they were or that change meanwhile, and then exits with 1. It is not atomic, and safe to repeat."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv backup restore DIR --prefix user/ --at '10m ago' --dry-run",
            "  ringkv backup restore DIR --prefix user/ --at 2026-03-01T14:30Z --yes"
        })
public final class BackupRestoreCommand extends ClientCommand {
    private static final int JSON_KEYS_MAX = 10_000;

    @Parameters(index = "0", paramLabel = "DIR", description = "The backup or archive, or - for standard input.")
    private Path directory = Path.of("");

    @Option(
            names = "--prefix",
            required = true,
            paramLabel = "PREFIX",
            description = "Restore the keys that begin with this text; all keys if it is empty.")
    private String prefix = "";

    @Mixin
    private final ByteArguments arguments = new ByteArguments();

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
        ByteString start = ByteString.copyFrom(arguments.bytes(prefix).asByteBuffer());
        Shards shards = Shards.of(client);
        // Checks the connection and the user's rights before a large backup is read.
        shards.users(timeout());
        Map<Outcome, Long> counts = new EnumMap<>(Outcome.class);
        List<Map<String, @Nullable Object>> skipped = new ArrayList<>();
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
            PrefixRestore restore = new PrefixRestore(client, timeout(), yes && !dryRun, (key, decision) -> {
                Outcome outcome = decision.outcome();
                counts.merge(outcome, 1L, Long::sum);
                boolean isMissing = outcome == Outcome.SKIPPED || outcome == Outcome.EXPIRED;
                if (!console.json() && (dryRun ? outcome != Outcome.UNCHANGED : isMissing)) {
                    progress.close();
                    console.line(word(outcome) + " " + ByteText.visible(key)
                            + (decision.reason().isEmpty() ? "" : ": " + decision.reason()));
                } else if (outcome == Outcome.SKIPPED && skipped.size() < JSON_KEYS_MAX) {
                    Map<String, @Nullable Object> object = new LinkedHashMap<>();
                    ByteText.putKey(object, key);
                    object.put("reason", decision.reason());
                    skipped.add(object);
                }
            });
            try {
                restore.run(backup, start, progress);
            } catch (RingKvException e) {
                if (!restore.mayHaveWritten()) {
                    throw e;
                }
                progress.close();
                report(counts, skipped, manifest, console);
                console.warn(e.getMessage()
                        + " The prefix is restored only in part. Repeat the command to restore the rest.");
                return DeleteCommand.exitCodeMidway(e);
            }
        }
        report(counts, skipped, manifest, console);
        if (dryRun || !counts.containsKey(Outcome.SKIPPED)) {
            return 0;
        }
        console.warn("The prefix is restored except for the skipped keys: " + Sizes.count(counts.get(Outcome.SKIPPED))
                + ".");
        return ExitCode.FAILURE.value();
    }

    private void report(
            Map<Outcome, Long> counts,
            List<Map<String, @Nullable Object>> skipped,
            Manifest manifest,
            Console console) {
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
            document.put("skippedKeys", skipped);
            console.document(document);
        } else {
            console.line((dryRun ? "Nothing was changed. The keys would be: " : "Keys: ") + summary + ".");
        }
    }

    private static String word(Outcome outcome) {
        return outcome.name().toLowerCase(Locale.ROOT);
    }
}

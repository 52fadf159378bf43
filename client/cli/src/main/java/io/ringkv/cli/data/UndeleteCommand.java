package io.ringkv.cli.data;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import io.ringkv.cli.Console;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.Sizes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Deletion;
import io.ringkv.client.Deletion.Outcome;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv undelete}. */
@Command(
        name = "undelete",
        description = {
            "Bring back deleted keys from the history, and print how many.",
            "They keep their TTLs and leases. A key that was written since stays as it is, so the command can be repeated. Exit code 3 if the history has no such deletion."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv undelete --prefix user/ --since 5m --dry-run",
            "  ringkv undelete --prefix user/ --since 5m"
        })
public final class UndeleteCommand extends WriteCommand {
    static final String RESTORE_THE_REST =
            "Run ringkv undelete --prefix PREFIX for the keys that are left, or use a backup";

    @Parameters(arity = "0..1", paramLabel = "ID", description = "The id that 'ringkv del --prefix' has printed.")
    private @Nullable String id;

    @Option(
            names = "--prefix",
            paramLabel = "PREFIX",
            description = "Instead of an id: all deleted keys with this prefix, whichever client deleted them.")
    private @Nullable String prefix;

    @Option(
            names = "--since",
            paramLabel = "DURATION",
            description = "Only keys that were deleted at most this long ago.")
    private @Nullable Duration since;

    @Option(names = "--dry-run", description = "Write nothing, and list the keys; in JSON, only count them.")
    private boolean dryRun;

    @Override
    protected Duration defaultTimeout() {
        return Duration.ofSeconds(30);
    }

    @Override
    protected ClientOptions.Builder clientOptions() {
        return super.clientOptions().oneShot(false);
    }

    @Override
    int write(RingKvClient client, Console console) {
        Deletion deletion = find(client);
        Multiset<Outcome> counts = EnumMultiset.create(Outcome.class);
        try {
            deletion.undo(
                    Objects.requireNonNullElse(since, ChronoUnit.FOREVER.getDuration()), dryRun, (key, outcome) -> {
                        counts.add(outcome);
                        if (dryRun && outcome == Outcome.RESTORED && !console.json()) {
                            console.line(ByteText.visible(key));
                        }
                    });
        } catch (RingKvException e) {
            if (e.code() == ErrorCode.HISTORY_GONE) {
                console.warn("The history no longer has the whole deletion. " + RESTORE_THE_REST + ".");
            } else if (dryRun || (counts.isEmpty() && e.family() == ErrorFamily.FORBIDDEN)) {
                throw e;
            } else {
                console.warn(
                        e.getMessage() + " Some keys may have been restored. Repeat the command to restore the rest.");
            }
            return DeleteCommand.exitCodeMidway(e);
        }
        report(counts, console);
        return counts.isEmpty()
                ? ExitCode.NOT_FOUND.value()
                : counts.contains(Outcome.DENIED) ? ExitCode.FAILURE.value() : 0;
    }

    private Deletion find(RingKvClient client) {
        if (prefix != null && id == null) {
            return Deletion.retained(client, arguments().bytes(prefix), timeout());
        }
        if (prefix != null || id == null) {
            throw new ParameterException(spec().commandLine(), "Give either the id of a deletion or --prefix");
        }
        try {
            return Deletion.of(client, id, timeout());
        } catch (RingKvException e) {
            throw e.code() != ErrorCode.CURSOR_INVALID
                    ? e
                    : RingKvException.builder(e.code())
                            .sentence("The argument is not the id of a deletion in this cluster")
                            .advice("Copy the whole id and check the endpoints, or use --prefix")
                            .build();
        }
    }

    private void report(Multiset<Outcome> counts, Console console) {
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("dryRun", dryRun);
            for (Outcome outcome : Outcome.values()) {
                document.put(outcome.name().toLowerCase(Locale.ROOT), counts.count(outcome));
            }
            console.document(document);
            return;
        }
        if (!dryRun) {
            console.line(Integer.toString(counts.count(Outcome.RESTORED)));
        }
        counts.elementSet()
                .forEach(outcome -> console.say(describe(outcome) + ": " + Sizes.count(counts.count(outcome))));
        if (prefix != null) {
            console.say(
                    "This covers only the deletions that are still in the history. The nodes' audit.log has the number of deleted keys.");
        }
    }

    private String describe(Outcome outcome) {
        return switch (outcome) {
            case RESTORED -> dryRun ? "Keys that would be restored" : "Keys restored";
            case CHANGED -> "Keys left as they are, because they were written or restored since";
            case EXPIRED -> "Keys left out, because their TTL or lease has ended";
            case DENIED -> "Keys left out, because only an admin or the owner of their lease may restore them";
        };
    }
}

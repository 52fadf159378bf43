package io.ringkv.cli.data;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.ShutdownGuard;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.Sizes;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Deletion;
import io.ringkv.client.Deletion.Outcome;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv undelete}. */
@Command(
        name = "undelete",
        description = {
            "Bring back deleted keys from the history, and print how many. Without an id or a prefix, list the recent bulk deletions.",
            "The keys keep their TTLs and leases. A key that was written since stays as it is, so the command can be repeated. Exit code 1 if some keys cannot be brought back, and 3 if the history has no such deletion."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv undelete",
            "  ringkv undelete rkv1_5f0c9a7e31b2d483",
            "  ringkv undelete --prefix user/ --since 5m --dry-run"
        })
public final class UndeleteCommand extends WriteCommand {
    private static final Duration LISTED_AGE = Duration.ofDays(1);

    @Parameters(
            arity = "0..1",
            paramLabel = "ID",
            description = "The id of a deletion, from its reply, the list or the audit log.")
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

    @Option(
            names = "--list",
            description = "Only list the bulk deletions, of the last day or --since, that touch --prefix.")
    private boolean list;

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
        require(id == null || (prefix == null && !list), "Give either the id of a deletion, or --prefix or --list");
        if (list || (id == null && prefix == null)) {
            Bytes keys = arguments().bytes(Objects.requireNonNullElse(prefix, ""));
            DeletionList.print(
                    Deletion.list(client, keys, Objects.requireNonNullElse(since, LISTED_AGE), timeout()),
                    () -> KeyspaceCopy.list(Shards.of(client), timeout()),
                    console);
            return 0;
        }
        Deletion deletion = find(client);
        // After Ctrl-C, the command says how far it has come.
        ShutdownGuard guard = new ShutdownGuard(Duration.ZERO);
        try (guard) {
            return undo(deletion, console);
        }
    }

    private int undo(Deletion deletion, Console console) {
        Multiset<Outcome> counts = EnumMultiset.create(Outcome.class);
        List<Map<String, @Nullable Object>> leftOut = new ArrayList<>();
        if (since == null && deletion.hasForgottenOlderOnes()) {
            console.say("Older bulk deletions are no longer recorded, so any keys that they had are not counted.");
        }
        RingKvException incomplete = null;
        try {
            deletion.undo(
                    Objects.requireNonNullElse(since, ChronoUnit.FOREVER.getDuration()), dryRun, (key, outcome) -> {
                        counts.add(outcome);
                        list(key, outcome, leftOut, console);
                    });
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.HISTORY_GONE
                    && (dryRun || (counts.isEmpty() && e.code().effect() == Effect.NOT_APPLIED))) {
                throw e;
            }
            incomplete = e;
        }
        report(counts, leftOut, incomplete, console);
        if (incomplete != null) {
            return DeleteCommand.exitCodeMidway(incomplete);
        }
        if (counts.isEmpty()) {
            console.warn(
                    "The shards have no record of such a deletion, or no longer have it. Run ringkv undelete without arguments to list the recent ones.");
            return ExitCode.NOT_FOUND.value();
        }
        return counts.contains(Outcome.DENIED) || counts.contains(Outcome.LOCK) ? ExitCode.FAILURE.value() : 0;
    }

    private void list(Bytes key, Outcome outcome, List<Map<String, @Nullable Object>> leftOut, Console console) {
        boolean cannotReturn = outcome == Outcome.DENIED || outcome == Outcome.LOCK;
        if (cannotReturn && console.json()) {
            Map<String, @Nullable Object> object = new LinkedHashMap<>();
            ByteText.putKey(object, key);
            object.put("reason", outcome.name().toLowerCase(Locale.ROOT));
            leftOut.add(object);
        } else if (cannotReturn) {
            console.warn("Not restored (" + (outcome == Outcome.LOCK ? "a lock" : "another user's lease") + "): "
                    + ByteText.visible(key));
        } else if (dryRun && outcome == Outcome.RESTORED && !console.json()) {
            console.line(ByteText.visible(key));
        }
    }

    private Deletion find(RingKvClient client) {
        if (id == null) {
            return Deletion.retained(client, arguments().bytes(Objects.requireNonNull(prefix)), timeout());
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

    /** @param incomplete why keys beyond those counted may be missing */
    private void report(
            Multiset<Outcome> counts,
            List<Map<String, @Nullable Object>> leftOut,
            @Nullable RingKvException incomplete,
            Console console) {
        String missing = incomplete == null ? "0" : incomplete.details().get("missing");
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("dryRun", dryRun);
            for (Outcome outcome : Outcome.values()) {
                document.put(
                        outcome == Outcome.LOCK ? "locks" : outcome.name().toLowerCase(Locale.ROOT),
                        counts.count(outcome));
            }
            document.put("complete", incomplete == null && leftOut.isEmpty());
            document.put("missing", missing == null ? null : Long.valueOf(missing));
            document.put("notRestored", leftOut);
            console.document(document);
        } else {
            if (!dryRun) {
                console.line(Integer.toString(counts.count(Outcome.RESTORED)));
            }
            counts.elementSet()
                    .forEach(outcome -> console.say(describe(outcome) + ": " + Sizes.count(counts.count(outcome))));
            if (prefix != null) {
                console.say("Keys that were deleted one by one are covered only as far as the history has them.");
            }
        }
        if (incomplete == null) {
            return;
        }
        if (missing != null || incomplete.details().containsKey("keyspace")) {
            console.warn(String.valueOf(incomplete.getMessage()));
        } else if (incomplete.code() == ErrorCode.HISTORY_GONE) {
            console.warn(
                    "The history no longer has the whole deletion. Run ringkv undelete --prefix PREFIX for the keys that are left, or use a backup.");
        } else {
            console.warn(
                    (Thread.currentThread().isInterrupted() ? "The undo was interrupted." : incomplete.getMessage())
                            + " Some keys may have been restored. Repeat the command to restore the rest.");
        }
    }

    private String describe(Outcome outcome) {
        return switch (outcome) {
            case RESTORED -> dryRun ? "Keys that would be restored" : "Keys restored";
            case CHANGED -> "Keys left as they are, because they were written, restored or deleted again since";
            case EXPIRED -> "Keys left out, because their TTL or lease has ended";
            case DENIED -> "Keys left out, because only an admin or the owner of their lease may restore them";
            case LOCK ->
                "Locks left out, because their holders' fencing tokens would not fit them; these locks are free";
        };
    }
}

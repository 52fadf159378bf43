package io.ringkv.cli.admin;

import io.ringkv.cli.Console;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.text.DurationText;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.SetReplicationFactor;
import io.ringkv.rpc.ShardStatus;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;

/** Implements {@code ringkv cluster set KEY VALUE}. */
@Command(
        name = "set",
        description = {
            "Change a setting of the running cluster.",
            "replication-factor: the number of replicas of each shard. Replicas are added or "
                    + "removed one at a time, while reads and writes continue.",
            "history: always, for shards to keep the changes of keys at all times; or on-demand (the default), to keep"
                    + " them only for watches and backups."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv cluster set replication-factor 5 --wait",
            "  ringkv cluster set history always --keep 1h",
        })
public final class ClusterSetCommand extends LongChangeCommand {
    private static final Duration DEFAULT_KEEP = Duration.ofMinutes(10);

    /** What can be set. */
    enum Key {
        REPLICATION_FACTOR,
        HISTORY;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    @Parameters(index = "0", paramLabel = "SETTING", description = "One of: ${COMPLETION-CANDIDATES}.")
    private Key key = Key.REPLICATION_FACTOR;

    @Parameters(index = "1", paramLabel = "VALUE", description = "The new value.")
    private String text = "";

    @Option(
            names = "--keep",
            paramLabel = "TIME",
            description = "For history: how long to keep a change, 1s to 365d, within 64 MiB for each shard. Without"
                    + " this option it is set to 10m.")
    private @Nullable Duration keep;

    /** The replication factor. */
    private int value;

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        if (key == Key.HISTORY) {
            return setHistory(client, console);
        }
        check(keep == null, "--keep belongs to the setting history");
        try {
            value = Integer.parseInt(text);
        } catch (NumberFormatException e) {
            throw new ParameterException(spec().commandLine(), "'" + text + "' is not an integer", e);
        }
        return super.run(client, console);
    }

    /** The shards store this setting, so the managers have nothing to plan. */
    private int setHistory(RingKvClient client, Console console) throws InterruptedException, ExecutionException {
        ParseResult given = spec().commandLine().getParseResult();
        check(
                !given.hasMatchedOption("--plan") && !given.hasMatchedOption("--if-epoch"),
                "The setting history takes neither --plan nor --if-epoch");
        check(text.equals("always") || text.equals("on-demand"), "history is always or on-demand, not '" + text + "'");
        Duration time = keep == null ? DEFAULT_KEEP : keep;
        client.history()
                .withTimeout(timeout())
                .configure(text.equals("always"), time)
                .get();
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("history", text);
            document.put("keepMillis", time.toMillis());
            console.document(document);
        } else {
            console.line("history is now " + text + ", and a change is kept for " + DurationText.format(time) + ".");
        }
        return 0;
    }

    private void check(boolean condition, String problem) {
        if (!condition) {
            throw new ParameterException(spec().commandLine(), problem);
        }
    }

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder()
                .setSetReplicationFactor(SetReplicationFactor.newBuilder().setReplicationFactor(Math.max(0, value)));
    }

    @Override
    PlanQuestion plan() {
        return PlanQuestion.newBuilder()
                .setSetReplicationFactor(change().getSetReplicationFactor())
                .build();
    }

    @Override
    String describe(ChangeReply reply) {
        return reply.getChanged() ? key + " is now " + value + "." : key + " is already " + value + ".";
    }

    @Override
    Progress progress(ClusterStatus status, ChangeReply accepted) {
        long total = status.getShardsCount();
        long done = status.getShardsList().stream().filter(this::isReached).count();
        return new Progress(done, total, done + " of " + total + " shards have " + value + " healthy replicas");
    }

    private boolean isReached(ShardStatus shard) {
        return shard.getRecord().getReplicasCount() == value && shard.getHealthyReplicas() == value;
    }

    @Override
    String howToStop() {
        return "ringkv cluster set " + key + " with the previous value";
    }
}

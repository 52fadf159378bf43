package io.ringkv.cli.replica;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.OutputFormat;
import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.output.Table;
import io.ringkv.cli.status.InspectCommand;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** Implements {@code ringkv handoff}. */
@Command(
        name = "handoff",
        description = {
            "Show which replicas lag, since when and by how many log entries.",
            "A shard's leader sends a replica what it has missed, from its log or as a snapshot, when the replica"
                    + " is back. Exit code 0 whether or not any replica lags."
        },
        footer = {"", "Example:", "  ringkv handoff"})
public final class HandoffCommand extends InspectCommand {
    @Override
    protected int inspect(ClusterView view, Console console) {
        if (!view.status().getComplete()) {
            throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                    .sentence("No manager leader answers, and only it has the reports of all replicas")
                    .advice("See ringkv manager list. The command ringkv replicas KEY needs no manager")
                    .build();
        }
        List<LaggingReplica> lagging = LaggingReplica.of(view);
        if (lagging.isEmpty() && console.format() == OutputFormat.TABLE) {
            console.line("No replica lags.");
            return 0;
        }
        Instant now = Instant.now();
        list(
                console,
                "replicas",
                lagging,
                Console.document(),
                replica -> fields(replica, now),
                replica -> replica.shard() + " " + replica.server(),
                () -> table(lagging, now));
        return 0;
    }

    private static Table table(List<LaggingReplica> lagging, Instant now) {
        Table table = new Table("SHARD", "SERVER", "ENTRIES BEHIND", "SINCE", "FOR", "CAUSE");
        for (LaggingReplica replica : lagging) {
            Long millis = replica.laggingMillis();
            table.row(
                    replica.shard(),
                    replica.server(),
                    Objects.toString(replica.entriesBehind(), "-"),
                    millis == null ? "-" : since(millis, now),
                    millis == null ? "-" : Sizes.millis(millis),
                    replica.cause());
        }
        return table;
    }

    private static Map<String, @Nullable Object> fields(LaggingReplica replica, Instant now) {
        Long millis = replica.laggingMillis();
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("shard", replica.shard());
        object.put("server", replica.server());
        object.put("entriesBehind", replica.entriesBehind());
        object.put("since", millis == null ? null : since(millis, now));
        object.put("laggingMillis", millis);
        object.put("cause", replica.cause());
        return object;
    }

    private static String since(long millis, Instant now) {
        return now.minusMillis(millis).truncatedTo(ChronoUnit.SECONDS).toString();
    }
}

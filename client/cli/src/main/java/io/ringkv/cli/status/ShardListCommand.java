package io.ringkv.cli.status;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.status.view.ClusterView;
import picocli.CommandLine.Command;

/** Implements {@code ringkv shard list}. */
@Command(
        name = "list",
        description = "List the shards with their leader, replicas and sizes.",
        footer = {"", "Example:", "  ringkv shard list"})
public final class ShardListCommand extends InspectCommand {
    @Override
    protected int inspect(ClusterView view, Console console) {
        list(
                console,
                "shards",
                view.shards(),
                Console.document(),
                shard -> describe(view, shard),
                shard -> Integer.toString(shard.getRecord().getShard()),
                () -> StatusCommand.shards(view));
        return 0;
    }
}

package io.ringkv.cli.status;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.status.view.ClusterView;
import picocli.CommandLine.Command;

/** Implements {@code ringkv server list}. */
@Command(
        name = "list",
        description = "List the servers with their state, replicas, leaders and sizes.",
        footer = {"", "Example:", "  ringkv server list -o json"})
public final class ServerListCommand extends InspectCommand {
    @Override
    protected int inspect(ClusterView view, Console console) {
        list(
                console,
                "servers",
                view.servers(),
                Console.document(),
                server -> describe(view, server),
                server -> server.getServer().getLabel(),
                () -> StatusCommand.servers(view, console));
        return 0;
    }
}

package io.ringkv.cli.status;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.support.health.Nodes;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** Implements {@code ringkv node list}. */
@Command(
        name = "list",
        description = "List the nodes with their state, role in the manager group, replicas and sizes, and say"
                + " what the next failure would stop.",
        footer = {"", "Example:", "  ringkv node list -o json"})
public final class NodeListCommand extends InspectCommand {
    @Override
    protected int inspect(ClusterView view, Console console) {
        Map<String, @Nullable Object> document = Console.document();
        document.put("nextFailure", view.nodes().nextFailure());
        Map<String, Nodes.Outage> outages = view.nodes().outagesByName();
        list(
                console,
                "nodes",
                view.servers(),
                document,
                server -> describe(view, server, outages.get(server.getServer().getLabel())),
                server -> server.getServer().getLabel(),
                () -> StatusCommand.nodes(view, console));
        if (!console.json()) {
            console.say("Now " + view.nodes().nextFailure() + ".");
        }
        return 0;
    }

    private static Map<String, @Nullable Object> describe(
            ClusterView view, ServerStatus server, Nodes.@Nullable Outage outage) {
        Map<String, @Nullable Object> object = describe(view, server);
        ManagerStatus manager = view.nodes().managerOf(server).orElse(null);
        object.put("manager", manager == null ? null : ManagerListCommand.describe(manager));
        object.put("failureStopsShards", outage == null ? null : outage.shards());
        object.put("failureStopsManagers", outage == null ? null : outage.managers());
        return object;
    }
}

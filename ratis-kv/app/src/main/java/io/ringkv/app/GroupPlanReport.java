package io.ringkv.app;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.Table;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.manager.recovery.GroupPlan;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Prints the plan and the result of {@code ringkv manager recover}. */
final class GroupPlanReport {
    /** Above this number, only the shards with a note are listed, unless {@code -v} is set. */
    private static final int ALL_SHARDS_MAX = 32;

    private final Console console;
    private final Path data;

    GroupPlanReport(Console console, Path data) {
        this.console = console;
        this.data = data;
    }

    /** Prints the plan as text. JSON output is one document, which {@link #printResult} prints. */
    void printPlan(GroupPlan plan) {
        if (console.json()) {
            return;
        }
        ClusterState state = plan.state();
        console.line(console.bold(
                "Plan for cluster " + state.requireBootstrapRecord().cluster()));
        console.line("Source:     the servers' ledgers"
                + (plan.serversRingEpoch() == 0 ? "" : " and shard map (ring epoch " + plan.serversRingEpoch() + ")")
                + (plan.survivorRingEpoch() == 0
                        ? "; no survivor"
                        : "; the survivor's log (ring epoch " + plan.survivorRingEpoch() + ")"));
        console.line("New group:  " + plan.manager().label() + " at "
                + plan.manager().clientAddress() + ", in " + data + "; wanted members: "
                + state.managers().wanted());
        console.line("Fenced:     "
                + (plan.fenced().isEmpty() ? "all old members" : "the old members " + String.join(", ", fenced(plan))));
        console.line("Jump:       terms, epochs and operation numbers continue at " + plan.floor());
        console.line("");
        Table servers = new Table("SERVER", "ADDRESS", "STATE", "ANSWERS");
        for (ServerRecord server : servers(plan)) {
            String failure = plan.absent().get(server.id());
            servers.row(
                    server.label(), server.clientAddress(), server.state(), failure == null ? "yes" : "no: " + failure);
        }
        console.table(servers);
        console.line("");
        printShards(plan);
        plan.notes().forEach(console::line);
        console.flush();
    }

    private void printShards(GroupPlan plan) {
        ClusterState state = plan.state();
        boolean listsAll = console.verbose() || state.shards().size() <= ALL_SHARDS_MAX;
        Table table = new Table("SHARD", "INCARNATION", "VOTERS", "NOTE");
        state.shards().forEach((id, shard) -> {
            if (listsAll || plan.shardNotes().containsKey(id)) {
                table.row(
                        id,
                        shard.record().incarnation(),
                        String.join(" ", voters(state, shard)),
                        plan.shardNotes().getOrDefault(id, ""));
            }
        });
        if (!table.isEmpty()) {
            console.table(table);
        }
        if (!listsAll) {
            console.line(state.shards().size() - plan.shardNotes().size()
                    + " shards with a leader and unchanged voters are not listed.");
        }
        console.line("");
    }

    void printResult(GroupPlan plan, boolean isApplied) {
        if (console.json()) {
            console.document(document(plan, isApplied));
        } else if (isApplied) {
            console.line("Recovered. Start the manager on " + data + " at "
                    + plan.manager().clientAddress() + ", then start the others with --join "
                    + plan.manager().clientAddress() + ". If that directory is a node's, start the node with its usual"
                    + " command instead; it keeps its own name and addresses.");
        } else if (plan.blockers().isEmpty()) {
            console.line("Nothing was changed. To carry out this plan, add --apply.");
        } else {
            console.warn("Nothing was changed. The plan cannot be applied:");
            plan.blockers().forEach(blocker -> console.warn("  " + blocker));
        }
    }

    private static Map<String, @Nullable Object> document(GroupPlan plan, boolean isApplied) {
        ClusterState state = plan.state();
        Map<String, @Nullable Object> document = Console.document();
        document.put("applied", isApplied);
        document.put("cluster", state.requireBootstrapRecord().cluster().toString());
        document.put("label", plan.manager().label());
        document.put("clientAddress", plan.manager().clientAddress());
        document.put("managersWanted", state.managers().wanted());
        document.put("survivorRingEpoch", plan.survivorRingEpoch() == 0 ? null : plan.survivorRingEpoch());
        document.put("serversRingEpoch", plan.serversRingEpoch() == 0 ? null : plan.serversRingEpoch());
        document.put("ringEpoch", plan.floor());
        document.put("fenced", fenced(plan));
        document.put(
                "servers",
                servers(plan).stream().map(server -> describe(plan, server)).toList());
        document.put(
                "shards",
                state.shards().values().stream()
                        .map(shard -> describe(plan, shard))
                        .toList());
        document.put("notes", plan.notes());
        document.put("blockers", plan.blockers());
        return document;
    }

    private static Map<String, @Nullable Object> describe(GroupPlan plan, ServerRecord server) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("label", server.label());
        object.put("clientAddress", server.clientAddress());
        object.put("state", server.state().name());
        object.put("failure", plan.absent().get(server.id()));
        return object;
    }

    private static Map<String, @Nullable Object> describe(GroupPlan plan, ManagedShard shard) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("shard", shard.record().id().value());
        object.put("incarnation", shard.record().incarnation());
        object.put("voters", voters(plan.state(), shard));
        object.put("note", plan.shardNotes().get(shard.record().id()));
        return object;
    }

    private static List<String> fenced(GroupPlan plan) {
        return plan.fenced().stream().map(ManagerRecord::label).sorted().toList();
    }

    private static List<ServerRecord> servers(GroupPlan plan) {
        return plan.state().servers().values().stream()
                .filter(RegisteredServer::isPresent)
                .map(RegisteredServer::record)
                .sorted(Comparator.comparing(ServerRecord::label))
                .toList();
    }

    private static List<String> voters(ClusterState state, ManagedShard shard) {
        return shard.record().voters().stream()
                .map(voter -> state.labelOf(voter))
                .toList();
    }
}

package io.ringkv.cli.status;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.KeyspaceReport;
import io.ringkv.cli.output.ProgressLine;
import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.output.Table;
import io.ringkv.cli.poll.Polling;
import io.ringkv.cli.status.view.Build;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.FeatureLevels;
import io.ringkv.cli.status.view.HistoryText;
import io.ringkv.cli.status.view.OperationView;
import io.ringkv.cli.status.view.Readiness;
import io.ringkv.cli.status.view.ReportedLoss;
import io.ringkv.cli.status.view.ServerGroups;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.PointAge;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.support.health.HistoryReport;
import io.ringkv.support.health.KeyspaceRanking;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv status}. */
@Command(
        name = "status",
        description = "Summarize the state of the cluster. Exit code 8 if it is not healthy.",
        footer = {
            "",
            "Examples:",
            "  ringkv status",
            "  ringkv status --wait ready --timeout 60s",
            "  ringkv status -o json | jq .shards.withLeader"
        })
public final class StatusCommand extends InspectCommand {
    private static final int OPERATIONS_SHOWN = 10;
    /** More would not fit on a screen with all the rest. */
    private static final int SERVERS_LISTED = 12;

    private static final int KEYSPACES_LISTED = 5;

    private static final int BAR_WIDTH = 16;
    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);

    /** What can be waited for. */
    enum Goal {
        READY;

        @Override
        public String toString() {
            return "ready";
        }
    }

    @Option(
            names = "--wait",
            paramLabel = "GOAL",
            description = "Wait for a goal, up to --timeout (default 60s): ${COMPLETION-CANDIDATES}.")
    private @Nullable Goal goal;

    @Override
    protected Duration defaultTimeout() {
        return goal == null ? DEFAULT_TIMEOUT : WAIT_TIMEOUT;
    }

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        return goal == null ? super.run(client, console) : await(client, console);
    }

    /** Polls until the cluster is ready. At the timeout, reports the last status or the last failure. */
    private int await(RingKvClient client, Console console) throws InterruptedException {
        Polling polling = new Polling(timeout());
        while (true) {
            RingKvException failure = null;
            ClusterView view = null;
            try {
                view = new ClusterView(polling.status(client));
                if (Readiness.problems(view).isEmpty()) {
                    return console.quiet() && !console.json() ? 0 : inspect(view, console);
                }
            } catch (RingKvException e) {
                failure = e;
            }
            if (!polling.pause()) {
                if (view == null) {
                    throw failure;
                }
                return inspect(view, console);
            }
        }
    }

    @Override
    protected int inspect(ClusterView view, Console console) {
        List<String> problems = Readiness.problems(view);
        if (console.json()) {
            console.document(describe(view, problems));
        } else {
            print(view, problems, console);
        }
        return problems.isEmpty() ? 0 : ExitCode.UNHEALTHY.value();
    }

    private static Map<String, @Nullable Object> describe(ClusterView view, List<String> problems) {
        Map<String, @Nullable Object> document = Console.document();
        document.put("clusterId", view.clusterId());
        document.put("healthy", problems.isEmpty());
        document.put("problems", problems);
        document.put("nextFailure", view.nodes().nextFailure());
        document.put("notices", view.status().getNoticesList());
        document.put(
                "losses",
                ReportedLoss.of(view).stream().map(ReportedLoss::describe).toList());
        document.put("ringEpoch", view.status().getRingEpoch());
        document.put("replicationFactor", view.status().getReplicationFactor());
        document.put("autoSplit", view.status().getAutoSplit());
        document.put(
                "splitBytes",
                view.status().getSplitBytes() == 0 ? null : view.status().getSplitBytes());
        new FeatureLevels(view).addTo(document);
        document.put("managerLeader", view.managerLeader());
        List<Object> managers = new ArrayList<>();
        for (ManagerStatus manager : view.managers()) {
            Map<String, @Nullable Object> object = new LinkedHashMap<>();
            object.put("label", manager.getManager().getLabel());
            object.put("clientAddress", manager.getManager().getClientAddress());
            object.put("leader", manager.getLeader());
            object.put("reachable", manager.getReachable());
            object.put("standby", manager.getStandby());
            object.put("down", manager.getDown());
            object.put("diverged", manager.getDivergedIndex() > 0);
            Build.parse(manager.getVersion()).addTo(object);
            managers.add(object);
        }
        document.put("managers", managers);
        document.put("managersWanted", view.status().getManagersWanted());
        document.put(
                "managerLossesSurvived",
                view.status().hasManagerLossesSurvived() ? view.status().getManagerLossesSurvived() : null);
        document.put(
                "managerChange",
                view.status().getManagerChange().isEmpty()
                        ? null
                        : view.status().getManagerChange());
        document.put(
                "servers",
                view.servers().stream().map(server -> describe(view, server)).toList());
        Map<String, @Nullable Object> shards = new LinkedHashMap<>();
        shards.put("total", view.shards().size());
        shards.put("withLeader", view.ifKnown(view.shardsWithLeader()));
        shards.put("fullyReplicated", view.ifKnown(view.shardsFullyReplicated()));
        document.put("shards", shards);
        document.put("history", HistoryReport.objects(view.status()));
        document.put("keyspaces", KeyspaceReport.of(view.status()).objects());
        document.put("keyspaceCount", KeyspaceRanking.count(view.status()));
        ClusterHealth health = ClusterHealth.of(view.status());
        document.put(
                "newestPointAgeMillis",
                health.newestPoint().map(PointAge::getAgeMillis).orElse(null));
        document.put("backupStale", health.isArchiveStale());
        document.put("operationsPaused", view.status().getOperationsPaused());
        document.put(
                "operations",
                view.status().getOperationsList().stream()
                        .map(operation -> OperationView.describe(view, operation))
                        .toList());
        return document;
    }

    private static void print(ClusterView view, List<String> problems, Console console) {
        console.line(console.bold("Cluster   ") + view.clusterId() + "  "
                + (problems.isEmpty() ? console.green("healthy") : console.red("NOT HEALTHY")));
        problems.forEach(problem -> console.line("  " + console.red("!") + " " + problem));
        view.status().getNoticesList().forEach(notice -> console.line("  " + console.yellow("i") + " " + notice));
        if (view.nodes().exist()) {
            long serving =
                    view.servers().stream().filter(ClusterHealth::isInService).count();
            console.line("Nodes     " + serving + " of " + view.servers().size() + " in service; "
                    + view.nodes().nextFailure());
        }
        printManagers(view, console);
        console.line("Ring      epoch " + view.status().getRingEpoch() + ", replication factor "
                + view.status().getReplicationFactor()
                + (view.status().getAutoSplit()
                        ? ", auto-split above " + Sizes.bytes(view.status().getSplitBytes())
                        : ""));
        int total = view.shards().size();
        console.line("Shards    " + total + ": "
                + (view.status().getComplete()
                        ? view.shardsWithLeader() + " with a leader, "
                                + view.shardsFullyReplicated() + " fully replicated, "
                                + (total - view.shardsFullyReplicated())
                                + " under-replicated"
                        : "leaders and replication are unknown"));
        console.line("History   " + String.join("\n          ", HistoryText.summary(view.status())));
        Build.summary(view).forEach(build -> console.line("Build     " + build));
        console.line("Features  level " + new FeatureLevels(view).text());
        ClusterHealth health = ClusterHealth.of(view.status());
        health.newestPoint()
                .ifPresent(point -> console.line("Backup    newest point " + Sizes.millis(point.getAgeMillis()) + " ago"
                        + (health.isArchiveStale() ? ", " + console.red("STALE") : "")));
        printOperations(view, console);
        console.line("");
        if (view.servers().size() > SERVERS_LISTED && !console.verbose()) {
            console.table(ServerGroups.table(view, server -> coloredState(server, console)));
            console.line("Run ringkv " + view.nodes().noun() + " list to see each "
                    + view.nodes().noun() + ".");
        } else {
            console.table(view.nodes().exist() ? nodes(view, console) : servers(view, console));
        }
        KeyspaceReport keyspaces = KeyspaceReport.of(view.status());
        long count = KeyspaceRanking.count(view.status());
        if (count > SERVERS_LISTED && (count > keyspaces.keyspaces().size() || !console.verbose())) {
            console.line("");
            console.line("There are " + count
                    + " keyspaces; see ringkv keyspace list. These are the largest and the busiest:");
            console.table(keyspaces.largestAndBusiest(KEYSPACES_LISTED).table());
        } else if (!keyspaces.keyspaces().isEmpty()) {
            console.line("");
            console.table(keyspaces.table());
        }
        keyspaces.mirrors(SERVERS_LISTED).ifPresent(mirrors -> {
            console.line("");
            console.table(mirrors);
        });
        if (console.verbose()) {
            console.line("");
            console.table(shards(view));
        }
    }

    private static void printOperations(ClusterView view, Console console) {
        List<OperationStatus> operations = view.status().getOperationsList();
        if (view.status().getOperationsPaused()) {
            console.line("Changes   " + console.yellow("paused") + "; run ringkv op resume to continue");
        }
        if (!operations.isEmpty()) {
            console.line("Changes   " + operations.size() + " in progress");
        }
        operations.stream()
                .limit(OPERATIONS_SHOWN)
                .forEach(operation -> console.line("  "
                        + ProgressLine.bar(operation.getStepsDone(), operation.getStepsTotal(), BAR_WIDTH)
                        + "  op " + operation.getNumber() + " " + operation.getKind() + " shard " + operation.getShard()
                        + "  "
                        + (operation.getSource() == 0 && operation.getTarget() == 0
                                ? ""
                                : OperationView.server(view, operation.getSource()) + " -> "
                                        + OperationView.server(view, operation.getTarget()) + "  ")
                        + operation.getStep()
                        + OperationView.copied(operation)
                        + (operation.getStatus().equals("RUNNING") ? "" : " " + operation.getStatus())));
        if (operations.size() > OPERATIONS_SHOWN) {
            console.line("  ... and " + (operations.size() - OPERATIONS_SHOWN) + " more; see ringkv op list");
        }
    }

    private static void printManagers(ClusterView view, Console console) {
        long reachable = view.members().stream()
                .filter(manager -> manager.getReachable() || manager.getLeader())
                .count();
        StringBuilder line = new StringBuilder(
                "Managers  " + reachable + " of " + view.members().size() + " reachable, leader " + view.leaderName());
        if (view.status().hasManagerLossesSurvived()) {
            int losses = view.status().getManagerLossesSurvived();
            line.append(", can tolerate ").append(Sizes.count(losses, "more failure"));
        }
        if (!view.standbys().isEmpty()) {
            line.append(", standbys: ").append(String.join(", ", view.standbys()));
        }
        console.line(line.toString());
        if (!view.status().getManagerChange().isEmpty()) {
            console.line("          " + view.status().getManagerChange());
        }
    }

    static Table servers(ClusterView view, Console console) {
        Table table = new Table(
                "SERVER", "STATE", "ADDRESS", "HEARTBEAT", "REPLICAS", "LEADERS", "KEYS", "DATA", "DISK FREE");
        view.servers().forEach(server -> table.row(cells(view, server, console).toArray()));
        return table;
    }

    static Table nodes(ClusterView view, Console console) {
        Table table = new Table(
                "NODE", "STATE", "ADDRESS", "HEARTBEAT", "REPLICAS", "LEADERS", "KEYS", "DATA", "DISK FREE", "MANAGER");
        for (ServerStatus server : view.servers()) {
            List<Object> cells = new ArrayList<>(cells(view, server, console));
            cells.add(
                    view.nodes().managerOf(server).map(ManagerListCommand::role).orElse("-"));
            table.row(cells.toArray());
        }
        return table;
    }

    private static List<Object> cells(ClusterView view, ServerStatus server, Console console) {
        return List.of(
                server.getServer().getLabel(),
                coloredState(server, console),
                server.getServer().getClientAddress(),
                server.hasHeartbeatAgeMillis() ? Sizes.millis(server.getHeartbeatAgeMillis()) + " ago" : "-",
                view.replicaCount(server),
                view.orUnknown(view.leaders(server)),
                view.orUnknown(server.getKeys()),
                view.orUnknown(Sizes.bytes(server.getDataBytes())),
                server.getDiskTotalBytes() == 0 ? "-" : Sizes.bytes(server.getDiskFreeBytes()));
    }

    private static String coloredState(ServerStatus server, Console console) {
        ServerState state = server.getServer().getState();
        boolean isHidden = server.getDraining() && state != ServerState.SERVER_STATE_DRAINING;
        String text = ClusterView.state(state)
                + (isHidden ? " (draining)" : "")
                + (server.hasMaintenanceLeftMillis() ? " (maintenance)" : "")
                + (server.getReadOnly() ? " (read only: disk)" : "");
        return switch (state) {
            case SERVER_STATE_ACTIVE -> server.getReadOnly() ? console.red(text) : console.green(text);
            case SERVER_STATE_JOINING, SERVER_STATE_SUSPECT, SERVER_STATE_DRAINING -> console.yellow(text);
            default -> console.red(text);
        };
    }

    static Table shards(ClusterView view) {
        Table table =
                new Table("SHARD", "LEADER", "REPLICAS", "HEALTHY", "KEYS", "DATA", "REVISION", "HISTORY", "PINNED BY");
        for (ShardStatus shard : view.shards()) {
            table.row(
                    shard.getRecord().getShard(),
                    view.leader(shard),
                    view.replicas(shard),
                    view.orUnknown(shard.getHealthyReplicas()),
                    view.orUnknown(shard.getKeys()),
                    view.orUnknown(Sizes.bytes(shard.getDataBytes())),
                    view.orUnknown(shard.getRevision()),
                    shard.hasHistory() ? HistoryText.size(shard.getHistory()) : "-",
                    shard.getHistory().getPinCount() > 0 ? HistoryReport.pins(shard.getHistory()) : "-");
        }
        return table;
    }
}

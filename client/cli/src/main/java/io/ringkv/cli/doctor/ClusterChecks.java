package io.ringkv.cli.doctor;

import io.ringkv.cli.command.Scripts;
import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.LabelRanges;
import io.ringkv.common.health.ClusterConflict;
import io.ringkv.common.health.ClusterHealth.ManagerProblem;
import io.ringkv.common.health.ClusterHealth.ShardProblem;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ServerSuspicion;
import io.ringkv.rpc.ShardStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/** The {@code doctor} checks of a cluster, based on the status that the manager reports. Pure. */
final class ClusterChecks {
    private static final int DISK_WARNING_PERCENT = 80;
    private static final int DISK_FAILURE_PERCENT = 90;
    private static final int MANAGER_DISK_FAILURE_PERCENT = 95;
    private static final int PERCENT = 100;
    /** Ten times the usual time between two heartbeats. */
    private static final long HEARTBEAT_LATE_MILLIS = 5_000;

    private static final Set<String> WITHOUT_HEARTBEATS = Set.of("manager disks", "replication factor");

    private final ClusterView view;

    /** {@code node} or {@code server}. */
    private final String noun;

    private final List<ServerSuspicion> suspicions;
    private final Map<String, ProcessIdentity> managers;
    private final List<DoctorFinding> found = new ArrayList<>();

    private ClusterChecks(ClusterView view, List<ServerSuspicion> suspicions, Map<String, ProcessIdentity> managers) {
        this.view = view;
        this.noun = view.nodes().noun();
        this.suspicions = suspicions;
        this.managers = managers;
    }

    /**
     * All checks, in the order of importance.
     *
     * @param managers the identities of the managers that answered, by label
     */
    static List<DoctorFinding> of(
            ClusterView view, List<ServerSuspicion> suspicions, Map<String, ProcessIdentity> managers) {
        ClusterChecks checks = new ClusterChecks(view, suspicions, managers);
        checks.clusterIds();
        checks.found.addAll(RestoreChecks.of(view));
        checks.managers();
        checks.leaders();
        checks.replicas();
        checks.failedReplicas();
        checks.servers();
        checks.links();
        checks.disks();
        checks.managerDisks();
        checks.found.addAll(VitalsChecks.of(view));
        checks.found.addAll(MemoryBudgetCheck.of(view));
        checks.versions();
        checks.found.addAll(UpgradeChecks.of(view));
        checks.operations();
        checks.factor();
        checks.balance();
        checks.found.add(HistoryCheck.of(view));
        checks.found.addAll(HotSpotCheck.of(view));
        return NodeChecks.merge(view, checks.found).stream()
                .map(checks::unlessUnknown)
                .toList();
    }

    /** A check that has had no reports to look at has not passed. */
    private DoctorFinding unlessUnknown(DoctorFinding finding) {
        boolean passed = finding.severity() == DoctorFinding.Severity.OK;
        return view.status().getComplete() || !passed || WITHOUT_HEARTBEATS.contains(finding.check())
                ? finding
                : DoctorFinding.warning(
                        finding.check(),
                        "unknown without a manager leader",
                        "Faults of this kind go unnoticed.",
                        "Run ringkv doctor again once a manager leads.");
    }

    private void clusterIds() {
        ClusterConflict.reportedIn(view.status())
                .ifPresent(conflict -> found.add(DoctorFinding.failure(
                        "cluster ids",
                        conflict,
                        "Each cluster accepts writes that the others never see.",
                        ClusterConflict.ADVICE + ".")));
    }

    private void managers() {
        String program = view.nodes().exist() ? "node" : "manager";
        List<ManagerStatus> managers = view.members();
        int reachable = managers.size()
                - view.health().managers(ManagerProblem.UNREACHABLE).size();
        String evidence = reachable + " of " + managers.size() + " managers answer, leader " + view.leaderName();
        if (!view.status().getComplete()) {
            found.add(DoctorFinding.failure(
                    "managers",
                    evidence
                            + (view.status().getNoticesCount() == 0
                                    ? ""
                                    : ". " + String.join(" ", view.status().getNoticesList())),
                    "No " + noun + " can join; " + view.nodes().withoutManagerLeader() + ".",
                    "Start " + program + "s until a majority is running, with ringkv " + program + " or "
                            + Scripts.CLUSTER
                            + " start ID. If a majority is lost for good, see ringkv manager recover --help."));
        } else if (reachable < managers.size()) {
            int further = view.status().getManagerLossesSurvived();
            found.add(DoctorFinding.warning(
                    "managers",
                    evidence,
                    "The manager group can tolerate " + Sizes.count(further, "more failure") + ".",
                    "Start the missing " + program + "s with ringkv " + program + " or " + Scripts.CLUSTER
                            + " start ID. To replace one, run ringkv manager add ID."));
        } else {
            found.add(DoctorFinding.ok("managers", evidence));
        }
    }

    private void leaders() {
        if (!view.status().getComplete()) {
            return; // only the manager leader has current reports of all shards
        }
        List<String> leaderless = view.health().shards(ShardProblem.NO_LEADER);
        if (!view.status().getPlaced()
                && view.servers().size() >= view.status().getExpectedServers()
                && view.status().getNoticesCount() > 0) {
            found.add(DoctorFinding.failure(
                    "leaders",
                    "the shards are not placed. "
                            + String.join(" ", view.status().getNoticesList()),
                    "Nothing can be read or written.",
                    "The manager places the shards once that is resolved. Run ringkv status to watch it."));
        } else if (!view.status().getPlaced()) {
            found.add(DoctorFinding.failure(
                    "leaders",
                    "the shards are not placed: " + view.servers().size() + " of "
                            + view.status().getExpectedServers() + " expected " + noun + "s have joined",
                    "Nothing can be read or written.",
                    "Start the remaining " + noun + "s with ringkv " + noun + " --join HOST:PORT or " + Scripts.CLUSTER
                            + " start ID."));
        } else if (leaderless.isEmpty()) {
            found.add(DoctorFinding.ok("leaders", "each of " + view.shards().size() + " shards has a leader"));
        } else {
            found.add(DoctorFinding.failure(
                    "leaders",
                    "no leader: shard " + DoctorFinding.named(leaderless),
                    "Reads and writes of these shards fail.",
                    "An election takes about 2 s. If this persists, a majority of the replicas is "
                            + "unavailable. Run ringkv explain shard " + leaderless.get(0) + " to see which."));
        }
    }

    private void replicas() {
        if (!view.status().getComplete()) {
            return;
        }
        int factor = view.status().getReplicationFactor();
        List<String> critical = view.health().shards(ShardProblem.NO_MAJORITY);
        List<String> few = view.health().shards(ShardProblem.UNDER_REPLICATED);
        if (!critical.isEmpty()) {
            found.add(DoctorFinding.failure(
                    "replication",
                    "no majority of healthy replicas: shard " + DoctorFinding.named(critical),
                    "Writes of these shards cannot be acknowledged.",
                    "Restart the " + noun + "s that hold the missing replicas. Run ringkv explain shard "
                            + critical.get(0) + " to see which."));
        } else if (!few.isEmpty()) {
            found.add(DoctorFinding.warning(
                    "replication",
                    few.size() + " of " + view.shards().size() + " shards have fewer than " + factor
                            + " healthy replicas: " + DoctorFinding.named(few),
                    "These shards tolerate fewer failures than they should.",
                    "The manager repairs them automatically. Run ringkv explain shard " + few.get(0)
                            + " to see what the repair is waiting for."));
        } else {
            found.add(DoctorFinding.ok("replication", "each shard has " + factor + " healthy replicas"));
        }
        found.add(AgreementChecks.of(view));
    }

    private void failedReplicas() {
        List<String> failed = new ArrayList<>();
        List<Integer> shards = new ArrayList<>();
        for (ShardStatus shard : view.shards()) {
            for (ReplicaStatus replica : shard.getReplicasList()) {
                if (replica.getReported() && !replica.getFailure().isEmpty()) {
                    failed.add("shard " + shard.getRecord().getShard() + " on " + view.label(replica.getServerId())
                            + ": " + replica.getFailure());
                    shards.add(shard.getRecord().getShard());
                }
            }
        }
        found.add(
                failed.isEmpty()
                        ? DoctorFinding.ok("replica failures", "none reported")
                        : DoctorFinding.warning(
                                "replica failures",
                                DoctorFinding.named(failed),
                                "These replicas do not serve requests; the other replicas of their shards still do.",
                                "Closed replicas are reopened and lost replicas are rebuilt automatically. Run ringkv "
                                        + "explain shard " + shards.get(0)
                                        + " to see what the repair is waiting for."));
    }

    private void servers() {
        List<String> away = servers(server -> server.getServer().getState() == ServerState.SERVER_STATE_DOWN
                || server.getServer().getState() == ServerState.SERVER_STATE_SUSPECT);
        List<String> late = servers(server -> server.getServer().getState() == ServerState.SERVER_STATE_ACTIVE
                && server.hasHeartbeatAgeMillis()
                && server.getHeartbeatAgeMillis() > HEARTBEAT_LATE_MILLIS);
        if (!away.isEmpty()) {
            found.add(DoctorFinding.failure(
                    noun + "s",
                    "no heartbeats: " + DoctorFinding.named(away),
                    "Once these " + noun + "s are declared DOWN, their replicas are rebuilt on other " + noun + "s, if "
                            + "any can take them.",
                    "Restart them, or remove them. Run ringkv " + noun + " remove " + away.get(0)
                            + " --plan to preview a removal."));
        } else if (!late.isEmpty()) {
            found.add(DoctorFinding.warning(
                    noun + "s",
                    "heartbeats are late: " + DoctorFinding.named(late),
                    "The manager may declare these " + noun + "s DOWN.",
                    "Check these machines for high load, pauses and network faults. Run ringkv server "
                            + "suspicion for details."));
        } else {
            found.add(DoctorFinding.ok(noun + "s", view.servers().size() + " " + noun + "s send heartbeats"));
        }
    }

    private void links() {
        List<String> unreachable = suspicions.stream()
                .filter(server -> server.getAccusersCount() > 0 && !isDeadNode(server))
                .map(ServerSuspicion::getVerdict)
                .toList();
        found.add(
                unreachable.isEmpty()
                        ? DoctorFinding.ok("links", "no " + noun + " reports another as unreachable")
                        : DoctorFinding.warning(
                                "links",
                                DoctorFinding.named(unreachable),
                                "One-way network faults can make leaders step down and stall repairs.",
                                "Check the network between these " + noun
                                        + "s. Run ringkv server suspicion for details."));
    }

    /** The check of the nodes reports a node that no process reaches. */
    private boolean isDeadNode(ServerSuspicion server) {
        return view.nodes().exist() && !server.getHeard() && server.getVouchersCount() == 0;
    }

    private void disks() {
        List<String> full = new ArrayList<>();
        List<String> filling = new ArrayList<>();
        for (ServerStatus server : view.servers()) {
            long total = server.getDiskTotalBytes();
            if (total > 0) {
                long used = usedPercent(server.getDiskFreeBytes(), total);
                String text = diskUse(server.getServer().getLabel(), used, server.getDiskFreeBytes());
                if (server.getReadOnly()) {
                    full.add(text);
                } else if (used >= DISK_WARNING_PERCENT) {
                    filling.add(text);
                }
            }
        }
        if (!full.isEmpty()) {
            found.add(DoctorFinding.failure(
                    "disks",
                    "read only: " + DoctorFinding.named(full),
                    "Shards that these " + noun + "s lead refuse writes that need space.",
                    "Free disk space, or " + DoctorFinding.howToGrow(view) + ". Writes then resume automatically."));
        } else if (!filling.isEmpty()) {
            found.add(DoctorFinding.warning(
                    "disks",
                    DoctorFinding.named(filling),
                    "These " + noun + "s get no new replicas. At " + DISK_FAILURE_PERCENT
                            + " % they may start to refuse writes that need space.",
                    "Free disk space, or " + DoctorFinding.howToGrow(view) + "."));
        } else {
            found.add(DoctorFinding.ok("disks", "all below " + DISK_WARNING_PERCENT + " %"));
        }
    }

    private static long usedPercent(long freeBytes, long totalBytes) {
        return PERCENT - freeBytes * PERCENT / totalBytes;
    }

    private static String diskUse(String label, long usedPercent, long freeBytes) {
        return label + " " + usedPercent + " %, " + Sizes.bytes(freeBytes) + " free";
    }

    /** A manager exits when its disk is full, and the others may soon follow, since they store the same data. */
    private void managerDisks() {
        TreeMap<Long, String> byUse = new TreeMap<>();
        managers.forEach((manager, identity) -> {
            // The manager of a node shares the disk of its server.
            if (identity.getDiskTotalBytes() > 0
                    && !(identity.hasServer() && view.status().getComplete())) {
                long used = usedPercent(identity.getDiskFreeBytes(), identity.getDiskTotalBytes());
                byUse.merge(
                        used, diskUse(manager, used, identity.getDiskFreeBytes()), (one, other) -> one + "; " + other);
            }
        });
        if (byUse.isEmpty()) {
            return;
        }
        List<String> filling = List.copyOf(
                byUse.tailMap((long) DISK_WARNING_PERCENT, true).descendingMap().values());
        if (filling.isEmpty()) {
            found.add(DoctorFinding.ok("manager disks", "all below " + DISK_WARNING_PERCENT + " %"));
            return;
        }
        String impact = "A manager exits when its disk is full. Without a majority of managers, replicas are "
                + "not repaired and servers cannot join.";
        String help = "Free disk space, or add a replacement manager with ringkv manager add HOST:PORT.";
        found.add(
                byUse.lastKey() >= MANAGER_DISK_FAILURE_PERCENT
                        ? DoctorFinding.failure("manager disks", DoctorFinding.named(filling), impact, help)
                        : DoctorFinding.warning("manager disks", DoctorFinding.named(filling), impact, help));
    }

    private void versions() {
        Map<String, List<String>> byVersion = new TreeMap<>();
        managers.forEach((manager, identity) -> byVersion
                .computeIfAbsent(identity.getVersion(), first -> new ArrayList<>())
                .add(manager));
        for (ServerStatus server : view.servers()) {
            if (!server.getVersion().isEmpty()) {
                byVersion
                        .computeIfAbsent(server.getVersion(), version -> new ArrayList<>())
                        .add(server.getServer().getLabel());
            }
        }
        List<String> mix = byVersion.entrySet().stream()
                .map(version -> version.getKey() + " on " + LabelRanges.of(version.getValue(), DoctorFinding.NAMED))
                .toList();
        found.add(
                byVersion.size() > 1
                        ? DoctorFinding.warning(
                                "versions",
                                String.join("; ", mix),
                                "Mixed versions are intended only for the duration of an upgrade.",
                                "Restart the older processes with the newer release, one at a time. Before restarting a"
                                        + " server, run ringkv server maintenance LABEL on.")
                        : DoctorFinding.ok("versions", mix.isEmpty() ? "not known yet" : mix.get(0)));
    }

    private void operations() {
        List<OperationStatus> operations = view.status().getOperationsList();
        List<String> retried = operations.stream()
                .filter(operation ->
                        operation.getAttempt() > 1 || !operation.getStatus().equals("RUNNING"))
                .map(operation -> Long.toString(operation.getNumber()))
                .toList();
        if (view.status().getOperationsPaused()) {
            found.add(DoctorFinding.warning(
                    "operations",
                    "paused, " + operations.size() + " waiting",
                    "Nothing is repaired, moved or drained while operations are paused.",
                    "Run ringkv op resume."));
        } else if (!retried.isEmpty()) {
            found.add(DoctorFinding.warning(
                    "operations",
                    "retried or being rolled back: " + DoctorFinding.named(retried),
                    "These repairs or moves take longer than usual.",
                    "Run ringkv op show " + retried.get(0) + " to see what the operation is waiting for."));
        } else {
            found.add(DoctorFinding.ok("operations", operations.size() + " in progress"));
        }
    }

    private void factor() {
        int factor = view.status().getReplicationFactor();
        String evidence = "each shard should have " + Sizes.count(factor, "replica");
        if (factor == 1) {
            found.add(DoctorFinding.warning(
                    "replication factor",
                    evidence,
                    "If a " + noun + " is lost, its data is lost too.",
                    "With at least 3 " + noun + "s, run ringkv cluster set replication-factor 3."));
        } else if (factor % 2 == 0) {
            found.add(DoctorFinding.warning(
                    "replication factor",
                    evidence,
                    "This factor tolerates no more failures than a factor of " + (factor - 1)
                            + ", but costs one more replica.",
                    "Run ringkv cluster set replication-factor " + (factor - 1) + "."));
        } else {
            found.add(DoctorFinding.ok("replication factor", evidence));
        }
    }

    private void balance() {
        List<ServerStatus> serving = view.servers().stream()
                .filter(server -> server.getServer().getState() == ServerState.SERVER_STATE_ACTIVE
                        && !server.getDraining()
                        && !server.getHandicapped()
                        && !server.hasMaintenanceLeftMillis())
                .toList();
        int replicas = spread(serving, ServerStatus::getReplicas);
        int leaders = spread(serving, view::leaders);
        String evidence =
                "replica counts differ by " + replicas + " between " + noun + "s, leader counts by " + leaders;
        boolean isUneven = replicas > 2 || leaders > 2;
        found.add(
                isUneven && view.status().getOperationsCount() == 0
                        ? DoctorFinding.warning(
                                "balance",
                                evidence,
                                "Some " + noun + "s carry more load than others.",
                                "Run ringkv plan now to see what the manager would move, and what prevents it.")
                        : DoctorFinding.ok("balance", evidence));
    }

    private static int spread(List<ServerStatus> servers, ToIntFunction<ServerStatus> count) {
        int most = servers.stream().mapToInt(count).max().orElse(0);
        return most - servers.stream().mapToInt(count).min().orElse(0);
    }

    private List<String> servers(Predicate<ServerStatus> wanted) {
        return view.servers().stream()
                .filter(wanted)
                .map(server -> server.getServer().getLabel())
                .toList();
    }
}

package io.ringkv.cli.doctor;

import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.status.ClusterView;
import io.ringkv.cli.status.LabelRanges;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ReplicaRole;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ServerSuspicion;
import io.ringkv.rpc.ShardStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/** Looks for what is wrong with a cluster, by what its manager says of it. Pure. */
final class ClusterChecks {
    private static final int NAMED = 8;
    private static final int DISK_WARNING_PERCENT = 80;
    private static final int DISK_FAILURE_PERCENT = 90;
    private static final int MANAGER_DISK_FAILURE_PERCENT = 95;
    private static final int PERCENT = 100;
    /** Ten times the usual time between two heartbeats. */
    private static final long HEARTBEAT_LATE_MILLIS = 5_000;

    private final ClusterView view;
    private final List<ServerSuspicion> suspicions;
    private final Map<String, ProcessIdentity> managers;
    private final List<DoctorFinding> found = new ArrayList<>();

    private ClusterChecks(ClusterView view, List<ServerSuspicion> suspicions, Map<String, ProcessIdentity> managers) {
        this.view = view;
        this.suspicions = suspicions;
        this.managers = managers;
    }

    /**
     * All checks, in the order of importance.
     *
     * @param managers what those that answered say of themselves, by label
     */
    static List<DoctorFinding> of(
            ClusterView view, List<ServerSuspicion> suspicions, Map<String, ProcessIdentity> managers) {
        ClusterChecks examination = new ClusterChecks(view, suspicions, managers);
        examination.managers();
        examination.leaders();
        examination.replicas();
        examination.failedReplicas();
        examination.servers();
        examination.links();
        examination.disks();
        examination.managerDisks();
        examination.found.addAll(VitalsChecks.of(view));
        examination.versions();
        examination.operations();
        examination.factor();
        examination.balance();
        return examination.found;
    }

    private void managers() {
        List<ManagerStatus> managers = view.members();
        long reachable = managers.stream()
                .filter(manager -> manager.getReachable() || manager.getLeader())
                .count();
        String evidence = reachable + " of " + managers.size() + " managers answer, leader "
                + (view.managerLeader() == null ? "none" : view.managerLeader());
        if (!view.status().getComplete()) {
            found.add(DoctorFinding.failure(
                    "managers",
                    evidence,
                    "Reads and writes go on, but nobody repairs, moves or takes in servers.",
                    "Start managers until a majority runs: ringkv manager, or scripts/cluster start ID."));
        } else if (reachable < managers.size()) {
            int further = view.status().getManagerLossesSurvived();
            found.add(DoctorFinding.warning(
                    "managers",
                    evidence,
                    "The manager survives " + further + " more " + (further == 1 ? "loss." : "losses."),
                    "Start those that are missing: ringkv manager, or scripts/cluster start ID. To let another take the"
                            + " place of one: ringkv manager add ID."));
        } else {
            found.add(DoctorFinding.ok("managers", evidence));
        }
    }

    private void leaders() {
        if (!view.status().getComplete()) {
            return; // without a manager nobody has fresh reports of all shards
        }
        List<String> leaderless = shards(shard -> !ClusterView.isLed(shard));
        if (!view.status().getPlaced()) {
            found.add(DoctorFinding.failure(
                    "leaders",
                    "the shards are not placed: " + view.servers().size() + " of "
                            + view.status().getExpectedServers() + " expected servers have joined",
                    "Nothing can be read or written.",
                    "Start the others: ringkv server --join HOST:PORT, or scripts/cluster start ID."));
        } else if (leaderless.isEmpty()) {
            found.add(DoctorFinding.ok("leaders", "each of " + view.shards().size() + " shards has a leader"));
        } else {
            found.add(DoctorFinding.failure(
                    "leaders",
                    "no leader: shard " + named(leaderless),
                    "Reads and writes of these shards fail.",
                    "An election takes 2 s. If it lasts, a majority of the replicas is away: ringkv explain shard "
                            + leaderless.get(0) + "."));
        }
    }

    private void replicas() {
        if (!view.status().getComplete()) {
            return;
        }
        int factor = view.status().getReplicationFactor();
        List<String> critical = shards(ClusterChecks::lacksMajority);
        List<String> few = shards(shard -> !view.isFullyReplicated(shard));
        if (!critical.isEmpty()) {
            found.add(DoctorFinding.failure(
                    "replication",
                    "no majority of healthy replicas: shard " + named(critical),
                    "Writes of these shards cannot be acknowledged.",
                    "Bring back the servers that hold them: ringkv explain shard " + critical.get(0) + "."));
        } else if (!few.isEmpty()) {
            found.add(DoctorFinding.warning(
                    "replication",
                    few.size() + " of " + view.shards().size() + " shards have fewer than " + factor
                            + " healthy replicas: " + named(few),
                    "They survive fewer failures than they should.",
                    "The manager repairs by itself; what it waits for: ringkv explain shard " + few.get(0) + "."));
        } else {
            found.add(DoctorFinding.ok("replication", "each shard has " + factor + " healthy replicas"));
        }
        found.add(AgreementChecks.of(view));
    }

    /** Of the voters there are: while the factor changes there are not as many as there are to be. */
    private static boolean lacksMajority(ShardStatus shard) {
        long voters = shard.getRecord().getReplicasList().stream()
                .filter(replica -> replica.getRole() == ReplicaRole.REPLICA_ROLE_VOTER)
                .count();
        return 2L * shard.getHealthyReplicas() <= voters;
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
                        ? DoctorFinding.ok("replica failures", "none is reported")
                        : DoctorFinding.warning(
                                "replica failures",
                                named(failed),
                                "These replicas do not serve; the others of their shards do.",
                                "Closed ones are opened again, lost ones made anew by themselves. What it waits for:"
                                        + " ringkv explain shard " + shards.get(0) + "."));
    }

    private void servers() {
        List<String> away = servers(server -> server.getServer().getState() == ServerState.SERVER_STATE_DOWN
                || server.getServer().getState() == ServerState.SERVER_STATE_SUSPECT);
        List<String> late = servers(server -> server.getServer().getState() == ServerState.SERVER_STATE_ACTIVE
                && server.hasHeartbeatAgeMillis()
                && server.getHeartbeatAgeMillis() > HEARTBEAT_LATE_MILLIS);
        if (!away.isEmpty()) {
            found.add(DoctorFinding.failure(
                    "servers",
                    "not heard: " + named(away),
                    "Their replicas are replaced once they count as DOWN, if there are servers to take them.",
                    "Start them, or give them up: ringkv server remove " + away.get(0) + " --plan."));
        } else if (!late.isEmpty()) {
            found.add(DoctorFinding.warning(
                    "servers",
                    "heartbeats are late: " + named(late),
                    "They may be taken for dead.",
                    "Look at load, pauses and network of these machines: ringkv server suspicion."));
        } else {
            found.add(DoctorFinding.ok("servers", view.servers().size() + " servers are heard"));
        }
    }

    private void links() {
        List<String> accused = suspicions.stream()
                .filter(server -> server.getAccusersCount() > 0)
                .map(ServerSuspicion::getVerdict)
                .toList();
        found.add(
                accused.isEmpty()
                        ? DoctorFinding.ok("links", "no server says of another that it is silent")
                        : DoctorFinding.warning(
                                "links",
                                named(accused),
                                "Faults that go one way make leaders step down and repairs stop.",
                                "Look at the network between the servers that are named: ringkv server suspicion."));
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
            found.add(
                    DoctorFinding.failure(
                            "disks",
                            "read only: " + named(full),
                            "Shards that these servers lead refuse writes that need space.",
                            "Make room on the disk, or add servers: ringkv server --join HOST:PORT. Writes go on by themselves."));
        } else if (!filling.isEmpty()) {
            found.add(DoctorFinding.warning(
                    "disks",
                    named(filling),
                    "They are given no more replicas; from " + DISK_FAILURE_PERCENT
                            + " % on they may refuse writes that need space.",
                    "Make room on the disk, or add servers: ringkv server --join HOST:PORT."));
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

    /** A full one ends the manager, and another one after it: they hold the same. */
    private void managerDisks() {
        TreeMap<Long, String> byUse = new TreeMap<>();
        managers.forEach((manager, identity) -> {
            if (identity.getDiskTotalBytes() > 0) {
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
        String impact =
                "A manager whose disk is full ends. Without a majority of them nobody repairs or takes in servers.";
        String help = "Make room on the disk, or let another manager take the place: ringkv manager add HOST:PORT.";
        found.add(
                byUse.lastKey() >= MANAGER_DISK_FAILURE_PERCENT
                        ? DoctorFinding.failure("manager disks", named(filling), impact, help)
                        : DoctorFinding.warning("manager disks", named(filling), impact, help));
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
                .map(version -> version.getKey() + " on " + LabelRanges.of(version.getValue(), NAMED))
                .toList();
        found.add(
                byVersion.size() > 1
                        ? DoctorFinding.warning(
                                "versions",
                                String.join("; ", mix),
                                "A mix is meant for the time of an upgrade only.",
                                "Restart the older ones with the newer release, one after the other; servers after ringkv server"
                                        + " maintenance LABEL on.")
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
                    "paused, " + operations.size() + " wait",
                    "Nothing is repaired, moved or emptied meanwhile.",
                    "ringkv op resume"));
        } else if (!retried.isEmpty()) {
            found.add(DoctorFinding.warning(
                    "operations",
                    "tried again, or being undone: " + named(retried),
                    "Repair or move takes longer.",
                    "What they wait for: ringkv op show " + retried.get(0) + "."));
        } else {
            found.add(DoctorFinding.ok("operations", operations.size() + " under way"));
        }
    }

    private void factor() {
        int factor = view.status().getReplicationFactor();
        String evidence = "each shard is to have " + factor + (factor == 1 ? " replica" : " replicas");
        if (factor == 1) {
            found.add(DoctorFinding.warning(
                    "replication factor",
                    evidence,
                    "A server that is lost takes its data with it.",
                    "With 3 servers: ringkv cluster set replication-factor 3."));
        } else if (factor % 2 == 0) {
            found.add(DoctorFinding.warning(
                    "replication factor",
                    evidence,
                    "It survives no more failures than " + (factor - 1) + " and costs one replica more.",
                    "ringkv cluster set replication-factor " + (factor - 1)));
        } else {
            found.add(DoctorFinding.ok("replication factor", evidence));
        }
    }

    private void balance() {
        List<ServerStatus> serving = view.servers().stream()
                .filter(server -> server.getServer().getState() == ServerState.SERVER_STATE_ACTIVE
                        && !server.getDraining()
                        && !server.hasMaintenanceLeftMillis())
                .toList();
        int replicas = spread(serving, ServerStatus::getReplicas);
        int leaders = spread(serving, view::leaders);
        String evidence = "replicas differ by " + replicas + " between servers, leaders by " + leaders;
        boolean isUneven = replicas > 2 || leaders > 2;
        found.add(
                isUneven && view.status().getOperationsCount() == 0
                        ? DoctorFinding.warning(
                                "balance",
                                evidence,
                                "Some servers do more than others.",
                                "What the manager wants to do, and why not: ringkv plan now.")
                        : DoctorFinding.ok("balance", evidence));
    }

    private static int spread(List<ServerStatus> servers, ToIntFunction<ServerStatus> count) {
        int most = servers.stream().mapToInt(count).max().orElse(0);
        return most - servers.stream().mapToInt(count).min().orElse(0);
    }

    private List<String> shards(Predicate<ShardStatus> wanted) {
        return view.shards().stream()
                .filter(wanted)
                .map(shard -> Integer.toString(shard.getRecord().getShard()))
                .toList();
    }

    private List<String> servers(Predicate<ServerStatus> wanted) {
        return view.servers().stream()
                .filter(wanted)
                .map(server -> server.getServer().getLabel())
                .toList();
    }

    static String named(List<String> all) {
        return String.join(", ", all.subList(0, Math.min(NAMED, all.size())))
                + (all.size() > NAMED ? " and " + (all.size() - NAMED) + " more" : "");
    }
}

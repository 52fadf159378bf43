package io.ringkv.lab.nemesis;

import io.ringkv.lab.schedule.Fault;
import io.ringkv.lab.schedule.Link;
import io.ringkv.lab.schedule.Partition;
import io.ringkv.testing.lab.check.ServiceChecker;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Turns a scheduled fault into a {@link FaultAction} for the current state of the cluster. Used by one thread. */
final class FaultActions {
    /** A process whose disk fails cannot know what is on it, and must exit within this time. */
    private static final String ENDED_AFTER_SECONDS = "90";

    private final ProcessCluster cluster;
    private final Members members;
    private final BooleanSupplier ended;
    private final Rejoin rejoin;
    private int newServers;
    private int splits;

    /**
     * @param nextServer number of the first server that joins
     * @param ended whether the load is over, so that what takes long is aborted
     */
    FaultActions(ProcessCluster cluster, Members members, int nextServer, BooleanSupplier ended) {
        this.cluster = cluster;
        this.members = members;
        this.ended = ended;
        this.rejoin = new Rejoin(cluster, members, ended);
        this.newServers = nextServer;
    }

    /** Resolves the fault's target role to members. */
    FaultAction of(Fault fault) {
        List<String> ids = members.ids(fault);
        return switch (fault.kind()) {
            case KILL -> onProcesses(fault, ids, "start");
            case STOP -> new ForcedExit(cluster, ids, joined("stop", ids));
            case PAUSE -> onProcesses(fault, ids, "resume");
            case PARTITION -> partition(fault, ids.get(0));
            case SLOW, LOSSY -> {
                List<String> words = joined(fault.variant(), ids);
                yield new CommandFault(cluster, words, joined(fault.kind().toString(), words), List.of("heal"));
            }
            case CUT_LINK -> cutLink(fault, ids.get(0));
            case FAR_NODE ->
                tolerated(ids, joined("delay", joined(Long.toString(ServiceChecker.FAR_MILLIS), ids)), List.of("heal"));
            case DEGRADED_DISK ->
                tolerated(
                        ids,
                        joined("sync", joined(Long.toString(ServiceChecker.FSYNC_MILLIS), ids)),
                        joined("sync", joined("0", ids)));
            case RESTART -> new RollingRestart(cluster, members, ended);
            case MOVE -> {
                // A server without which there are too few for all replicas cannot be emptied of them.
                boolean leadersOnly = fault.variant().equals("leaders") || !members.canSpareAServer();
                yield new DrainAndUndrain(members, ids.get(0), leadersOnly);
            }
            case CHURN ->
                fault.variant().equals("join")
                        ? new JoinAndRemove(cluster, members, newServers++, ended)
                        : new CommandFault(cluster, joined("crash", ids), joined("kill", ids), joined("start", ids));
            case SPLIT -> new ShardSplit(members, fault.choice(), splits++, ended);
            case LATE -> new LateInstructions(cluster, members, ids.get(0), fault, ended);
            case WIPE -> new Wipe(cluster, rejoin, ids.get(0));
            case STARVE -> starve(fault, ids);
            case DISK_FULL -> new DiskFull(cluster, members, ids.get(0), fault.variant());
            case SLOW_DISK ->
                new CommandFault(
                        cluster,
                        joined(fault.variant(), ids),
                        joined("sync", joined(fault.variant(), ids)),
                        joined("sync", joined("0", ids)));
            case DISK_ERROR ->
                new ForcedExit(
                        cluster, ids, joined("fail-disk", joined("--timeout", joined(ENDED_AFTER_SECONDS, ids))));
            case CORRUPT -> new Corruption(cluster, rejoin, ids.get(0), fault);
            case BAD_BLOCKS -> new BadBlocks(cluster, members, rejoin);
            case CLOCK ->
                new CommandFault(
                        cluster,
                        joined(fault.variant(), ids),
                        joined("clock", joined(fault.variant(), ids)),
                        joined("clock", joined("+0", ids)));
            case POWER -> {
                List<String> off = fault.variant().equals("all") ? allMembers() : ids;
                yield new CommandFault(cluster, off, joined("power-off", off), joined("start", off));
            }
        };
    }

    /** Without new servers that have been removed since: they would refuse to start. */
    private List<String> allMembers() {
        List<String> all = new ArrayList<>(members.managers());
        all.addAll(members.servers());
        return all;
    }

    private FaultAction cutLink(Fault fault, String one) {
        List<String> servers = members.servers();
        int distance = 1 + fault.choice() % Math.max(1, servers.size() - 1);
        String other = fault.variant().equals("client")
                ? "client"
                : servers.get((servers.indexOf(one) + distance) % servers.size());
        return tolerated(
                List.of(one, other),
                List.of("cut", new Link(one, other).toString(), new Link(other, one).toString()),
                List.of("heal"));
    }

    private FaultAction tolerated(List<String> words, List<String> inflicting, List<String> reverting) {
        return new ToleratedFault(new CommandFault(cluster, words, inflicting, reverting), members, ended);
    }

    private FaultAction starve(Fault fault, List<String> ids) {
        String seconds = Long.toString(Math.max(1, fault.lengthMillis() / 1_000));
        return new CommandFault(
                cluster,
                joined(fault.variant(), ids),
                joined("starve", joined(fault.variant(), joined(seconds, ids))),
                joined("resume", ids));
    }

    private FaultAction onProcesses(Fault fault, List<String> ids, String undo) {
        return new CommandFault(cluster, ids, joined(fault.kind().toString(), ids), joined(undo, ids));
    }

    private FaultAction partition(Fault fault, String chosen) {
        if (fault.variant().equals(Partition.SWIZZLE.toString())) {
            return new Swizzle(cluster, members, chosen, fault.choice());
        }
        // Of three servers each is the neighbour of both others.
        boolean isNoRing = members.servers().size() <= 3 && fault.variant().equals(Partition.RING.toString());
        // A node cannot be cut off from the managers alone.
        boolean hasNoManagers = members.areNodes() && fault.variant().equals(Partition.UNMANAGED.toString());
        Partition partition = isNoRing || hasNoManagers ? Partition.MINORITY : Partition.named(fault.variant());
        List<Link> links = partition.links(members.servers(), members.managers(), chosen, fault.choice());
        return new CommandFault(
                cluster,
                List.of(partition.toString(), chosen),
                joined("cut", links.stream().map(Link::toString).toList()),
                List.of("heal"));
    }

    private static List<String> joined(String first, List<String> rest) {
        List<String> all = new ArrayList<>(List.of(first));
        all.addAll(rest);
        return all;
    }
}

package io.ringkv.lab.schedule;

import io.ringkv.testing.lab.check.ServiceChecker;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The kinds of fault that {@code --nemesis} accepts. */
public enum FaultKind {
    /** A process crashes. */
    KILL(
            "kill -9 a server, a leader, all servers, the leading manager or a majority of the "
                    + "managers, and restart them later",
            EnumSet.allOf(Target.class)),
    /** A process shuts down gracefully. */
    STOP("stop a server, a leader or the leading manager gracefully, and restart it later", Target.single()),
    /** A process is paused without noticing it. */
    PAUSE(
            "pause a server, a leader or the leading manager for 1 to 12 s, in long runs for up to 60 s"
                    + " (SIGSTOP, SIGCONT)",
            Target.single()),
    /** A network partition. */
    PARTITION(
            "drop the traffic between some members: " + Partition.names(),
            Target.single(),
            Capability.NETWORKS,
            Partition.variants()),
    /** One broken link, which calls must get around. */
    CUT_LINK(
            "cut the link between a server and another, or the callers; calls must keep succeeding at normal latency",
            Target.server(),
            Capability.NETWORKS,
            "server",
            "client"),
    /** Links with low bandwidth. */
    SLOW(
            "limit the bandwidth of the links of a member or of all servers, which delays packets",
            Target.singleOrServers(),
            Capability.NETWORKS,
            "64kbit",
            "256kbit",
            "1mbit"),
    /** Links that lose packets. */
    LOSSY(
            "drop 2, 10 or 30 % of the packets of a member or of all servers",
            Target.singleOrServers(), Capability.NETWORKS, "2", "10", "30"),
    /** A rolling restart, as for an upgrade. */
    RESTART("rolling restart: stop and restart one server after the other", EnumSet.of(Target.ALL_SERVERS)),
    /** One distant server, which calls must not wait for. */
    FAR_NODE(
            "put a server " + ServiceChecker.FAR_MILLIS
                    + " ms away from the other members; calls must keep succeeding at normal latency",
            Target.server(),
            Capability.NETWORKS),
    /** Maintenance or drain of a healthy server. */
    MOVE(
            "move the leaders off a server (maintenance), or its replicas too (drain), then let them return",
            Target.server(),
            null,
            "leaders",
            "shards"),
    /** The ring changes. */
    SPLIT(
            "split a shard, at most " + FaultKind.SPLITS_PER_RUN + " times in a run; shards are never merged",
            EnumSet.of(Target.ALL_SERVERS)),
    /** Servers come and go. */
    CHURN(
            "add a server, then drain and remove it; or keep a server down until its replicas are "
                    + "replaced, then restart it",
            Target.server(),
            null,
            "join",
            "crash"),
    /** A disk is lost. */
    WIPE(
            "delete a server's data and restart it under its old name; it must be refused until the old"
                    + " server is removed",
            Target.server()),
    /** CPU starvation. */
    STARVE(
            "limit a member or all servers to 5, 10 or 25 % of their running time for 3 to 10 s",
            Target.singleOrServers(), null, "5", "10", "25"),
    /** Full disks. */
    DISK_FULL(
            "fill the disk of a server or the leading manager to 92 or 100 %, then free the space",
            Target.single(), Capability.DISKS, "92", "100"),
    /** Slow disks. */
    SLOW_DISK(
            "delay each fsync of a member or of all servers by 20, 200 or 1000 ms",
            Target.singleOrServers(),
            Capability.SYNCS,
            "20",
            "200",
            "1000"),
    /** One slow disk, which calls must not wait for. */
    DEGRADED_DISK(
            "delay each fsync of a server by " + ServiceChecker.FSYNC_MILLIS
                    + " ms; calls must keep succeeding at normal latency",
            Target.server(),
            Capability.SYNCS),
    /** Disks that fail. */
    DISK_ERROR(
            "make a server's disk fail; the process must exit, and is restarted on a working disk",
            Target.server(),
            Capability.DISKS),
    /** Damaged files. */
    CORRUPT(
            "kill a server or the leading manager, damage one of its files (flip a bit, truncate or "
                    + "delete), and restart it",
            Target.single(),
            null,
            "flip",
            "cut",
            "delete"),
    /** Damaged tables on all replicas at once. */
    BAD_BLOCKS(
            "kill all servers, flip a bit at a different busy key on each replica, and restart them",
            EnumSet.of(Target.ALL_SERVERS)),
    /** Wrong clocks. */
    CLOCK(
            "shift the wall clock of a member or of all servers by an hour or a minute, or change its rate",
            Target.singleOrServers(),
            Capability.CLOCKS,
            "+3600",
            "-3600",
            "+60",
            "-60",
            "x2",
            "x0.5"),
    /** Power loss. */
    POWER(
            "cut the power of a member, all servers or all members; data that was not fsynced is lost",
            EnumSet.complementOf(EnumSet.of(Target.MANAGER_MAJORITY)),
            Capability.DISKS,
            "one",
            "all"),
    /** Instructions that are out of date. */
    LATE(
            "deliver the manager's instructions late and repeatedly, after their move was cancelled or "
                    + "a replica has returned",
            Target.server(),
            Capability.INSTRUCTIONS,
            "cancelled",
            "returned");

    /** Stands for all kinds. */
    public static final String ALL = "all";

    /** Shards are never merged, and the servers need memory left for the replicas that other faults move. */
    public static final int SPLITS_PER_RUN = 16;

    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // an unmodifiable copy
    private final Set<Target> targets;

    private final @Nullable Capability need;

    @SuppressWarnings("ImmutableEnumChecker") // an unmodifiable copy
    private final List<String> variants;

    FaultKind(String description, Set<Target> targets) {
        this(description, targets, null);
    }

    FaultKind(String description, Set<Target> targets, @Nullable Capability need, String... variants) {
        this.description = description;
        this.targets = Collections.unmodifiableSet(EnumSet.copyOf(targets));
        this.need = need;
        this.variants = List.of(variants);
    }

    /** The fault with this name, or null. */
    public static @Nullable FaultKind named(String name) {
        return Stream.of(values())
                .filter(kind -> kind.toString().equals(name))
                .findFirst()
                .orElse(null);
    }

    /** A human-readable description. */
    public String description() {
        return description;
    }

    /** What the cluster must be made with; empty if any will do. */
    public Optional<Capability> need() {
        return Optional.ofNullable(need);
    }

    /** Whether undoing it restores the cluster: no data is lost, no member has joined or left, and no shard is new. */
    public boolean isReversible() {
        return switch (this) {
            case KILL,
                    STOP,
                    PAUSE,
                    PARTITION,
                    SLOW,
                    LOSSY,
                    RESTART,
                    MOVE,
                    STARVE,
                    DISK_FULL,
                    SLOW_DISK,
                    CLOCK,
                    LATE,
                    CUT_LINK,
                    FAR_NODE,
                    DEGRADED_DISK -> true;
            case SPLIT, CHURN, WIPE, DISK_ERROR, CORRUPT, BAD_BLOCKS, POWER -> false;
        };
    }

    /** The roles that it can target. */
    public Set<Target> targets() {
        return targets;
    }

    /** Its variants; empty if there is only one. */
    public List<String> variants() {
        return variants;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}

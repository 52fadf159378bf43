package io.ringkv.cli.doctor;

import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.Vitals;
import io.ringkv.support.time.MajorityClock;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The {@code doctor} checks of disk trend, clocks, heap and tables, based on the servers' heartbeats. Pure. */
final class VitalsChecks {
    private static final int PERCENT = 100;

    private static final int HEAP_WARNING_PERCENT = 80;
    /** Below the three quarters at which a single user is refused. */
    private static final int TABLE_WARNING_PERCENT = 70;

    private static final long DISK_WARNING_SECONDS = TimeUnit.DAYS.toSeconds(3);

    private final List<ServerStatus> servers;

    private final String howToGrow;

    private VitalsChecks(ClusterView view) {
        this.howToGrow = DoctorFinding.howToGrow(view);
        this.servers = view.servers().stream().filter(ServerStatus::hasVitals).toList();
    }

    /** Runs all checks. Returns nothing if no manager leader has received a heartbeat. */
    static List<DoctorFinding> of(ClusterView view) {
        VitalsChecks checks = new VitalsChecks(view);
        return checks.servers.isEmpty()
                ? List.of()
                : Stream.concat(
                                Stream.of(checks.slowDisks(), checks.slowMerges(), checks.refusedCommands())
                                        .flatMap(Optional::stream),
                                Stream.of(checks.diskTrend(), checks.clocks(), checks.heaps(), checks.tables()))
                        .toList();
    }

    private Optional<DoctorFinding> slowDisks() {
        return Optional.ofNullable(named(
                        server -> server.getSlowFsyncMillis() > 0,
                        server -> "takes over " + Sizes.millis(server.getSlowFsyncMillis()) + " per fsync"))
                .map(
                        slow -> DoctorFinding.warning(
                                "slow disk",
                                slow,
                                "The manager moves leaders away from a slow disk. Writes wait for it whenever a majority needs its replica.",
                                "Check the disk with iostat -x 1 and dmesg, and look for other programs that use it. If it must be replaced, run ringkv server drain first."));
    }

    private Optional<DoctorFinding> slowMerges() {
        return Optional.ofNullable(named(
                        server -> server.getVitals().getMergesBehind() > 0,
                        server -> "is behind in " + server.getVitals().getMergesBehind() + " of its replicas"))
                .map(behind -> DoctorFinding.warning(
                        "merges",
                        behind,
                        "Reads get slower, obsolete data takes disk space, and leaders slow the writers down.",
                        "Check the speed and free space of the disk; ringkv debug store DIR lists the tables. If it lasts, write less or "
                                + howToGrow + "."));
    }

    private Optional<DoctorFinding> refusedCommands() {
        return Optional.ofNullable(named(
                        server -> server.getVitals().getRefusedCommandsCount() > 0,
                        server -> "refused " + new TreeMap<>(server.getVitals().getRefusedCommandsMap())))
                .map(
                        refused -> DoctorFinding.warning(
                                "redis commands",
                                refused,
                                "Many Redis libraries ignore an error, so a cache may be stale, or a rate limiter may let everything pass.",
                                "Find the application that sends these commands. docs/reference/redis.md lists those that work."));
    }

    private DoctorFinding diskTrend() {
        String filling = named(
                server -> server.getVitals().hasDiskFullInSeconds()
                        && server.getVitals().getDiskFullInSeconds() < DISK_WARNING_SECONDS,
                server -> "full in "
                        + Sizes.millis(
                                TimeUnit.SECONDS.toMillis(server.getVitals().getDiskFullInSeconds())));
        return filling == null
                ? DoctorFinding.ok("disk trend", "no disk is expected to fill up within 3 days")
                : DoctorFinding.warning(
                        "disk trend",
                        filling + ", at the rate of the last hour",
                        "A server whose disk is nearly full refuses writes that need space.",
                        "Free disk space in time, or " + howToGrow + ".");
    }

    private DoctorFinding clocks() {
        // The servers measure against the leading manager, whose clock may be the wrong one.
        long[] offsets = servers.stream()
                .mapToLong(server -> server.getVitals().getClockAheadMillis())
                .sorted()
                .toArray();
        boolean hasMajority = offsets.length > 2;
        long reference = hasMajority ? offsets[offsets.length / 2] : 0;
        String whose = hasMajority ? "the majority's" : "the manager's";
        ToLongFunction<ServerStatus> ahead = server ->
                server.getVitals().hasClockAheadMillis() ? server.getVitals().getClockAheadMillis() - reference : 0;
        String wrong = named(
                server -> Math.abs(ahead.applyAsLong(server)) >= MajorityClock.TOLERANCE_MILLIS,
                server -> Sizes.millis(Math.abs(ahead.applyAsLong(server)))
                        + (ahead.applyAsLong(server) > 0 ? " ahead" : " behind"));
        if (wrong == null && Math.abs(reference) >= MajorityClock.TOLERANCE_MILLIS) {
            wrong = "the leading manager is " + Sizes.millis(Math.abs(reference))
                    + (reference < 0 ? " ahead" : " behind");
        }
        long most = servers.stream().mapToLong(ahead).map(Math::abs).max().orElse(0);
        return wrong == null
                ? DoctorFinding.ok("clocks", "within " + Sizes.millis(most) + " of " + whose)
                : DoctorFinding.warning(
                        "clocks",
                        wrong + ", compared with " + whose + " clock",
                        "Wall-clock deadlines follow the majority of the servers' clocks. Without a majority, such keys cannot"
                                + " be written and do not expire, and a wrong majority deletes them at the wrong time.",
                        "Synchronize the clocks with NTP. Check it with chronyc tracking or timedatectl.");
    }

    private DoctorFinding heaps() {
        String full = named(
                server -> livePercent(server.getVitals()) >= HEAP_WARNING_PERCENT,
                server -> livePercent(server.getVitals()) + " % of " + perReplica(server) + " in use");
        Optional<ServerStatus> tightest = servers.stream().min(Comparator.comparingLong(VitalsChecks::heapShare));
        return full == null
                ? DoctorFinding.ok(
                        "memory",
                        tightest.map(server -> "lowest on " + label(server) + ": " + perReplica(server))
                                .orElse("not known yet"))
                : DoctorFinding.warning(
                        "memory",
                        full + " after the last garbage collection",
                        "Garbage collection takes more and more time, and a server that runs out of memory exits.",
                        "Increase the heap, for example with RINGKV_HEAP=4g, or " + howToGrow + ".");
    }

    private DoctorFinding tables() {
        String filling = named(server -> !fillingTables(server).isEmpty(), VitalsChecks::fillingTables);
        return filling == null
                ? DoctorFinding.ok("tables", "no server reports a table that is filling up")
                : DoctorFinding.warning(
                        "tables",
                        filling,
                        "A full table refuses new entries, first those of the user who has the most.",
                        "Share and close clients, and look for unused leases with ringkv lease list."
                                + " A larger heap admits more sessions.");
    }

    private static String fillingTables(ServerStatus server) {
        return server.getVitals().getTableFillMap().entrySet().stream()
                .filter(table -> table.getValue() * PERCENT >= TABLE_WARNING_PERCENT)
                .map(table -> table.getKey() + " " + Math.round(table.getValue() * PERCENT) + " % full")
                .sorted()
                .collect(Collectors.joining(" and "));
    }

    private static long heapShare(ServerStatus server) {
        return server.getVitals().getHeapMaxBytes() / Math.max(1, server.getReplicas());
    }

    private static String perReplica(ServerStatus server) {
        return Sizes.bytes(server.getVitals().getHeapMaxBytes()) + " of heap for "
                + Sizes.count(server.getReplicas(), "replica");
    }

    private static long livePercent(Vitals vitals) {
        return vitals.getHeapLiveBytes() * PERCENT / Math.max(1, vitals.getHeapMaxBytes());
    }

    private static String label(ServerStatus server) {
        return server.getServer().getLabel();
    }

    /** Lists the servers that match, each with its description; null if none does. */
    private @Nullable String named(Predicate<ServerStatus> isWrong, Function<ServerStatus, String> what) {
        List<String> wrong = servers.stream()
                .filter(isWrong)
                .map(server -> label(server) + " " + what.apply(server))
                .toList();
        return wrong.isEmpty() ? null : DoctorFinding.named(wrong);
    }
}

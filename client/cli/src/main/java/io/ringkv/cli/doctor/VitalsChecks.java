package io.ringkv.cli.doctor;

import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.status.ClusterView;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.Vitals;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Looks for what is wrong with the machines of a cluster, by what its servers say of themselves. Pure. */
final class VitalsChecks {
    private static final int PERCENT = 100;
    private static final long CLOCK_WARNING_MILLIS = 1_000;
    private static final int HEAP_WARNING_PERCENT = 80;
    private static final long DISK_WARNING_SECONDS = TimeUnit.DAYS.toSeconds(3);

    private final List<ServerStatus> servers;

    private VitalsChecks(ClusterView view) {
        this.servers = view.servers().stream().filter(ServerStatus::hasVitals).toList();
    }

    /** All checks; none when no server is heard by a manager that leads. */
    static List<DoctorFinding> of(ClusterView view) {
        VitalsChecks examination = new VitalsChecks(view);
        return examination.servers.isEmpty()
                ? List.of()
                : List.of(examination.diskTrend(), examination.clocks(), examination.heaps());
    }

    private DoctorFinding diskTrend() {
        String filling = named(
                server -> server.getVitals().hasDiskFullInSeconds()
                        && server.getVitals().getDiskFullInSeconds() < DISK_WARNING_SECONDS,
                server -> "full in "
                        + Sizes.millis(
                                TimeUnit.SECONDS.toMillis(server.getVitals().getDiskFullInSeconds())));
        return filling == null
                ? DoctorFinding.ok("disk trend", "no server sees its disk full within 3 days")
                : DoctorFinding.warning(
                        "disk trend",
                        filling + ", at the pace of the last hour",
                        "A server whose disk is nearly full refuses writes that need space.",
                        "Add servers before that, or make room: ringkv server --join HOST:PORT.");
    }

    private DoctorFinding clocks() {
        String wrong = named(
                server -> Math.abs(server.getVitals().getClockAheadMillis()) >= CLOCK_WARNING_MILLIS,
                server -> Sizes.millis(Math.abs(server.getVitals().getClockAheadMillis()))
                        + (server.getVitals().getClockAheadMillis() > 0 ? " ahead" : " behind"));
        long most = servers.stream()
                .mapToLong(server -> Math.abs(server.getVitals().getClockAheadMillis()))
                .max()
                .orElse(0);
        return wrong == null
                ? DoctorFinding.ok("clocks", "within " + Sizes.millis(most) + " of the manager's")
                : DoctorFinding.warning(
                        "clocks",
                        wrong + " of the manager's",
                        "No data is at risk: nothing is decided by the time of day. But the times in logs and in the"
                                + " history of the ring do not fit together.",
                        "Let the machines set their clocks by the network: chronyc tracking, or timedatectl.");
    }

    private DoctorFinding heaps() {
        String full = named(
                server -> livePercent(server.getVitals()) >= HEAP_WARNING_PERCENT,
                server -> livePercent(server.getVitals()) + " % of " + perReplica(server) + " in use");
        Optional<ServerStatus> tightest = servers.stream().min(Comparator.comparingLong(VitalsChecks::heapShare));
        return full == null
                ? DoctorFinding.ok(
                        "memory",
                        tightest.map(server -> "least on " + label(server) + ": " + perReplica(server))
                                .orElse("not known yet"))
                : DoctorFinding.warning(
                        "memory",
                        full + " after the last collection",
                        "Collections take ever more time, and a server that runs out of memory ends.",
                        "Give the processes more, such as RINGKV_HEAP=4g, or add servers: ringkv server --join HOST:PORT.");
    }

    private static long heapShare(ServerStatus server) {
        return server.getVitals().getHeapMaxBytes() / Math.max(1, server.getReplicas());
    }

    private static String perReplica(ServerStatus server) {
        return Sizes.bytes(server.getVitals().getHeapMaxBytes()) + " of heap for " + server.getReplicas()
                + (server.getReplicas() == 1 ? " replica" : " replicas");
    }

    private static long livePercent(Vitals vitals) {
        return vitals.getHeapLiveBytes() * PERCENT / Math.max(1, vitals.getHeapMaxBytes());
    }

    private static String label(ServerStatus server) {
        return server.getServer().getLabel();
    }

    /** Those that something is wrong with, and what; null if there are none. */
    private @Nullable String named(Predicate<ServerStatus> isWrong, Function<ServerStatus, String> what) {
        List<String> wrong = servers.stream()
                .filter(isWrong)
                .map(server -> label(server) + " " + what.apply(server))
                .toList();
        return wrong.isEmpty() ? null : ClusterChecks.named(wrong);
    }
}

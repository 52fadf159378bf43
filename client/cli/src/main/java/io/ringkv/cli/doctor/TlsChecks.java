package io.ringkv.cli.doctor;

import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.TlsStatus;
import io.ringkv.support.health.OpenPorts;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Checks which processes accept plaintext, and the certificates of the others. */
final class TlsChecks {
    private static final Duration WARNING_TIME = Duration.ofDays(30);
    private static final Duration NO_EXPIRY = ChronoUnit.MILLENNIA.getDuration();

    /** By label. Leaves out the processes that have not reported their state. */
    private final Map<String, TlsStatus> processes;

    TlsChecks(Map<String, TlsStatus> processes) {
        this.processes = new TreeMap<>(processes);
        this.processes.values().removeIf(status -> status.getMode().isEmpty());
    }

    static TlsChecks of(ClusterView view, Map<String, ProcessIdentity> managers) {
        Map<String, TlsStatus> all = new TreeMap<>();
        managers.forEach((label, identity) -> all.put(label, identity.getTls()));
        view.servers()
                .forEach(server -> all.put(
                        server.getServer().getLabel(), server.getVitals().getTls()));
        return new TlsChecks(all);
    }

    List<DoctorFinding> findings(Instant now) {
        List<DoctorFinding> findings = new ArrayList<>();
        if (!processes.isEmpty()) {
            findings.add(encryption());
        }
        processes.entrySet().stream()
                .filter(process -> process.getValue().getExpiryEpochSeconds() > 0)
                .min(Comparator.comparingLong(process -> process.getValue().getExpiryEpochSeconds()))
                .ifPresent(first -> findings.add(expiry(first.getKey(), expiryOf(first.getValue()), now)));
        processes.values().stream()
                .map(TlsStatus::getReloadProblem)
                .filter(problem -> !problem.isEmpty())
                .findFirst()
                .ifPresent(problem -> findings.add(DoctorFinding.warning(
                        "tls files",
                        "rejected by "
                                + DoctorFinding.named(labels(
                                        status -> !status.getReloadProblem().isEmpty())),
                        "These processes still use their former certificates, and would fail to restart.",
                        problem)));
        return findings;
    }

    boolean acceptsPlaintextFromOthers() {
        return processes.values().stream().anyMatch(OpenPorts::acceptsPlaintextFromOthers);
    }

    /** The processes that need neither a user nor a certificate while authentication is disabled. */
    List<String> servingEverybody() {
        return labels(status -> status.getAudience() == TlsStatus.Audience.EVERYBODY);
    }

    private DoctorFinding encryption() {
        List<String> open = labels(status -> !status.getMode().equals("require"));
        if (open.isEmpty()) {
            return DoctorFinding.ok("tls", "required on all ports");
        }
        if (!acceptsPlaintextFromOthers()) {
            return DoctorFinding.ok("tls", "off; all processes serve only their own account and root, on loopback");
        }
        return DoctorFinding.warning(
                "tls",
                "plaintext is accepted by "
                        + DoctorFinding.named(processes.entrySet().stream()
                                .filter(process -> open.contains(process.getKey()))
                                .map(process -> process.getKey() + " (tls.mode "
                                        + process.getValue().getMode() + ")")
                                .toList()),
                processes.values().stream().anyMatch(TlsStatus::getExposed)
                        ? "Whoever reaches these processes or their network can read and change all data."
                        : "Every account of their machine can read and change all data.",
                "Run ringkv init, and move all processes to tls.mode require; see docs/operate/security.md.");
    }

    private DoctorFinding expiry(String first, Instant expiry, Instant now) {
        String help = "Renew the certificate or its CA, and replace the files; see docs/operate/security.md.";
        if (expiry.isBefore(now)) {
            return DoctorFinding.failure(
                    "certificates",
                    "expired on " + DoctorFinding.named(expiringBefore(now)) + ", first at " + expiry,
                    "These processes cannot make or accept new connections.",
                    help);
        }
        if (expiry.isAfter(now.plus(NO_EXPIRY))) {
            return DoctorFinding.ok("certificates", "none needs a renewal by hand");
        }
        List<String> soon = expiringBefore(now.plus(WARNING_TIME));
        return soon.isEmpty()
                ? DoctorFinding.ok("certificates", "the first expires at " + expiry + ", on " + first)
                : DoctorFinding.warning(
                        "certificates",
                        "expire within " + WARNING_TIME.toDays() + " days on " + DoctorFinding.named(soon)
                                + ", first at " + expiry,
                        "From then on, these processes cannot make or accept new connections.",
                        help);
    }

    private List<String> expiringBefore(Instant time) {
        return labels(
                status -> status.getExpiryEpochSeconds() > 0 && expiryOf(status).isBefore(time));
    }

    private static Instant expiryOf(TlsStatus status) {
        return Instant.ofEpochSecond(status.getExpiryEpochSeconds());
    }

    private List<String> labels(Predicate<TlsStatus> condition) {
        return processes.entrySet().stream()
                .filter(process -> condition.test(process.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }
}

package io.ringkv.cli.doctor;

import io.ringkv.cli.output.Sizes;
import java.util.List;

/** The {@code doctor --machine} checks of a machine that runs, or will run, a server. Pure. */
final class MachineChecks {
    private static final long SYNC_WARNING_MICROS = 10_000;
    private static final long SYNC_FAILURE_MICROS = 100_000;
    private static final long SYNC_WORST_MICROS = 500_000;
    private static final long OPEN_FILES_LEAST = 4_096;
    private static final int DISK_WARNING_PERCENT = 80;
    private static final int PERCENT = 100;

    private MachineChecks() {}

    static List<DoctorFinding> of(MachineFacts facts) {
        return List.of(sync(facts), openFiles(facts.openFiles()), disk(facts), java(facts));
    }

    private static DoctorFinding sync(MachineFacts facts) {
        String evidence = "an fsync of 4 KiB takes " + facts.syncMedianMicros() + " us (median), "
                + facts.syncWorstMicros() + " us at most";
        String impact = "Every write waits for an fsync on a majority of its replicas, and long pauses make "
                + "leaders step down.";
        if (facts.syncMedianMicros() > SYNC_FAILURE_MICROS) {
            return DoctorFinding.failure(
                    "fsync", evidence, impact, "Put the data directory on a local SSD, with --data DIRECTORY.");
        }
        return facts.syncMedianMicros() > SYNC_WARNING_MICROS || facts.syncWorstMicros() > SYNC_WORST_MICROS
                ? DoctorFinding.warning(
                        "fsync",
                        evidence,
                        impact,
                        "Put the data directory on a local SSD that no other process keeps busy, with --data DIRECTORY.")
                : DoctorFinding.ok("fsync", evidence);
    }

    private static DoctorFinding openFiles(OpenFileLimit limit) {
        if (limit.files() == 0) {
            return DoctorFinding.ok("open files", "the limit is not known");
        }
        String whose = limit.pid() == 0 ? "a process started from this shell" : "process " + limit.pid();
        String evidence = whose + " may have " + (limit.files() == Long.MAX_VALUE ? "any number of" : limit.files())
                + " files open";
        return limit.files() < OPEN_FILES_LEAST
                ? DoctorFinding.warning(
                        "open files",
                        evidence,
                        "A server needs several file descriptors per replica, and one per connection.",
                        "Raise the limit with ulimit -n 65536, or with LimitNOFILE in the service unit, and "
                                + "restart the process.")
                : DoctorFinding.ok("open files", evidence);
    }

    private static DoctorFinding disk(MachineFacts facts) {
        if (facts.totalBytes() <= 0) {
            return DoctorFinding.ok("disk space", "not known");
        }
        long used = PERCENT - facts.freeBytes() * PERCENT / facts.totalBytes();
        String evidence = used + " % used, " + Sizes.bytes(facts.freeBytes()) + " free";
        return used >= DISK_WARNING_PERCENT
                ? DoctorFinding.warning(
                        "disk space",
                        evidence,
                        "A server on this disk gets no new replicas, and may soon refuse writes.",
                        "Free disk space, or use another disk with --data DIRECTORY.")
                : DoctorFinding.ok("disk space", evidence);
    }

    private static DoctorFinding java(MachineFacts facts) {
        return DoctorFinding.ok("java", "version " + facts.javaVersion());
    }
}

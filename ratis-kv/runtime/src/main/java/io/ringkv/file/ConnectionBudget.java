package io.ringkv.file;

import com.sun.management.UnixOperatingSystemMXBean;
import io.ringkv.jvm.JvmMemory;
import java.lang.management.ManagementFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How many incoming connections a process accepts. They must not take the file descriptors that logs and stores need,
 * nor fill a small heap, because either ends the process.
 *
 * @param perPort the limit of each client port and each peer port
 * @param allPorts the limit of all these ports together, of which a process with several servers has many
 * @param perRaftPort the limit of each Raft port
 * @param httpPort the limit of the HTTP port, where each watch needs a connection
 */
public record ConnectionBudget(int perPort, int allPorts, int perRaftPort, int httpPort) {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionBudget.class);

    private static final int PER_PORT_MAX = 4_096;

    /** Each peer uses two, and one more for each snapshot that it is sending. */
    private static final int PER_RAFT_PORT_MAX = 1_024;

    /** With fewer, a cluster of three could not work. */
    private static final int PER_PORT_MIN = 16;

    /** The descriptors of a process without replicas and connections: mostly its libraries and selectors. */
    private static final int FIXED_FILES = 128;

    /** An allowance for each connection, which only lowers the limits of a small heap. */
    private static final long HEAP_BYTES_PER_CONNECTION = 48 * 1024;

    private static final int HTTP_PORT_MAX = 16_384;

    /** The HTTP port gets a larger share only of the descriptors beyond these, which the other ports and the replicas need. */
    private static final int FILES_BEFORE_HTTP = 14_000;

    private static final long HEAP_BYTES_PER_HTTP_CONNECTION = 64 * 1024;

    /** The budget of this process. */
    public static final ConnectionBudget OF_PROCESS = ofProcess();

    /** Leaves at least three eighths of the free descriptors to replicas, outgoing connections and the gateway. */
    static ConnectionBudget of(long openFilesMax, long heapBytes) {
        long free = openFilesMax - FIXED_FILES;
        long all = Math.min(free / 2, heapBytes / HEAP_BYTES_PER_CONNECTION * 2);
        long http = Math.min(Math.min(free / 4, free - FILES_BEFORE_HTTP), heapBytes / HEAP_BYTES_PER_HTTP_CONNECTION);
        return new ConnectionBudget(
                bounded(all / 2, PER_PORT_MIN, PER_PORT_MAX),
                bounded(all, 2 * PER_PORT_MIN, Integer.MAX_VALUE),
                bounded(all / 4, PER_PORT_MIN, PER_RAFT_PORT_MAX),
                bounded(Math.max(all / 8, http), PER_PORT_MIN, HTTP_PORT_MAX));
    }

    private static int bounded(long value, int least, int most) {
        return (int) Math.max(least, Math.min(most, value));
    }

    private static ConnectionBudget ofProcess() {
        long openFilesMax = openFilesMax();
        long heapBytes = JvmMemory.ofProcess().heapBytes();
        ConnectionBudget budget = of(openFilesMax, heapBytes);
        if (budget.perPort < PER_PORT_MAX) {
            LOG.info(
                    "event=connection-limits-lowered per-port={} raft-port={} open-files={} heap-mib={}",
                    budget.perPort,
                    budget.perRaftPort,
                    openFilesMax,
                    heapBytes >> 20);
        }
        return budget;
    }

    /** The soft limit, which the JVM has raised to the hard limit; the largest value if there is none or it is unknown. */
    private static long openFilesMax() {
        try {
            long limit = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                    ? unix.getMaxFileDescriptorCount()
                    : 0;
            return limit > 0 ? limit : Long.MAX_VALUE;
        } catch (RuntimeException | InternalError | LinkageError e) {
            // The bean reads the cgroup files, and fails on layouts that its JDK does not expect.
            LOG.warn("event=open-file-limit-unknown why=\"{}\"", e.toString());
            return Long.MAX_VALUE;
        }
    }
}

package io.ringkv.file;

import com.sun.management.UnixOperatingSystemMXBean;
import io.ringkv.jvm.JvmMemory;
import io.ringkv.memory.FairPool;
import java.lang.management.ManagementFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How many incoming connections a process accepts. They must not take the file descriptors that logs and stores need,
 * nor fill a small heap, because either ends the process.
 *
 * @param allPorts the limit of all ports together, except those of Raft. Each port may take three quarters of what the
 *     others leave
 * @param perRaftPort the limit of each Raft port, which clients must not be able to use up
 */
public record ConnectionBudget(int allPorts, int perRaftPort) {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionBudget.class);

    /** A lower limit of a port is worth a line in the log. */
    private static final int AMPLE_PER_PORT = 4_096;

    /** Each peer uses two, and one more for each snapshot that it is sending. */
    private static final int PER_RAFT_PORT_MAX = 1_024;

    /** With fewer, a cluster of three could not work. */
    private static final int PER_PORT_MIN = 16;

    /** The descriptors of a process without replicas and connections: mostly its libraries and selectors. */
    private static final int FIXED_FILES = 128;

    /** An allowance for each connection, which only lowers the limits of a small heap. */
    private static final long HEAP_BYTES_PER_CONNECTION = 48 * 1024;

    private static final long OPEN_FILES_MAX = openFilesMax();
    private static int openTables;

    /** The budget of this process. */
    public static final ConnectionBudget OF_PROCESS = ofProcess();

    /** The open connections of this process by their ports, and the descriptors that tables have taken from them. */
    public static final FairPool CONNECTIONS = new FairPool(OF_PROCESS.allPorts);

    /** Leaves at least three eighths of the free descriptors to Raft, replicas and outgoing connections. */
    static ConnectionBudget of(long openFilesMax, long heapBytes) {
        long eighth = (openFilesMax - FIXED_FILES) / 8;
        long inHeap = heapBytes / HEAP_BYTES_PER_CONNECTION;
        return new ConnectionBudget(
                bounded(Math.min(5 * eighth, inHeap), 2 * PER_PORT_MIN, Integer.MAX_VALUE),
                bounded(Math.min(eighth, inHeap / 2), PER_PORT_MIN, PER_RAFT_PORT_MAX));
    }

    /** What one port may take while the others are unused. */
    public int perPort() {
        return (int) FairPool.shareOf(allPorts);
    }

    /** What a peer port may take even if clients have used up {@link #allPorts}. */
    public int guaranteedToPeers() {
        return Math.max(PER_PORT_MIN, perRaftPort / 4);
    }

    /** Counts tables that stores have opened or, if negative, closed. Each holds a descriptor. */
    public static synchronized void countTables(int change) {
        int before = OF_PROCESS.takenBy(openTables, OPEN_FILES_MAX);
        openTables += change;
        CONNECTIONS.take(null, OF_PROCESS.takenBy(openTables, OPEN_FILES_MAX) - before);
    }

    /**
     * Tables have a quarter of the descriptors that the ports leave. Beyond that they take those of the ports, but
     * never the last.
     */
    int takenBy(int tables, long openFilesMax) {
        return bounded(tables - (openFilesMax - FIXED_FILES - allPorts) / 4, 0, allPorts - 2 * PER_PORT_MIN);
    }

    private static int bounded(long value, int least, int most) {
        return (int) Math.max(least, Math.min(most, value));
    }

    private static ConnectionBudget ofProcess() {

        long heapBytes = JvmMemory.ofProcess().heapBytes();
        ConnectionBudget budget = of(OPEN_FILES_MAX, heapBytes);
        if (budget.perPort() < AMPLE_PER_PORT) {
            LOG.info(
                    "event=connection-limits-lowered per-port={} raft-port={} open-files={} heap-mib={}",
                    budget.perPort(),
                    budget.perRaftPort,
                    OPEN_FILES_MAX,
                    heapBytes >> 20);
        }
        return budget;
    }

    /**
     * The soft limit, which the JVM has raised to the hard limit; the largest value if there is none or it is unknown.
     */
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

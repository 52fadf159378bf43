package io.ringkv.server.replica;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.memory.MemoryBudget;
import io.ringkv.process.BootIdSource;
import io.ringkv.raft.RaftTls;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.salvage.RepairPeers;
import io.ringkv.support.time.MajorityClock;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntConsumer;

/**
 * The configuration of a replica host.
 *
 * @param self this server
 * @param dataDirectory directory for all persistent state; owned by this process alone
 * @param hasJoined whether this server has joined a cluster, in which case a missing ledger has been lost
 * @param host address to listen on for Raft
 * @param port port to listen on for Raft; 0 = any free one
 * @param electionTimeoutMinMillis lower bound of the election timeout
 * @param electionTimeoutMaxMillis upper bound of the election timeout
 * @param freeSpaceMinBytes free disk space required to open a replica
 * @param memory limits the number of replicas and their log caches
 * @param snapshots when replicas take snapshots
 * @param snapshotBytesPerSecond maximum total rate at which this server sends snapshots
 * @param tickMillis how often divisions are checked
 * @param engines creates the engines of the replicas
 * @param clock for durations
 * @param wallClock supplies the timestamp in entry headers, from which wall-clock deadlines count
 * @param bootIds supplies the host's boot id, to detect reboots
 * @param requireLevel durably records a feature level before a replica uses it; cheap if it is already recorded
 * @param incidents notified of fatal errors
 * @param tls secures the Raft port and the connections to other members
 * @param repairPeers reaches the other replicas of a group whose store is damaged
 */
public record ReplicaHostConfig(
        ServerId self,
        Path dataDirectory,
        boolean hasJoined,
        String host,
        int port,
        int electionTimeoutMinMillis,
        int electionTimeoutMaxMillis,
        long freeSpaceMinBytes,
        MemoryBudget memory,
        SnapshotSchedule snapshots,
        long snapshotBytesPerSecond,
        int tickMillis,
        ShardEngines engines,
        NanoClock clock,
        MajorityClock wallClock,
        BootIdSource bootIds,
        IntConsumer requireLevel,
        Incidents incidents,
        RaftTls tls,
        Function<GroupId, RepairPeers> repairPeers) {
    /** Listener for fatal errors. */
    @FunctionalInterface
    public interface Incidents {
        /** The disk, or Ratis itself, failed so that the process must end. Called once or more, on any thread. */
        void processMustEnd(String reason, Throwable cause);
    }

    /** Checks that nothing is missing. */
    public ReplicaHostConfig {
        Objects.requireNonNull(self, "self");
        Objects.requireNonNull(dataDirectory, "dataDirectory");
        Objects.requireNonNull(host, "host");
        Objects.requireNonNull(snapshots, "snapshots");
        Objects.requireNonNull(engines, "engines");
        Objects.requireNonNull(clock, "clock");
        Objects.requireNonNull(wallClock, "wallClock");
        Objects.requireNonNull(bootIds, "bootIds");
        Objects.requireNonNull(incidents, "incidents");
        checkArgument(tickMillis >= 1, "tick: %s ms (expected: 1 or more)", tickMillis);
    }
}

package io.ringkv.server.compaction;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.raft.ShardStateMachine;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.EngineStats;
import io.ringkv.support.time.Scheduler;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the replicas of a server, one at a time in a lane of its own: those that {@link CompactionPolicy} selects,
 * and those that an operator names. It also starts their scrubs. Thread-safe.
 */
public final class Compactor implements AutoCloseable {
    /** How often a server measures its replicas. */
    public static final long CHECK_MILLIS = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);

    /** Damage in data that nobody reads must be found while the other replicas are intact. About a day. */
    private static final int CHECKS_PER_SCRUB = 8_640;

    private long checks;

    /** The size of a replica's files before and after its compaction. */
    public record Result(long bytesBefore, long bytesAfter) {}

    private final ReplicaHost host;
    private final ReplicaPaths paths;
    private final ShardLogEntries entries;
    private final NanoClock clock;
    private final Scheduler.Lane lane;

    /** Compactions that have not begun: at most one for each replica, which bounds the lane's queue. */
    private final Map<HostedReplica, CompletableFuture<Result>> queued = new ConcurrentHashMap<>();

    /** Confined to the lane. Replicas that the server no longer hosts drop out. */
    private final Map<HostedReplica, CompactionPolicy> policies = new WeakHashMap<>();

    private Compactor(
            ReplicaHost host, ReplicaPaths paths, ShardLogEntries entries, NanoClock clock, Scheduler.Lane lane) {
        this.lane = lane;
        this.host = host;
        this.paths = paths;
        this.entries = entries;
        this.clock = clock;
    }

    /** Starts to measure the replicas of a host at this interval. Close it before the host. */
    public static Compactor start(
            ReplicaHost host,
            ReplicaPaths paths,
            ShardLogEntries entries,
            NanoClock clock,
            Scheduler.Lane lane,
            long checkMillis) {
        Compactor compactor = new Compactor(host, paths, entries, clock, lane);
        lane.repeat(compactor::check, checkMillis);
        return compactor;
    }

    /**
     * Compacts this server's replica of a shard, after those that are queued already. Never blocks.
     *
     * @return completes when the space is free, or with a {@link RingKvException}
     */
    public CompletableFuture<Result> compact(ShardId shard) {
        if (host.replica(shard) instanceof HostedReplica replica) {
            return enqueue(replica);
        }
        return CompletableFuture.failedFuture(
                new RingKvException(ErrorCode.UNKNOWN_SHARD, "This server has no replica of shard " + shard));
    }

    private void check() {
        checks++;
        for (ShardReplica each : host.replicas()) {
            ShardStateMachine machine = each instanceof HostedReplica hosted ? hosted.machine() : null;
            if (machine != null) {
                if ((checks + System.identityHashCode(each)) % CHECKS_PER_SCRUB == 0) {
                    machine.engine().scrubSlowly();
                }
            }
            if (each instanceof HostedReplica replica
                    && !mayInstallTables(replica)
                    && (policy(replica).isDue(usage(replica))
                            || (hasSpentTables(replica) && !policy(replica).isWaiting()))) {
                CompletableFuture<Result> unused = enqueue(replica);
            }
        }
    }

    private CompletableFuture<Result> enqueue(HostedReplica replica) {
        CompletableFuture<Result> result = new CompletableFuture<>();
        CompletableFuture<Result> earlier = queued.putIfAbsent(replica, result);
        if (earlier != null) {
            return earlier;
        }
        if (!lane.offer(() -> run(replica, result))) {
            result.completeExceptionally(new RingKvException(ErrorCode.SHUTTING_DOWN, "The server is stopping"));
        }
        return result;
    }

    private void run(HostedReplica replica, CompletableFuture<Result> result) {
        queued.remove(replica);
        try {
            CompactionPolicy.Usage before = usage(replica);
            boolean hasSpentTables = hasSpentTables(replica);
            if (new ReplicaCompaction(replica, entries, clock, lane::isStopped).run(() -> diskBytes(replica))
                    && hasSpentTables) {
                DurableFiles.deleteTree(paths.staged(replica.group()));
            }
            CompactionPolicy.Usage after = usage(replica);
            policy(replica).succeeded(before, after);
            LOG.info(
                    "event=replica-compacted shard={} bytesBefore={} bytesAfter={}",
                    replica.shard(),
                    before.diskBytes(),
                    after.diskBytes());
            result.complete(new Result(before.diskBytes(), after.diskBytes()));
        } catch (IOException | RuntimeException | Error e) {
            policy(replica).failed();
            LOG.warn("event=compaction-postponed shard={} why=\"{}\"", replica.shard(), e.toString());
            result.completeExceptionally(e);
        }
    }

    /**
     * Whether a restore has staged tables that no later entry can install. An earlier entry may need them, and no other
     * replica could replay that one, so the log is compacted at once.
     */
    private boolean hasSpentTables(HostedReplica replica) {
        return !mayInstallTables(replica) && Files.exists(paths.staged(replica.group()));
    }

    /** The tables that a restore is staging are no garbage, although the shard has no keys yet. */
    private static boolean mayInstallTables(HostedReplica replica) {
        ShardMeta meta = replica.meta();
        return meta == null || (meta.frozen() && replica.stats().keys() == 0);
    }

    private CompactionPolicy policy(HostedReplica replica) {
        return policies.computeIfAbsent(replica, first -> new CompactionPolicy());
    }

    private CompactionPolicy.Usage usage(HostedReplica replica) {
        EngineStats stats = replica.stats();
        ShardStateMachine machine = replica.machine();
        return new CompactionPolicy.Usage(
                diskBytes(replica),
                stats.dataBytes() + stats.sessionBytes(),
                machine == null ? 0 : machine.appliedBytes());
    }

    private long diskBytes(HostedReplica replica) {
        Set<Object> seen = new HashSet<>();
        return treeBytes(paths.raft().resolve(replica.group().toString()).toFile(), seen)
                + treeBytes(paths.store(replica.group()).toFile(), seen);
    }

    /** A file that is deleted meanwhile counts as empty, and one with several links once. */
    private static long treeBytes(File file, Set<Object> seen) {
        File[] children = file.listFiles();
        if (children == null) {
            try {
                BasicFileAttributes found = Files.readAttributes(file.toPath(), BasicFileAttributes.class);
                return found.fileKey() == null || seen.add(found.fileKey()) ? found.size() : 0;
            } catch (IOException deleted) {
                return 0;
            }
        }
        long bytes = 0;
        for (File child : children) {
            bytes += treeBytes(child, seen);
        }
        return bytes;
    }

    /** Ends the running compaction at its next step. An interrupt would make Ratis close the replica's log. */
    @Override
    public void close() {
        lane.close();
    }
}

package io.ringkv.server.batch;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardReplica;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Holds a server's batchers, one for each replica that has received writes. Thread-safe.
 *
 * <p>{@link #sweep} must be called every few hundred milliseconds while writes wait.
 */
public final class ShardBatchers {
    private final BatchLimits limits;
    private final EntryWriter writer;
    private final NanoClock clock;
    private final GroupCommit commit;
    private final BatchMetrics metrics;
    private final ConcurrentMap<GroupId, ShardBatcher> batchers = new ConcurrentHashMap<>();

    public ShardBatchers(
            BatchLimits limits, EntryWriter writer, NanoClock clock, GroupCommit commit, BatchMetrics metrics) {
        this.limits = limits;
        this.writer = writer;
        this.clock = clock;
        this.commit = commit;
        this.metrics = metrics;
    }

    /** Returns the batcher of this replica instance, closing the batcher of an earlier replica of the same group. */
    @SuppressWarnings("ReferenceEquality")
    public ShardBatcher of(ShardReplica replica) {
        ShardBatcher batcher = batchers.get(replica.group());
        return batcher != null && batcher.replica() == replica ? batcher : replace(replica);
    }

    @SuppressWarnings("ReferenceEquality")
    private synchronized ShardBatcher replace(ShardReplica replica) {
        ShardBatcher former = batchers.get(replica.group());
        if (former != null && former.replica() == replica) {
            return former;
        }
        ShardBatcher fresh = new ShardBatcher(replica, limits, writer, clock, commit::ready, metrics);
        batchers.put(replica.group(), fresh);
        if (former != null) {
            retire(former);
        }
        return fresh;
    }

    /** Rejects queued writes whose deadline has passed, and drops batchers whose replica is gone. */
    @SuppressWarnings("ReferenceEquality")
    public void sweep(ReplicaHost host) {
        batchers.forEach((group, batcher) -> {
            if (host.replica(group) == batcher.replica()) {
                batcher.dropExpired();
            } else if (batchers.remove(group, batcher)) {
                retire(batcher);
            }
        });
    }

    /** Rejects all queued writes. */
    public void close() {
        batchers.values()
                .forEach(batcher -> batcher.close(
                        ErrorCode.SHUTTING_DOWN, "The server is shutting down and accepts no more writes"));
    }

    private static void retire(ShardBatcher batcher) {
        batcher.close(
                ErrorCode.UNAVAILABLE,
                "The replica of shard " + batcher.replica().shard() + " was closed on this server");
    }
}

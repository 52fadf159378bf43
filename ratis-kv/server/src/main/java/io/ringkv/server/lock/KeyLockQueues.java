package io.ringkv.server.lock;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.memory.FairPool;
import io.ringkv.server.replica.ShardReplica;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The lock queues of a server's replicas. Thread-safe; {@link #sweep} must be called every few hundred milliseconds. */
public final class KeyLockQueues {
    private final NanoClock clock;
    private final FairPool budget;

    private final Map<GroupId, KeyLockQueue> queues = new ConcurrentHashMap<>();

    /** @param bytesMax the memory of the requests in all queues */
    public KeyLockQueues(NanoClock clock, long bytesMax) {
        this.budget = new FairPool(bytesMax);
        this.clock = clock;
    }

    public KeyLockQueue of(ShardReplica replica) {

        KeyLockQueue known = queues.get(replica.group());
        return known != null
                ? known
                : queues.computeIfAbsent(replica.group(), first -> new KeyLockQueue(replica, budget, clock));
    }

    /** Ends the waits of abandoned requests, and drops the queues of closed replicas. */
    public void sweep() {
        queues.values().removeIf(queue -> !queue.sweep());
    }
}

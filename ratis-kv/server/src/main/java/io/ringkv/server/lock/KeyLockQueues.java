package io.ringkv.server.lock;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.replica.ShardReplica;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The lock queues of a server's replicas. Thread-safe; {@link #sweep} must be called every few hundred milliseconds. */
public final class KeyLockQueues {
    private final NanoClock clock;
    private final QueueBudget budget = new QueueBudget();

    private final Map<GroupId, KeyLockQueue> queues = new ConcurrentHashMap<>();

    public KeyLockQueues(NanoClock clock) {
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

package io.ringkv.server.lock;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.memory.FairPool;
import io.ringkv.server.replica.ShardReplica;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The lock queues of a server's replicas. Thread-safe; {@link #sweep} must be called every few hundred milliseconds.
 */
public final class KeyLockQueues {
    private final NanoClock clock;
    private final FairPool budget;

    private final Map<GroupId, Claims> shards = new ConcurrentHashMap<>();

    /** @param bytesMax the memory of the requests in all queues */
    public KeyLockQueues(NanoClock clock, long bytesMax) {
        this.budget = new FairPool(bytesMax);
        this.clock = clock;
    }

    public KeyLockQueue of(ShardReplica replica) {
        return claimsOf(replica).queue();
    }

    public Claims claimsOf(ShardReplica replica) {
        Claims known = shards.get(replica.group());
        return known != null
                ? known
                : shards.computeIfAbsent(
                        replica.group(), first -> new Claims(new KeyLockQueue(replica, budget), clock));
    }

    /** Ends the waits of abandoned requests, and drops the queues of closed replicas. */
    public void sweep() {
        shards.values().removeIf(claims -> !claims.sweep());
    }
}

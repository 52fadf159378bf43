package io.ringkv.client.operation;

import io.ringkv.client.route.ShardRoute;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.id.ShardId;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The operations that back off because they found no leader. Once one operation has been answered by the leader, the
 * others need not wait for the end of their backoff. Runs on the client's event loop.
 */
final class LeaderWaiters {
    /** During a leadership transfer the leader still answers reads, so a read does not release the writes. */
    private record Key(ShardId shard, boolean isWrite) {}

    private final Map<Key, Set<PendingOperation>> waiting = new HashMap<>();

    /**
     * Adds an operation that has begun a backoff, unless that has another reason. Each is released only once. Otherwise
     * every answer of a server whose connections keep breaking would send all of them again, past the jitter and the
     * retry budget.
     */
    void add(PendingOperation operation) {
        boolean foundNoLeader = operation.lastCode.family() == ErrorFamily.NOT_LEADER
                || operation.lastCode == ErrorCode.CONNECTION_LOST;
        if (foundNoLeader && !operation.wasReleased && operation.route != null) {
            Set<PendingOperation> queue = waiting.computeIfAbsent(
                    new Key(operation.route.id(), operation.request.isWrite()), first -> new LinkedHashSet<>());
            queue.add(operation);
            operation.waitingIn = queue;
        }
    }

    /** Removes and returns the operations that can follow one that has been answered. */
    List<PendingOperation> release(PendingOperation answered, ShardRoute route) {
        Set<PendingOperation> released = waiting.isEmpty() || !answered.request.needsLeader()
                ? null
                : waiting.remove(new Key(route.id(), answered.request.isWrite()));
        return released == null ? List.of() : List.copyOf(released);
    }
}

package io.ringkv.server.frontend;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Answers of unary calls that their clients have not taken. They share the memory for results with those of streams; the
 * calls of one connection count as one client, because each alone holds little. Thread-safe.
 */
final class UnreadReplyBudget {
    private final ByteBudget shared;
    private final ConcurrentMap<UnaryCall, Long> byCall = new ConcurrentHashMap<>();
    private final ConcurrentMap<Object, Long> byClient = new ConcurrentHashMap<>();

    /** @param shared memory for the results of all clients */
    UnreadReplyBudget(ByteBudget shared) {
        this.shared = shared;
    }

    /** Whether further results may be made for the client, given what it has not taken and what others hold. */
    boolean leaveRoom(Object client) {
        return shared.leavesRoom(byClient.getOrDefault(client, 0L), shared.limit());
    }

    /** The call has its answer. */
    void add(UnaryCall call, long bytes) {
        shared.take(bytes);
        byClient.merge(call.client(), bytes, Long::sum);
        byCall.put(call, bytes);
    }

    /** The answer was taken or dropped; harmless when there is none. */
    void remove(UnaryCall call) {
        Long bytes = byCall.remove(call);
        if (bytes != null) {
            release(call.client(), bytes);
        }
    }

    private void release(Object client, long bytes) {
        byClient.computeIfPresent(client, (same, held) -> held > bytes ? held - bytes : null);
        shared.release(bytes);
    }

    /** A heartbeat interval went by. */
    void tick(StreamTimeouts patience) {
        byCall.keySet().forEach(call -> call.tick(patience));
    }
}
